"""The types that all packages share: verdicts, failures, results.

This file imports only ``evidence``, and every other file may import it.
"""

from collections.abc import Callable, Collection, Iterable
from dataclasses import dataclass, field
from enum import StrEnum

from raftkit.evidence import NO_EVIDENCE, Evidence

STORM = "storm"
"""The part whose tests are short storms: it comes after the lab's parts, and has a total limit of its own."""
KV = "kv"
"""The part whose tests are for a key/value service."""
KV_STORM = "StormKV"
"""The ending of the names of its storms."""
CHAOS = "chaos"
"""The part of the named scenarios, and of drawn ones."""
READS, MEMBERS = "reads", "members"
"""The parts that test what a Raft offers beyond the lab; a test needs these by the same names."""
NO_SNAPSHOTS = "NoSnapshots"
"""The kind of a result that is not applicable because the implementation has no snapshots."""
NO_SAVING = "NoSaving"
"""The same for an implementation that declares that it saves nothing."""
NOT_OFFERED = "NotOffered"
"""The same for a Raft without an optional part that a test needs."""
TOTAL_LIMIT = "TotalLimit"
"""The kind of failure for tests that together took more virtual time than ``--total-limit`` allows."""
MISSING_PARTS = {NO_SAVING: "saving", NO_SNAPSHOTS: "snapshots"}
"""The part of Raft that each of these kinds is about."""

US = 1_000
MS = 1_000_000
SECOND = 1_000_000_000
"""Virtual time is an int of nanoseconds from 0; these are its units."""

LATE_INDEX_NS = 100 * MS
"""No thread is held up for so long: an index that is not applied by then has been skipped."""


def seconds(ns: int) -> str:
    """Virtual time as people read it: ``2.314s``, to the microsecond when that says more."""
    whole, rest = divmod(ns, SECOND)
    micros = rest // US
    text = f"{whole}.{micros:06d}"
    while text.endswith("0") and len(text.split(".")[1]) > 3:
        text = text[:-1]
    return text + "s"


def comes_last(part: str, test: str) -> bool:
    """Whether a default run makes a test wait until those of the lab have passed."""
    return part in (CHAOS, READS, MEMBERS) or is_storm(part, test)


def is_storm(part: str, test: str) -> bool:
    """Whether a test is a short storm, which a default run repeats with several seeds."""
    return part == STORM or (part == KV and test.endswith(KV_STORM))


def machine_name(machine: int, servers: int) -> str:
    """``S2`` for a server, ``C0`` for a clerk; the machines of clerks follow those of the servers."""
    return f"S{machine}" if machine < servers else f"C{machine - servers}"


@dataclass(frozen=True, slots=True)
class Quorum:
    """The members of a Raft group, and which of them are a majority (Raft §5.2). No other code computes a majority."""

    members: tuple[int, ...]

    @classmethod
    def of_size(cls, size: int) -> "Quorum":
        """Return the quorum of the servers 0 to ``size - 1``."""
        return cls(tuple(range(size)))

    @property
    def size(self) -> int:
        return len(self.members)

    @property
    def majority(self) -> int:
        """The size of the smallest majority."""
        return len(self.members) // 2 + 1

    @property
    def tolerated(self) -> int:
        """How many members may fail while the others are still a majority."""
        return self.size - self.majority

    def is_majority(self, servers: Iterable[int]) -> bool:
        """Whether the servers include more than half of the members."""
        return len(set(servers).intersection(self.members)) >= self.majority


@dataclass(frozen=True, slots=True)
class Configuration:
    """The members of a group at one place in its log (thesis §4). Each tuple is sorted.

    Attributes:
        learners: Members that get the log, and count for no majority.
        old_voters: The voters before a joint change; a majority then needs one of each set.
    """

    voters: tuple[int, ...]
    learners: tuple[int, ...] = ()
    old_voters: tuple[int, ...] = ()

    @classmethod
    def of(
        cls, voters: Iterable[int], learners: Iterable[int] = (), old_voters: Iterable[int] = ()
    ) -> "Configuration":
        """Return the usual form. An old voter that is to become a learner is none yet."""
        old = set(old_voters)
        return cls(tuple(sorted(set(voters))), tuple(sorted(set(learners) - old)), tuple(sorted(old)))

    @property
    def servers(self) -> tuple[int, ...]:
        return tuple(sorted({*self.voters, *self.learners, *self.old_voters}))

    @property
    def voter_sets(self) -> tuple[tuple[int, ...], ...]:
        return (self.voters, self.old_voters) if self.old_voters else (self.voters,)

    def is_majority(self, servers: Collection[int]) -> bool:
        """Whether the servers include a majority of each set of voters."""
        return all(Quorum(voters).is_majority(servers) for voters in self.voter_sets)

    def __str__(self) -> str:
        roles = (("voters", self.voters), ("old voters", self.old_voters), ("learners", self.learners))
        return ", ".join(f"{role} {' '.join(map(str, each))}" for role, each in roles if each) or "no members"


