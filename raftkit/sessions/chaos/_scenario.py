"""What a scenario is: plain data, before it is written as a suite, and the options and nemeses that it may have."""

from collections.abc import Callable
from dataclasses import dataclass, replace
from enum import StrEnum
from random import Random

from raftkit.model import Quorum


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


# The nemeses that a scenario may switch on: what each brings, with what rates.
#
# Rates are drawn between harmless and hard. None is so hard that a sound implementation never commits anything: then
# there would be nothing to judge.

Fields = tuple[tuple[str, str], ...]
Draw = Callable[[Random, int], tuple[FaultSpec, ...]]
"""From chance and the number of servers to troubles."""


@dataclass(frozen=True, slots=True)
class FaultType:
    """One type of fault.

    Attributes:
        draw: Draws its rates.
        least: The smallest cluster in which it has an effect.
    """

    text: str
    draw: Draw
    least: int = 2


def _partition(random: Random, n: int) -> tuple[FaultSpec, ...]:
    shape = random.choice(("isolate", "minority", "halves", *(("majority",) if n > 2 else ())))
    return (_cut(random, shape, lasts=_span(random, 300, 2500), pause=_span(random, 300, 2000)),)


def _partial(random: Random, n: int) -> tuple[FaultSpec, ...]:
    shape = random.choice(("bridge", "ring") if n >= 4 else ("bridge",))
    # a bridge around the leader would cut only links between followers, which carry little
    fields = (("shape", shape),)
    lasts, pause = _span(random, 500, 3000), _span(random, 300, 1000)
    return (FaultSpec(step="partition", fields=fields, lasts=lasts, pause=pause),)


def _one_way(random: Random, n: int) -> tuple[FaultSpec, ...]:
    shape = random.choice(("isolate", "minority", "halves"))
    lost = ("lost", random.choice(("sent", "received")))
    return (_cut(random, shape, lost, lasts=_span(random, 300, 2500), pause=_span(random, 300, 2000)),)


def _flapping(random: Random, n: int) -> tuple[FaultSpec, ...]:
    shape = random.choice(("isolate", "minority", "halves"))
    return (_cut(random, shape, lasts=_span(random, 20, 300), pause=_span(random, 20, 300)),)


def _cable(random: Random, n: int) -> tuple[FaultSpec, ...]:
    way = (("one_way", "true"),) if random.randrange(2) else ()
    lasts, pause = _span(random, 300, 2500), _span(random, 100, 1000)
    return (FaultSpec(step="cut", fields=(*_link(n), *way), lasts=lasts, pause=pause),)


def _lossy(random: Random, n: int) -> tuple[FaultSpec, ...]:
    return (FaultSpec(step="drop", fields=(("chance", f"{random.randint(3, 25)}%"),)),)


def _reorder(random: Random, n: int) -> tuple[FaultSpec, ...]:
    chance, longest = random.randint(5, 35), random.randint(2, 12) * 50
    return (FaultSpec(step="delay", fields=(("chance", f"{chance}%"), ("by", f"20ms..{longest}ms"))),)


def _slow(random: Random, n: int) -> tuple[FaultSpec, ...]:
    where = random.choice(((), (("around", _anybody(n)),), _link(n)))
    how = (("by", f"0ms..{random.randint(2, 20) * 10}ms"), ("spread", "long_tail"))
    lasts, pause = _span(random, 1000, 5000), _span(random, 10, 500)
    return (FaultSpec(step="delay", fields=(*where, *how), lasts=lasts, pause=pause),)


def _duplicate(random: Random, n: int) -> tuple[FaultSpec, ...]:
    chance, longest = random.randint(5, 50), random.randint(1, 8) * 50
    return (FaultSpec(step="duplicate", fields=(("chance", f"{chance}%"), ("after", f"0ms..{longest}ms"))),)


def _crash(random: Random, n: int) -> tuple[FaultSpec, ...]:
    many = random.randint(1, max(1, Quorum.of_size(n).tolerated))
    whose = [_somebody(random, n), *[_anybody(n)] * (many - 1)]
    lasts, pause = _span(random, 100, 2500), _span(random, 200, 2000)
    return tuple(_servers("down", who, lasts=lasts, pause=pause) for who in whose)


def _midway(random: Random, n: int) -> tuple[FaultSpec, ...]:
    when = random.choice(("before_save", "after_save", "before_reply", "during_apply"))
    whose = (
        "all" if when == "before_reply" else random.choice(("all", "current_leader"))
    )  # a leader answers no requests
    more = (("when", when), ("nth", f"1..{random.randint(1, 20)}"))
    lasts, pause = _span(random, 300, 2000), _span(random, 100, 1000)
    return (_servers("crash", whose, *more, lasts=lasts, pause=pause),)


