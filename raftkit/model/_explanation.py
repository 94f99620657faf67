"""What raftkit has found out about a failure: its cause, its line, and the layer that has the bug."""

from collections.abc import Iterable
from dataclasses import dataclass, replace
from enum import StrEnum

SLOW_CALLS = "slow_calls"
"""The cause of a test of a service that took too long, although no call is stuck."""
SAVED_SIZES = "saved_sizes"
"""The cause of a test of a service whose snapshots are too large. It only gives their sizes."""
NEVER_SYNCS = "file_never_synced"
"""One defect, although each line that writes can lose something."""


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
class CloneReply:
    """What a clone of a server answered after the run.

    Attributes:
        server: The server that was copied.
        peer: The server that the clone answered.
        text: How the clone came to its answer.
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
class FailedCall:
    """The call of a clerk at which the test of a service has failed.

    Attributes:
        text: What it was answered, how often, and since when.
        operation: Its number in the trace.
        server: Where its deciding request went: the one that it waits for, or whose answer it has returned.
        group: The name of that server's group, if there are several.
        method: The handler of that request.
        at_ns: When that request arrived.
    """

    text: str
    operation: int
    clerk: int
    key: str
    group: str
    server: int | None
    method: str
    called_ns: int
    at_ns: int
    has_returned: bool


@dataclass(frozen=True, slots=True, kw_only=True)
class WaitLink:
    """A thread that could end the wait of another one. All its texts are untrusted.

    Attributes:
        function: The function that the thread began with.
        text: What stands between the function and the place: ``reads rf.wake, but waits for rf.mu at``.
    """

    function: str
    text: str
    file: str
    line: int


_BLOCKED = ("chan send", "nil chan", "sync.Mutex", "sync.RWMutex", "semacquire", "Lock", " held by ")


@dataclass(frozen=True, slots=True, kw_only=True)
class ThreadPlace:
    """The innermost line of the implementation in a thread's stack. All its texts are untrusted.

    Attributes:
        machine: Its server or clerk, as the trace numbers them. ``owner`` is the name of that.
        state: What it waits for, such as ``chan send``.
        text: The source of the line.
        operation: The clerk's call that it works for; -1 for none, and None if that is not known.
        is_inside_raft: Whether the line may be Raft's.
        is_rafts: Whether the whole stack is Raft's.
        count: How many threads of the machine are at this line.
        chain: The threads that it waits for, each followed by those that it waits for itself.
    """

    machine: int | None
    owner: str
    state: str
    file: str
    line: int
    function: str
    text: str = ""
    operation: int | None = None
    is_handler: bool = False
    is_inside_raft: bool = False
    is_rafts: bool = False
    count: int = 1
    chain: tuple[WaitLink, ...] = ()

    @property
    def is_blocked(self) -> bool:
        """Whether its stack shows a state in which a healthy thread does not stay. An idle one receives or sleeps."""
        return any(word in self.state for word in _BLOCKED)


@dataclass(frozen=True, slots=True, kw_only=True)
class Explanation:
    """Why a test failed, for its author.

    Attributes:
        source: Section, figure or page that the rule comes from.
        rule: What the paper asks, in our own words.
        broken_by: Which server broke it at which moment, as far as the trace shows that.
        moments: How it came about: of all that could have had an influence, what decided.
        evidence: Lines of the trace by which the failure shows; what could have influenced these could have led to it.
        cause_line: The line of the trace at which the violation happened; 0 where that is not known.
        cause_ns: The time of a violation that is no event of the trace. Then ``cause_line`` is the event before it.
        key_lines: Lines of the few events that tell it in short, that of the cause always among them.
        copy_reply: The violation, where only a clone of a server showed it. Then ``cause_line`` is the event from which
            the clone was made.
        bare_cause: The server and the moment, where ``broken_by`` says no more than these.
        cause: A short name for the kind of cause, such as ``voted_twice``. Failures are grouped by it. It is empty if
            no cause is known.
        servers: The servers that the cause is about, the one to look at first; none if it is about the whole cluster.
        call: Above Raft, the call that failed.
        waits: The threads that were stuck at the end. Above Raft, those that bear on that call, its handler first.
        also_seen: A sentence for each other kind of violation in the run. They are not known to lead to this failure.
        hints: Those of these sentences that are only suspicions of an invariant. Only the full report has them.
        findings: The other mistakes of the run, each with its line. No chain leads to them from the failure.
        unrelated: The first of the findings. Only the JSON reports have it, for programs that read just one.
        clock_factor: The ``--clock-factor`` with which the test gets further; 0 unless the timers are too slow.
        is_final: Whether each violation that an instrumented run could find would only follow from this cause.
        is_proved: False if ``cause`` and ``broken_by`` are concluded from a pattern, such as a long silence. A report
            calls that a hint. It is None without a cause, or if that was not recorded.
        added_hint: A hint beside a proved cause, such as a check that went stale; mostly empty.
        own_advice: The advice for the failure itself. A later search puts it before the advice for its own hint.
    """

    source: str
    rule: str
    broken_by: str = ""
    moments: tuple[ExplanationStep, ...] = ()
    evidence: tuple[int, ...] = ()
    look: str = ""
    cause_line: int = 0
    cause_ns: int | None = None
    key_lines: tuple[int, ...] = ()
    copy_reply: CloneReply | None = None
    bare_cause: BareCause | None = None
    cause: str = ""
    servers: tuple[int, ...] = ()
    call: FailedCall | None = None
    waits: tuple[ThreadPlace, ...] = ()
    also_seen: tuple[str, ...] = ()
    unrelated: "UnrelatedStep | None" = None
    is_final: bool = False
    clock_factor: int = 0
    hints: tuple[str, ...] = ()
    findings: "tuple[UnrelatedStep, ...]" = ()
    is_proved: bool | None = None
    added_hint: str = ""
    own_advice: str = ""

    @property
    def is_hint(self) -> bool:
        """Whether it tells only what was observed, which need not be why the test has failed."""
        return self.is_proved is False

    def with_findings(self, findings: "Iterable[UnrelatedStep]") -> "Explanation":
        """Return it with these findings, in both fields."""
        findings = tuple(findings)
        return replace(self, findings=findings, unrelated=next(iter(findings), None))


@dataclass(frozen=True, slots=True, kw_only=True)
class SourceLine:
    """A line of the implementation's source. All its texts are untrusted.

    Attributes:
        values: What the line tested or wrote at that moment, such as ``4 → 7``; may be empty.
        has_run: Whether it ran in the call that is shown; None if that is not known, or if it is no statement.
        rank: In an excerpt, the lines with the highest ranks are the first to give way on a small screen.
        blank_above: How many lines directly above it do nothing: empty ones, comments, prints and closing brackets.
        when: ``earlier``, ``later`` or ``later on S1``, if it is shown in another call or round than the marked line.
    """

    file: str
    line: int
    function: str
    text: str
    values: str = ""
    has_run: bool | None = None
    rank: int = 0
    blank_above: int = 0
    when: str = ""


class CodeBasis(StrEnum):
    """Why a line is shown."""

    RULE = "rule"  # a step at this line, or the value that it made, broke a rule
    STALE = "stale"  # from this line on, a thread relies on a field that has changed since it was read
    UNWRITTEN = "unwritten"  # the function has not had the effect that is due, on any server
    CRASH = "crash"  # the code stopped there; the bug may be elsewhere
    WAIT = "wait"  # the thread that should act waits there; the bug may be elsewhere
    PATH = "path"  # no line is proved: the violation happened there, or that is where its thread went instead


class BugPattern(StrEnum):
    """A bug that many Rafts have, and that shows at several lines. One remedy ends all its forms."""

    SNAPSHOT_SENT_BY_HANDLER = "snapshot_sent_by_handler"
    DEPOSED_LEADER_SENDS = "deposed_leader_sends"
    HALF_AS_MAJORITY = "half_as_majority"


@dataclass(frozen=True, slots=True)
class CodeMoment:
    """Which execution of a line is meant: the last one that a server has begun by a time.

    Attributes:
        visit: If the server ran the line again at that very time, the number of this execution, from 1. Otherwise 0.
    """

    server: int
    at_ns: int
    visit: int = 0


RAISED = "raised "
"""Begins the values of a line that has raised an exception."""
MOST_EXCERPT_LINES = 14
"""With the cause and the advice, more do not fit on a screen of 24 rows."""
MOST_FULL_LINES = 150
"""A student's handler of AppendEntries has about 100 lines. An event loop may have 800."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Code:
    """The line of the implementation at which the violation happened. All its texts are untrusted.

    Attributes:
        file: The path from the implementation's folder.
        lines: At most seven lines, this one among them. They may have gaps, and lie in several functions.
        basis: None if that was not recorded.
        headline: The defect in a few words, such as ``persist saves nothing yet``; may be empty.
        moment: Where ``raftkit debug`` stops. None if no single execution is meant.
        pattern: The well-known bug of which the violation is a form, if any.
        excerpt: What a report shows: the most telling of ``lines``, and the code around them. If it is empty, a report
            shows ``lines``.
        in_full: The same for ``raftkit why``: all these lines, and the whole function.
        caller: For a crash in an accessor such as ``termAt``, the nearest line outside of such functions.
        led_by: The condition or the computation that has led to a wrong write, reply or save, if it is another line.
        is_hint: Whether the line belongs to a hint. Then no step is proved to be wrong, whatever the ``basis``.
    """

    file: str
    line: int
    function: str
    lines: tuple[SourceLine, ...] = ()
    basis: CodeBasis | None = None
    headline: str = ""
    moment: CodeMoment | None = None
    pattern: BugPattern | None = None
    excerpt: tuple[SourceLine, ...] = ()
    in_full: tuple[SourceLine, ...] = ()
    caller: SourceLine | None = None
    led_by: SourceLine | None = None
    is_hint: bool = False

    @property
    def line_to_mend(self) -> tuple[str, int]:
        """The file and line that a fix most likely changes. Different bugs can end in the same write."""
        place = self.led_by or self
        return place.file, place.line