PPM = 1_000_000
"""The drift of a clock is in parts per million."""
MOST_DRIFT_PPM = PPM // 2
"""The highest bound on the drift of clocks that a lease may declare."""


class ChangeRule(StrEnum):
    """How a Raft goes from one set of voters to another."""

    SINGLE = "single"  # one voter at a time (dissertation §4.1)
    JOINT = "joint"  # through a configuration that needs a majority of both sets (§4.3)


class InForce(StrEnum):
    """When a server begins to use a configuration."""

    APPENDED = "appended"
    APPLIED = "applied"


@dataclass(frozen=True, slots=True, kw_only=True)
class OptionalParts:
    """What a Raft offers beyond the lab.

    Attributes:
        reads: Whether it has ``read_index``.
        lease_drift_ppm: If its reads use a lease: by how much any clock may be fast or slow, in microseconds a second.
        changes: How it changes members; None if it cannot.
        has_learners: Whether a member may be a learner, which gets the log and does not vote.
        transfers: Whether it has ``transfer_leadership``.
    """

    reads: bool = False
    lease_drift_ppm: int | None = None
    changes: ChangeRule | None = None
    in_force: InForce = InForce.APPENDED
    has_learners: bool = False
    transfers: bool = False

    def lacks(self, needs: Iterable[str]) -> str:
        """Describe the first of a test's ``needs`` that this Raft lacks; empty if it has them all."""
        return next((NEEDS[need][0] for need in needs if not NEEDS[need][1](self)), "")


NEEDS: dict[str, tuple[str, Callable[[OptionalParts], bool]]] = {
    "reads": ("the method read_index", lambda parts: parts.reads),
    "lease": ("a lease for reads", lambda parts: parts.lease_drift_ppm is not None),
    "transfer": ("the method transfer_leadership", lambda parts: parts.transfers),
    "members": ("the method change_members", lambda parts: parts.changes is not None),
    "learners": ("learners", lambda parts: parts.has_learners),
    "single": ("changes of one voter at a time", lambda parts: parts.changes is ChangeRule.SINGLE),
    "joint": ("changes by joint consensus", lambda parts: parts.changes is ChangeRule.JOINT),
}
"""What a test can need: its description, and whether a Raft has it."""


class Verdict(StrEnum):
    """How a test ended."""

    PASSED = "passed"
    FAILED = "failed"  # a check or an oracle was broken: here is the evidence
    TIMED_OUT = "timed_out"  # a limit struck
    DEADLOCKED = "deadlocked"  # threads wait for each other forever
    BUSY = "busy"  # code burned CPU without ever letting time pass
    CRASHED = "crashed"  # the implementation raised, or ended its process
    VACUOUS = "vacuous"  # nothing broke, but what the test is about never happened
    NOT_APPLICABLE = "not_applicable"  # a sound design, or its language, rules out what the test is about
    ERROR = "error"  # raftkit's own fault, or the machine's
    NOT_RUN = "not_run"  # the run's total limit was crossed before

    @property
    def is_fine(self) -> bool:
        """Whether nothing is left to ask of the implementation."""
        return self in (Verdict.PASSED, Verdict.NOT_APPLICABLE)

    @property
    def is_inconclusive(self) -> bool:
        """Whether this end says nothing about the implementation."""
        return self in (Verdict.ERROR, Verdict.VACUOUS)

    @property
    def is_failure(self) -> bool:
        """Whether this end counts against the implementation: it is neither fine nor inconclusive."""
        return not (self.is_fine or self.is_inconclusive)


class Instrumentation(StrEnum):
    """How much of an implementation's code is instrumented while it is loaded."""

    OFF = "off"
    BUDGET = "budget"  # as usual: loops count, so that one that never waits is noticed
    PREEMPT = "preempt"  # and threads may be interrupted between any two lines
    RACE = "race"  # and what they share is watched