def _disk(random: Random, n: int) -> tuple[FaultSpec, ...]:
    chance = ("chance", f"{random.choice((10, 30, 100))}%")
    lasts, pause = _span(random, 300, 2000), _span(random, 300, 2000)
    return (_servers("disk_error", _somebody(random, n), chance, lasts=lasts, pause=pause),)


def _storm(random: Random, n: int) -> tuple[FaultSpec, ...]:
    return (_servers("down", _anybody(n), lasts=_span(random, 10, 200), pause=_span(random, 20, 400)),)


def _power(random: Random, n: int) -> tuple[FaultSpec, ...]:
    return (_servers("down", "all", lasts=_span(random, 50, 1000), pause=_span(random, 1000, 4000)),)


def _freeze(random: Random, n: int) -> tuple[FaultSpec, ...]:
    who = _somebody(random, n)
    return (_servers("freeze", who, lasts=_span(random, 300, 3000), pause=_span(random, 300, 2000)),)


def _clock(random: Random, n: int) -> tuple[FaultSpec, ...]:
    wrong = random.choice((
        ("fast", f"{random.randint(5, 30)}%"),
        ("slow", f"{random.randint(5, 30)}%"),
        ("ahead", f"{random.randint(1, 120)}min"),
        ("behind", f"{random.randint(1, 120)}min"),
    ))  # fmt: skip
    span = _span(random, 500, 4000)
    return (_servers("clock", _anybody(n), wrong, lasts=span, pause=_span(random, 100, 1000)),)


def _cut(
    random: Random, shape: str, *more: tuple[str, str], lasts: DurationRange, pause: DurationRange
) -> FaultSpec:
    """Draw a partition; half of them are around the current leader."""
    around = (("around", "current_leader"),) if random.randrange(2) else ()
    return FaultSpec(step="partition", fields=(("shape", shape), *around, *more), lasts=lasts, pause=pause)


def _link(n: int) -> Fields:
    """Return a link from the current leader to any server: followers have little to say to each other."""
    return (("from", "current_leader"), ("to", _anybody(n)))


def _servers(
    step: str, who: str, *more: tuple[str, str], lasts: DurationRange, pause: DurationRange
) -> FaultSpec:
    return FaultSpec(step=step, fields=(("servers", who), *more), lasts=lasts, pause=pause)


def _anybody(n: int) -> str:
    return f"0..{n - 1}"


def _somebody(random: Random, n: int) -> str:
    return "current_leader" if random.randrange(2) else _anybody(n)


def _span(random: Random, low_ms: int, high_ms: int) -> DurationRange:
    """A part of a span, so that some runs know short times only, and others long ones."""
    ends = sorted(random.randint(low_ms // 10, high_ms // 10) * 10 for _ in range(2))
    return DurationRange(*ends)


NEMESES: dict[str, FaultType] = {
    "partition": FaultType("the network splits into parts for a while", _partition),
    "partial": FaultType("some pairs of servers cannot reach each other", _partial, least=3),
    "one_way": FaultType("between two groups of servers, messages arrive in one direction only", _one_way),
    "flapping": FaultType("several times a second, the network splits into parts for a moment", _flapping),
    "cable": FaultType("one link fails for a while", _cable),
    "lossy": FaultType("messages are lost", _lossy),
    "reorder": FaultType("some messages arrive after messages that were sent later", _reorder),
    "slow": FaultType("messages are late: all of them, those of one server, or those on one link", _slow),
    "duplicate": FaultType("requests arrive twice", _duplicate),
    "crash": FaultType("servers crash and restart", _crash),
    "midway": FaultType("servers crash before or after a save, before a reply, or while they apply an entry", _midway),
    "disk": FaultType("servers cannot save to disk", _disk),
    "storm": FaultType("servers crash and restart again and again, with short pauses", _storm),
    "power": FaultType("all servers crash at the same time, and restart", _power),
    "freeze": FaultType("a server pauses for a while, and then continues from the same point", _freeze),
    "clock": FaultType("clocks jump, run too fast, or run too slow", _clock),
}  # fmt: skip
"""Every nemesis by its name on the command line, in the order in which a suite lists them."""
NEED_A_PERSISTER = frozenset({"crash", "midway", "disk", "storm", "power"})
"""The nemeses that restart servers."""