@dataclass(frozen=True, slots=True, kw_only=True)
class UnrelatedStep:
    """A finding in a failed run: a step that has broken a rule, and to which no chain leads from the failure.

    Attributes:
        cause: The name of its kind, as in ``Explanation``.
        text: Which server did what, and when.
        witness: As in ``Failure``.
    """

    cause: str
    text: str
    advice: str
    code: Code
    fields: "tuple[FieldFact, ...]" = ()
    witness: str = ""


MOST_FIELD_FACTS = 3
"""On the last screen. In our trials, the fact that helped was always among the first three."""


@dataclass(frozen=True, slots=True, kw_only=True)
class FieldFact:
    """What an instrumented run knows of a field that bears on a failure. All its texts are untrusted.

    Attributes:
        server: None for the field of a request, such as ``AppendEntries.Term``.
        text: Such as ``2 → 3 at t=1.045s``, or ``0, unchanged since Make``.
        at_ns: When the field changed; None if it has not.
        file: Of the statement that changed the field, or built the request; empty if there is none.
        is_background: Whether nothing ties it to the failure but its rule. Only the full report shows such a fact.
    """

    server: int | None = None
    name: str
    text: str
    at_ns: int | None = None
    file: str = ""
    line: int = 0
    function: str = ""
    is_background: bool = False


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