@dataclass(frozen=True, slots=True, kw_only=True)
class FailureLocation:
    """The place in a suite, and the moment, at which something was noticed."""

    suite: str
    line: int
    test: str
    step: str
    at_ns: int

    def __str__(self) -> str:
        step = f", step {self.step}" if self.step else ""
        return f"{self.suite}:{self.line}  {self.test}{step}, t={seconds(self.at_ns)}"


@dataclass(frozen=True, slots=True, kw_only=True)
class ExplanationStep:
    """A step on the way to a failure.

    Attributes:
        at_ns: When; None for what is said of a whole stretch of time.
        line: The line of the trace that shows it, from 1; 0 when no single one does.
        is_about_message: Whether the text is about the message of that line, and not about its server.
    """

    text: str
    at_ns: int | None = None
    line: int = 0
    is_about_message: bool = False


@dataclass(frozen=True, slots=True, kw_only=True)
class CopyReply:
    """What a copy of a server answered after the run.

    Attributes:
        server: The server that was copied.
        peer: The server that the copy answered.
        text: How the copy came to its answer.
    """

    server: int
    peer: int
    text: str


@dataclass(frozen=True, slots=True)
class BareCause:
    """A cause that names only a server and a moment. The failure's ``observed`` says what the server did."""

    server: int
    at_ns: int


@dataclass(frozen=True, slots=True, kw_only=True)
class Explanation:
    """Why a test failed, for its author.

    Attributes:
        source: Section, figure or page that the rule comes from.
        rule: What the paper asks, in our own words.
        broken_by: Which server broke it at which moment, as far as the trace shows that.
        moments: How it came about: of all that could have had an influence, what decided.
        evidence: Lines of the trace by which the failure shows; what could have influenced these could have led to it.
        cause_line: The line of the trace at which the wrong step was taken; 0 where that is not known.
        key_lines: Lines of the few events that tell it in short, that of the cause always among them.
        copy_reply: The wrong step, where only a copy of a server took it. Then ``cause_line`` is the event from which
            the copy was made.
        bare_cause: The server and the moment, where ``broken_by`` says no more than these.
        cause: A short name for the kind of cause, such as ``second_vote``. Failures are grouped by it. It is empty if
            no cause is known, and in results of older versions.
        servers: The servers that the cause is about, the one to look at first; none if it is about the whole cluster.
    """

    source: str
    rule: str
    broken_by: str = ""
    moments: tuple[ExplanationStep, ...] = ()
    evidence: tuple[int, ...] = ()
    look: str = ""
    cause_line: int = 0
    key_lines: tuple[int, ...] = ()
    copy_reply: CopyReply | None = None
    bare_cause: BareCause | None = None
    cause: str = ""
    servers: tuple[int, ...] = ()


@dataclass(frozen=True, slots=True, kw_only=True)
class SourceLine:
    """A line of the implementation's source. All its texts are untrusted.

    Attributes:
        values: What the line tested or wrote at that moment, such as ``4 → 7``; may be empty.
    """

    file: str
    line: int
    function: str
    text: str
    values: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class Code:
    """The line of the implementation that took the wrong step. All its texts are untrusted.

    Attributes:
        file: The path from the implementation's folder.
        lines: At most seven lines, this one among them. They may have gaps, and lie in several functions.
    """

    file: str
    line: int
    function: str
    lines: tuple[SourceLine, ...] = ()


class Layer(StrEnum):
    """Where the bug of a failed key/value service is."""

    RAFT = "raft"
    SERVICE = "service"
    UNDECIDED = "undecided"


class Basis(StrEnum):
    """What a blame rests on."""

    RULE = "rule"  # a rule is broken that only one of the two can break
    LINE = "line"  # the line of an exception or of a deadlock
    REFERENCE = "reference"  # the test fails with raftkit's own code in place of the other layer
    RATES = "rates"  # it fails much more often on the user's Raft than on raftkit's; this is no proof
    NONE = "none"


@dataclass(frozen=True, slots=True)
class Blame:
    """Whether Raft or the key/value service above it has failed.

    Attributes:
        text: What shows it, for people.
        is_final: Whether all runs have been made that raftkit would make for this question.
    """

    layer: Layer
    basis: Basis
    text: str
    is_final: bool = False

    @property
    def words(self) -> str:
        """What follows the failure's kind in its first line."""
        if self.layer is Layer.RAFT:
            return "probably in Raft" if self.basis is Basis.RATES else "in Raft"
        return "in the service" if self.layer is Layer.SERVICE else "in Raft or the service"


