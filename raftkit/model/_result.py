"""How one run of a test has ended, and which checks it has skipped."""

from collections.abc import Collection, Iterable
from dataclasses import dataclass, field
from enum import StrEnum

from msgspec import UNSET

from raftkit.model._failure import TOTAL_LIMIT, BehaviourWarning, Failure
from raftkit.model._optional_parts import INFERRED
from raftkit.model._run_mode import Clock
from raftkit.model._time import SECOND
from raftkit.model.injected_pauses import INCONCLUSIVE
from raftkit.model.log_topics import LogLevel


class Verdict(StrEnum):
    """How a test ended."""

    PASSED = "passed"
    FAILED = "failed"  # a check or an oracle was broken: here is the evidence
    TIMED_OUT = "timed_out"  # a limit struck
    DEADLOCKED = "deadlocked"  # threads wait forever for a lock, or for each other
    BUSY = "busy"  # code burned CPU without ever letting time pass
    CRASHED = "crashed"  # the implementation raised, or ended its process
    VACUOUS = "vacuous"  # nothing broke, but what the test is about never happened
    # If raftkit has only inferred the reason, the failure needs ``variant=INFERRED``.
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


@dataclass(frozen=True, slots=True, kw_only=True)
class NotJudged:
    """What the oracles of a run could not see.

    Attributes:
        what: The message that would have shown it.
        instead: What was seen in its place, untrusted.
        oracles: The oracles that would have needed it.
        missing: The paper's names for what was looked for in it, and not found.
        methods: The methods that ``instead`` lists because they are none of Raft's; untrusted.
        likely_names: Pairs of a paper's name and the name that it probably has here; untrusted.
        wrong_types: A sentence for each field that has the right name, and a value of another type.
        to_find_out: If the oracles have dropped an apparent violation, how the user can tell whether it is a bug.
    """

    what: str
    instead: str
    oracles: tuple[str, ...]
    missing: tuple[str, ...] = ()
    language: str = "Python"
    methods: tuple[str, ...] = ()
    # Hints are only for people, so two results that differ in them have skipped the same checks.
    likely_names: tuple[tuple[str, str], ...] = field(default=(), compare=False)
    wrong_types: tuple[str, ...] = field(default=(), compare=False)
    to_find_out: str = field(default="", compare=False)


def unknown_methods_text(methods: Iterable[str]) -> str:
    """Return :attr:`NotJudged.instead` for methods that are none of Raft's."""
    return f"methods named {', '.join(methods)}"


@dataclass(frozen=True, slots=True, kw_only=True)
class SideFailure:
    """A safety rule that was broken in the run that learns the names in messages, and the test that repeats it."""

    suite: str
    test: str
    failure: Failure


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
        log_lines: How many of these the servers have logged or printed.
        hidden_log_level: The lowest level of a line that the default level of Python's ``logging`` has hidden.
        trace_digest: SHA-256 of the trace without its prose, even without a file; empty if the run has not finished.
        trace_file: Where the trace was left, or empty.
        failure: The evidence, for every verdict but passed.
        warnings: Sentences for the reader that do not change the verdict.
        not_judged: What a pass says nothing about, since oracles could not see it.
        remarks: The warnings about behaviour: what oracles noticed that does not fail the test, once for each kind.
        clock: By which it ran. By the real one ``lab_ns`` is real time, and its seed does not repeat it.
        drawn: The dimensions that the seed has drawn, if the test has any.
        slow_ns: The part of ``lab_ns`` that had injected pauses, and so counts for no limit.
        unpaused_ns: In ``gotest --harsh``, the time of the same seed without injected pauses. The total limit counts
            it.
        app_variables: Of an app, the variables that were read as its state.
        side_failure: It fails the command, but not this test: that would cost points for unusual names.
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
    warnings: tuple[str, ...] = ()
    not_judged: tuple[NotJudged, ...] = ()
    remarks: tuple[BehaviourWarning, ...] = ()
    clock: Clock = Clock.VIRTUAL
    printed_lines: int = 0
    log_lines: int = 0
    hidden_log_level: LogLevel = UNSET
    drawn: str = ""
    slow_ns: int = 0
    unpaused_ns: int = 0
    app_variables: str = ""
    side_failure: SideFailure | None = None

    @property
    def counted_events(self) -> int:
        """Its events without log lines. Limits and shares of work go by this, so that a print changes neither."""
        return self.events - self.log_lines

    @property
    def inference(self) -> str:
        """The kind of result, if the test is not applicable only by what raftkit has inferred; mostly empty."""
        return self.failure.kind if self.failure and self.failure.variant == INFERRED else ""

    @property
    def is_excused(self) -> bool:
        """Whether the test has failed in a way that the injected pauses of ``gotest --harsh`` can excuse."""
        return self.failure is not None and self.failure.kind == INCONCLUSIVE

    @property
    def is_over_total_limit(self) -> bool:
        """Whether its verdict comes from the limit on all tests together, and not from the test itself."""
        return self.failure is not None and self.failure.kind == TOTAL_LIMIT

    @property
    def is_from_child(self) -> bool:
        """Whether the runner child has ended the run. Otherwise its parent made the result, with no digest."""
        return bool(self.trace_digest)

    @property
    def may_never_end(self) -> bool:
        """Whether the run has looped, hung or died, so that only a watchdog is sure to end a repeat of it."""
        return self.verdict is Verdict.BUSY or not self.is_from_child

    @property
    def lab_seconds(self) -> float:
        """Virtual time in seconds, for people and for JSON."""
        return self.lab_ns / SECOND


# Which checks a run has skipped. The verdict line of every command counts these names, each once.
#
# A skipped check is one that should have judged a run, and could not judge all of it. A check that the user or the
# suite has turned off is not skipped. The state invariants count as one check, and a line of their own says how many
# were checked.

STATE_INVARIANTS = "state_invariants"
"""The name of that check."""
UNFINISHED_SEARCH = "UnfinishedSearch"
"""The kind of warning for a history that the course's tester has accepted without finishing its check."""
SIZE_LIMITS_UNCHECKED = "the limits on the size of the saved log and snapshot are not checked for files"
"""The warning for a Raft that saves in its own files. Stored runs have this text, so it must not change."""


@dataclass(frozen=True, slots=True, order=True)
class DroppedViolation:
    """A check that was skipped at an apparent violation, and how the user can tell whether that is a bug."""

    check: str
    to_find_out: str


def suspicions_of(not_judged: Iterable[NotJudged]) -> frozenset[DroppedViolation]:
    """Return those among the oracles that a run has skipped."""
    return frozenset(
        DroppedViolation(name, each.to_find_out)
        for each in not_judged
        if each.to_find_out
        for name in each.oracles
    )


def skipped_checks_of(
    not_judged: Iterable[NotJudged],
    behaviour_warnings: Iterable[BehaviourWarning] = (),
    warnings: Collection[str] = (),
) -> frozenset[str]:
    """Return the names of the checks that one run has skipped, given these fields of its result."""
    names = {name for unread in not_judged for name in unread.oracles}
    if any(warning.kind == UNFINISHED_SEARCH for warning in behaviour_warnings):
        names.add("linearizability")
    if SIZE_LIMITS_UNCHECKED in warnings:
        names.add("size_limits")
    return frozenset(names)
