"""A suite and its tests, read and checked."""

from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from typing import Literal, TypeAlias

from raftkit.cluster import TimeoutOrder
from raftkit.cluster.raft_group import SNAPSHOT_EVERY
from raftkit.model import DISK, DiskModel, RunMode
from raftkit.model.metrics import METRICS
from raftkit.suite._background_faults import BackgroundFault
from raftkit.suite._field_types import expressions_of
from raftkit.suite._step import Step, StepTrait, steps_with
from raftkit.suite.expressions import COMMAND, Name
from raftkit.suite.steps._shared import FaultStep
from raftkit.suite.steps.servers import Restart

NetworkKind: TypeAlias = Literal["reliable", "unreliable", "steady"]
ServiceKind: TypeAlias = Literal["plain", "snapshotting", "staggered", "slow"]
HandlerPace: TypeAlias = Literal["usual", "slow"]
ROUGH_PARTS = ("2B", "2C", "2D")
"""Parts in whose tests messages may be late, or come twice."""
Share: TypeAlias = Literal["each", "any"]
Judgement: TypeAlias = Literal["all", "safety"]


@dataclass(frozen=True, kw_only=True)
class Test:
    """One test: a cluster to build, and steps to run against it.

    Attributes:
        id: Its name, ``TestFigure82C``.
        part: The part its suite belongs to, ``2C``.
        title: The lab's title, ``Figure 8``.
        source: The section of the paper it is about, or empty.
        suite: The file, as it was named.
        suite_digest: The SHA-256 of the text from which the test was read.
        network: The kind of network at the beginning.
        service: Whether the service takes snapshots, and whether all servers take them at the same indexes.
        snapshot_every: After how many entries it takes one, if it does.
        largest_snapshot: The most bytes to which it pads a snapshot; 0 for no padding.
        drawn: What the seed has drawn, in words, if the test comes from one with ``draw``.
        clerks: How many clerks its steps can use; with any, it is a test of a key/value service.
        max_raft_state: The bytes of Raft state at which that service takes a snapshot; -1 for never.
        handlers: Whether the threads of that service are sometimes held up when ``start`` returns.
        needs: The optional parts of the contract without which it is not applicable.
        voters: The first configuration, if it changes members; the other servers are spare.
        cost: CPU time relative to an ordinary test; a long test may start before its turn.
        background: Faults that come beside the steps.
        must_bite: Whether a pass needs an effect of each fault, or of any of them.
        deviations: How many choices of each scheduler are the seed's, before it is first in, first out; None for all.
        timeouts: The order in which the servers time out; None when chance decides.
        delays: False if it runs without delays, as :class:`raftkit.model.RunMode` describes that.
        starts_late: Whether goroutines may still begin a little late then, as under ``go test``. No suite sets this.
        seeds: Its pinned seeds. They run beside those of a command, unless the user has chosen these.
        schedule: The simulator version with which its seeds were found, if it names one. It changes no run.
        slow_places: Whether the seed may make places in the code slow, until ``heal``.
        must_happen: Facts without which a pass proves nothing.
        ruled_out_by: Facts by which a sound design rules out what it is about.
        judged_by: Whether its own checks can fail it, or only what is wrong whatever the network does.
        measures: The metrics that ``raftkit perf`` takes from its runs.
        other_sizes: Other numbers of servers, for an app that has no choice. It then runs ``other_steps``.
        variants: What it is for the Go labs of some years.
        edition: In such a variant, its key in the suite's ``editions``.
    """

    __test__ = False  # pytest: not a test class

    id: str
    part: str
    title: str
    source: str = ""
    suite: str
    suite_digest: str = field(default="", compare=False)
    line: int
    servers: int
    network: NetworkKind = "reliable"
    service: ServiceKind = "plain"
    snapshot_every: int = SNAPSHOT_EVERY
    largest_snapshot: int = 0
    drawn: str = ""
    clerks: int = 0
    max_raft_state: int = -1
    handlers: HandlerPace = "usual"
    needs: tuple[str, ...] = ()
    voters: tuple[int, ...] | None = None
    cost: float = 1.0
    deviations: int | None = None
    timeouts: TimeoutOrder | None = None
    delays: bool = True
    starts_late: bool = False
    seeds: tuple[int, ...] = ()
    schedule: int | None = None
    slow_places: bool = False
    background: tuple[BackgroundFault, ...] = ()
    must_bite: Share = "each"
    must_happen: tuple[str, ...] = ()
    ruled_out_by: tuple[str, ...] = ()
    not_judged_by: tuple[str, ...] = ()
    judged_by: Judgement = "all"
    measures: tuple[str, ...] = tuple(METRICS)
    steps: tuple[Step, ...]
    other_sizes: tuple[int, ...] = ()
    other_steps: tuple[Step, ...] = ()
    variants: tuple[tuple[range, "Test"], ...] = ()
    edition: str = ""

    def in_year(self, year: int) -> "Test":
        """Return the test as an edition of the course has it."""
        return next((variant for years, variant in self.variants if year in years), self)

    def with_servers(self, servers: int | None) -> "Test":
        """Return the test for one of its other sizes; for any other number, the test as it is."""
        if servers is None or servers not in self.other_sizes:
            return self
        return replace(self, servers=servers, steps=self.other_steps)

    @property
    def takes_snapshots(self) -> bool:
        """Whether its service does, at whatever indexes."""
        return self.service != "plain"

    def has_delays_in(self, mode: RunMode) -> bool:
        """Whether its runs in this mode have delays. Either of the two can turn them off."""
        return self.delays and mode.delays

    def disk_in(self, mode: RunMode) -> DiskModel:
        """Return what a crash does to a server's own files in this mode."""
        if mode.disk is not None:
            return mode.disk
        # Only a power loss shows a missing sync, and a Raft's files are what the suite `disk` is about.
        return DiskModel.POWER if self.part == DISK else DiskModel.KILL

    @property
    def may_be_rough(self) -> bool:
        """Whether a run with delays has a rough network; not if it counts or times messages."""
        counts_messages = self.step_names & steps_with(StepTrait.COUNTS_MESSAGES)
        return self.part in ROUGH_PARTS and self.network != "steady" and not counts_messages

    @property
    def all_steps(self) -> Iterator[Step]:
        """Its steps, and those inside of them."""
        return every_step(self.steps)

    @property
    def step_names(self) -> frozenset[str]:
        """What its steps, those inside of others, and its background's faults are called in YAML."""
        names = frozenset(step.name for step in every_step(self.steps))
        return names.union(each.fault.name for each in self.background)

    @property
    def needs_log(self) -> bool:
        """Whether a Raft gets commands, or is asked for them."""
        return bool(self.step_names & steps_with(StepTrait.ONLY_FOR_RAFT))

    @property
    def needs_persister(self) -> bool:
        """Whether a server has to save its state. ``restart: crashed`` alone restarts no server."""
        restarted = (step.servers.node for step in every_step(self.steps) if isinstance(step, Restart))
        restarts = any(not (isinstance(node, Name) and node.name == "crashed") for node in restarted)
        return restarts or bool(self.step_names & steps_with(StepTrait.NEEDS_PERSISTER))

    @property
    def draws(self) -> bool:
        """Whether it is drawn, or its steps take random values from ranges; those in commands change nothing."""
        found = (each for step in every_step(self.steps) for each in expressions_of(step))
        return bool(self.drawn) or any(each.draws and each.want is not COMMAND for each in found)

    @property
    def steps_assume_pushed_entries(self) -> bool:
        """Whether its steps cause their situation only if leaders send entries in requests."""
        return any(step.assumes_pushed_entries for step in every_step(self.steps))

    @property
    def assumes_pushed_entries(self) -> bool:
        """Whether any of its faults, also in the background, has its intended effect only then."""
        return self.steps_assume_pushed_entries or any(
            each.fault.assumes_pushed_entries for each in self.background
        )

    @property
    def lines_aimed_at_install_snapshot(self) -> frozenset[int]:
        """The lines whose faults, also in the background, all have an effect only on that RPC."""
        steps = [*every_step(self.steps), *(each.fault for each in self.background)]
        faults = [step for step in steps if isinstance(step, FaultStep)]
        other_lines = {fault.place.line for fault in faults if not fault.is_aimed_at_install_snapshot}
        return frozenset(fault.place.line for fault in faults) - other_lines

    @property
    def excuses(self) -> tuple[str, ...]:
        """Facts that may rule out what it is about, or a situation that one of its steps looks for."""
        named = (step.excuse for step in every_step(self.steps) if step.excuse)
        return tuple(dict.fromkeys([*self.ruled_out_by, *named]))


def every_step(steps: tuple[Step, ...]) -> Iterator[Step]:
    """The steps, and those inside of them."""
    for step in steps:
        yield step
        for block in step.blocks():
            yield from every_step(block.steps)


@dataclass(frozen=True, kw_only=True)
class Suite:
    """The tests of one file, in its order."""

    path: str
    part: str
    title: str
    tests: tuple[Test, ...]