@dataclass(frozen=True, slots=True, kw_only=True)
class Failure:
    """What broke. The texts are for people; explanations read ``servers``, ``term``, ``index`` and ``evidence``.

    Attributes:
        kind: The error's name, for example ``AgreementFailed``.
        summary: One sentence: what happened.
        variant: Tells apart the ways in which one kind can come about, for grouping: a short name, or a message that
            is not raftkit's, such as that of a panic. Its numbers do not count. Most kinds need none.
        where: Place and moment, or None when it happened outside a step.
        details: Stacks, thread tables, log tails: several lines, or empty.
        thread_lines: The lines of ``details``, from 0, that introduce the stack of a thread.
        explanation: The rule that it is about, and what led there.
        learned: Meanings of the messages' fields that raftkit has learned, and that the failure may depend on.
        servers: The servers that it is about; the first is the one to look at.
        code: The line that took the wrong step, if a watched run has found it.
        is_watch_deferred: Whether a watched run would have taken too long; ``raftkit why`` makes it.
        blame: Raft or the service, if the implementation is a key/value service.
    """

    kind: str
    summary: str
    variant: str = ""
    where: FailureLocation | None = None
    expected: str = ""
    observed: str = ""
    advice: str = ""
    details: str = ""
    thread_lines: tuple[int, ...] = ()
    explanation: Explanation | None = None
    learned: tuple[str, ...] = ()
    servers: tuple[int, ...] = ()
    term: int | None = None
    index: int | None = None
    evidence: Evidence | None = None
    code: Code | None = None
    is_watch_deferred: bool = False
    blame: Blame | None = None

    @property
    def title(self) -> str:
        """How its first line begins: ``NotLinearizable in the service``."""
        return f"{self.kind} {self.blame.words}" if self.blame else self.kind

    @property
    def findings(self) -> Evidence:
        """The evidence, which is empty for a failure without any."""
        return self.evidence or NO_EVIDENCE


@dataclass(frozen=True, slots=True, kw_only=True)
class Limits:
    """What a test and a run may use.

    Attributes:
        test_ns: Lab clock, one test (the lab's 120 s).
        total_ns: Lab clock, the sum of a run's tests (the lab's 600 s).
        cpu_seconds: CPU of one test's process: a guard, far above what any sane implementation needs.
        idle_seconds: Wall clock without one scheduling step: a C call that never returns.
        memory_bytes: Growth of the test's process, in resident memory, above its level when the test began.
    """

    test_ns: int = 120 * SECOND
    total_ns: int = 600 * SECOND
    cpu_seconds: float = 120.0
    idle_seconds: float = 5.0
    memory_bytes: int = 1 << 30


@dataclass(frozen=True, slots=True, kw_only=True)
class NotJudged:
    """What the oracles of a run could not see.

    Attributes:
        what: The message that would have shown it.
        instead: What was seen in its place, untrusted.
        oracles: The oracles that would have needed it.
        missing: The paper's names for what was looked for in it, and not found.
        methods: The methods that ``instead`` lists because they are none of Raft's; untrusted.
    """

    what: str
    instead: str
    oracles: tuple[str, ...]
    missing: tuple[str, ...] = ()
    language: str = "Python"
    methods: tuple[str, ...] = ()


def unknown_methods_text(methods: Iterable[str]) -> str:
    """Return :attr:`NotJudged.instead` for methods that are none of Raft's."""
    return f"methods named {', '.join(methods)}"


@dataclass(frozen=True, slots=True, kw_only=True)
class Remark:
    """A habit that the lab's page advises against and its tests let pass: it fails nothing, and ends no test.

    Attributes:
        kind: What it is called, in the manner of an error: ``TooManyHeartbeats``.
        summary: One sentence: what a server does.
        expected: What is asked for, and where.
        servers: As in :class:`Failure`, like ``term`` and ``evidence``: ``--fail-on-remarks`` makes it one.
    """

    kind: str
    summary: str
    expected: str
    observed: str
    advice: str
    at_ns: int
    servers: tuple[int, ...] = ()
    term: int | None = None
    evidence: Evidence | None = None

    @property
    def habit(self) -> str:
        """By what two remarks are the same: their kind; a suite's own share one, and are told apart by their text."""
        return self.summary if self.kind == "CheckFailed" else self.kind


