"""What a scenario is: plain data, before it is written as a suite."""

from dataclasses import dataclass, replace
from enum import StrEnum


@dataclass(frozen=True, slots=True)
class DurationRange:
    """A duration that is drawn from, in milliseconds; both ends belong to it."""

    low_ms: int
    high_ms: int


@dataclass(frozen=True, slots=True, kw_only=True)
class FaultSpec:
    """A fault that comes by itself, as it stands under ``background:``.

    Attributes:
        step: The fault's name in a suite.
        fields: Its fields, as they are written.
        lasts: How long it lasts each time; None for a fault that comes once and stays.
        pause: How long it is quiet before it comes.
    """

    step: str
    fields: tuple[tuple[str, str], ...]
    lasts: DurationRange | None = None
    pause: DurationRange | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class WorkloadSpec:
    """The clients that send operations throughout a scenario.

    Attributes:
        workload: One of ``WORKLOADS``.
        clients: How many, each with one operation at a time.
        keys: How many keys they share; plain commands have none.
        parts: Those of ``OPTIONAL_PARTS`` that a seed may draw, or ``NO_PARTS``. If it is empty, a run fills it in.
    """

    workload: str
    clients: int
    keys: int


@dataclass(frozen=True, slots=True, kw_only=True)
class Scenario:
    """A cluster, its clients, and two phases: one with faults, and then one without.

    Attributes:
        service: One of ``SERVICES``.
        weather: The active nemeses, each with its faults.
        weather_ms: How long the phase with faults lasts.
        calm_ms: How long clients go on after all faults are healed.
        is_harsh: Whether it has more faults at once, which begin and end faster.
        parts: The optional parts that it uses.
        voters: How many servers are in the first configuration, if members change.
        every_ms: The mean time between two calls of optional methods.
    """

    seed: int
    servers: int
    service: str
    load: WorkloadSpec
    weather: tuple[tuple[str, tuple[FaultSpec, ...]], ...]
    weather_ms: int
    calm_ms: int
    is_harsh: bool = False
    parts: tuple[str, ...] = ()
    voters: int = 0
    every_ms: int = 0


# -- Options that fix parts of a scenario


WORKLOADS = {
    "kv": "clients that read and write keys: get, put, append, compare_and_set",
    "append": "clients that append to lists and read them",
    "plain": "clients that only send commands, as in the lab's churn tests",
}
"""Every workload by its name."""
SERVICES = ("plain", "snapshotting", "staggered")
OPTIONAL_PARTS = {"reads": 0.7, "members": 0.5, "transfer": 0.3}
"""The parts of the contract that a scenario may use, each with the share of seeds that do."""
NO_PARTS = "none"
LEAST_SERVERS, MOST_SERVERS = 2, 9
"""One server alone agrees with itself whatever the faults; larger clusters cost seconds, and show nothing more."""


class HarshSeeds(StrEnum):
    """Which seeds draw a harsh scenario."""

    NONE = "none"
    ODD = "odd"
    ALL = "all"


@dataclass(frozen=True, slots=True, kw_only=True)
class ChaosOptions:
    """What every scenario of a run has in common; what is left open is drawn for each seed.

    Attributes:
        servers: The size of the cluster; 0 draws from 2 to 7.
        workload: One of ``WORKLOADS``; empty draws.
        service: One of ``SERVICES``; empty draws.
        nemeses: The nemeses that are on, all of them; none draws some of all there are.
        without: The nemeses that are never drawn.
        harsh: Which seeds draw a harsh scenario. Saved runs that do not say it have none.
    """

    servers: int = 0
    workload: str = ""
    service: str = ""
    nemeses: tuple[str, ...] = ()
    without: tuple[str, ...] = ()
    harsh: HarshSeeds = HarshSeeds.NONE
    parts: tuple[str, ...] = ()

    def of_seed(self, seed: int) -> "ChaosOptions":
        """The options that draw the same for this one seed, and that a command line can say."""
        if self.harsh is not HarshSeeds.ODD:
            return self
        return replace(self, harsh=HarshSeeds.ALL if seed % 2 else HarshSeeds.NONE)

    def arguments(self) -> list[str]:
        """What a command line says to fix the same."""
        words = [] if not self.servers else ["--servers", str(self.servers)]
        words += ["--workload", self.workload] if self.workload else []
        words += ["--service", self.service] if self.service else []
        words += ["--harsh"] if self.harsh is HarshSeeds.ALL else []
        words += ["--parts", ",".join(self.parts)] if self.parts else []
        words += ["--nemesis", ",".join(self.nemeses)] if self.nemeses else []
        return words + (["--without", ",".join(self.without)] if self.without else [])