class OracleSet(StrEnum):
    """Who judges a run, beside the steps of its suite."""

    ALL = "all"
    LAB = "lab"
    """Nobody: the checks of the lab's own tester alone."""


class Profile(StrEnum):
    """For whom the tests of the lab are."""

    LAB = "lab"
    LIBRARY = "library"


SCHEDULE = 3
"""The schedule of runs that begin today; see :attr:`RunMode.schedule`."""


CHECKS = 11
"""Grows when a check comes, goes or judges otherwise: what was judged by an older number may end another way today."""


TIMEOUT_LENGTHS = {"shortest": 0.0, "middle": 0.5, "longest": 1.0}
"""Where in its range a timeout lies that raftkit has chosen."""


LEARNING_SCHEDULE = 0
"""The first schedule, of runs that are never judged nor repeated: messages look as they do today."""


LARGEST_CLOCK_FACTOR = 100
"""Enough for election timeouts of a minute and more."""


class Clock(StrEnum):
    """What a run's time is."""

    VIRTUAL = "virtual"
    REAL = "real"
    """The machine's own: a Go lab that never waits can be run, and no run can be repeated."""


@dataclass(frozen=True, slots=True, kw_only=True)
class RunMode:
    """How tests are run, beside what they are, their seeds and their limits.

    Attributes:
        isolate: Whether the implementation is locked in a process of its own.
        apart: Whether each server is a world of its own: with ``isolate``, in a process of its own.
        preempt: Whether threads of a server are interrupted between any two lines.
        race: The same, and what they share is watched.
        schedule: What a seed is turned into. 1: computing takes no time, and messages have no extra
            delays or copies. 2: threads are held up now and then, clocks differ, the network of 2B-2D
            is rough, and named tuples show their fields. 3: the clients of the churn tests offer a
            bounded number of commands, and code and messages take time in ``gotest``. What was recorded
            before schedules had numbers has none, and means 1.
        fail_on_remarks: Whether a remark fails the test in which it is made.
        clock_factor: How many seconds pass on the servers' clocks during one second of the test.
    """

    isolate: bool = False
    apart: bool = False
    oracles: OracleSet = OracleSet.ALL
    preempt: bool = False
    race: bool = False
    clock: Clock = Clock.VIRTUAL
    schedule: int = 1
    fail_on_remarks: bool = False
    clock_factor: int = 1

    @property
    def instrumentation(self) -> Instrumentation:
        """What the implementation's code needs for it."""
        if self.race:
            return Instrumentation.RACE
        return Instrumentation.PREEMPT if self.preempt else Instrumentation.BUDGET


USUAL_MODE = RunMode(schedule=SCHEDULE)
"""The default mode of this version."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Result:
    """One test, one seed, one verdict.

    Attributes:
        id: The test's name, ``TestFigure82C``.
        part: ``2A`` .. ``2D``, or the part a user's suite names.
        title: The lab's title, ``Figure 8``.
        reason: One sentence; empty for a pass.
        rpcs: RPCs sent, also on cut links.
        bytes: Argument bytes sent and reply bytes delivered.
        commits: How far the highest applied index moved.
        events: Lines of its trace, whether it was written or not.
        trace_digest: SHA-256 of the trace's bytes; empty when there is no trace.
        trace_file: Where the trace was left, or empty.
        failure: The evidence, for every verdict but passed.
        warnings: Sentences for the reader that do not change the verdict.
        not_judged: What a pass says nothing about, since oracles could not see it.
        remarks: What oracles noticed that does not fail the test, once for each kind.
        clock: By which it ran. By the real one ``lab_ns`` is real time, and its seed does not repeat it.
    """

    id: str
    part: str
    title: str
    verdict: Verdict
    seed: int
    reason: str = ""
    lab_ns: int = 0
    wall_seconds: float = 0.0
    cpu_seconds: float = 0.0
    servers: int = 0
    rpcs: int = 0
    bytes: int = 0
    commits: int = 0
    events: int = 0
    trace_digest: str = ""
    trace_file: str = ""
    failure: Failure | None = None
    warnings: tuple[str, ...] = field(default=())
    not_judged: tuple[NotJudged, ...] = field(default=())
    remarks: tuple[Remark, ...] = field(default=())
    clock: Clock = Clock.VIRTUAL
    printed_lines: int = 0

    @property
    def lab_seconds(self) -> float:
        """Virtual time in seconds, for people and for JSON."""
        return self.lab_ns / SECOND
