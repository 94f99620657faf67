"""What a rule reports: a step that the paper forbids, or one that was due and not taken."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from enum import Enum, auto

from raftkit.invariants.harm import Harm
from raftkit.invariants.recording.field_validation import Doubt
from raftkit.invariants.recording.incarnation import Place, TraceMark
from raftkit.invariants.recording.log import Field, State
from raftkit.invariants.violation_kinds import Inputs, ViolationKind
from raftkit.model import LATE_INDEX_NS, MS, SECOND, BugPattern
from raftkit.model.evidence import Promise
from raftkit.model.paper_rules import PaperRule
from raftkit.support.text import listed
from raftkit.trace import RpcReplied, RpcSent

STALL_NS = 450 * MS
"""A step that only delays is blamed if the delays of its kind add up to this. Sound designs delay steps, too."""
ONCE_NS = STALL_NS // 3
"""What a single refusal counts towards that."""
SENDS = "^call$"
"""What is omitted if a request is not sent."""


class Flaw(Enum):
    """What is wrong about a step. That decides which line is blamed."""

    STEP = auto()
    """That it is taken. If the statement only does what its caller says, the call is blamed."""
    EXACT = auto()
    """That very statement."""
    VALUE = auto()
    """The value that it writes. The statement that has computed the value is blamed."""
    DECISION = auto()
    """That it has run. The one condition before it that depends on the rule's inputs is blamed."""
    REFUSAL = auto()
    """That it says no. The condition that has chosen this answer is blamed."""
    RESULT = auto()
    """What a method of the contract returns. The ``return`` that has produced it is blamed."""
    DROPPED = auto()
    """That an earlier message was not sent. The case of a ``select`` that was taken in its place is blamed."""
    CRASH = auto()
    """Nothing is known to be wrong: the code stopped there."""
    WAIT = auto()
    """The same, for the thread that should take a step and waits there."""
    MISSING = auto()
    """Nothing is wrong with the statement. Another one is missing near it."""
    UNKNOWN = auto()
    """The statement lies on the way to the step, and no line is proved."""


@dataclass(frozen=True, slots=True)
class Taken:
    """The statement at a place took the step.

    Attributes:
        value: The names under which a wrong value may have been put into a message, as a regular expression; or its
            position among the results that the statement returns. The line that has computed it is blamed instead.
        also: Other statements to show, such as the one where the step has its effect.
        skipped: Of a condition: the statements that it has kept from running, if they would have written a number.
        count: How many servers had voted, or had the entry. A counter with another value is wrong.
        lines: Site and line of each frame of a crash. A statement may have several lines.
        remark: A sentence for the cause, about this place.
    """

    place: Place
    value: str | int = ""
    flaw: Flaw = Flaw.STEP
    also: tuple[int, ...] = ()
    skipped: tuple[int, ...] = ()
    count: int | None = None
    lines: tuple[tuple[int, int], ...] = ()
    remark: str = ""


@dataclass(frozen=True, slots=True)
class Omitted:
    """A statement should have run after a place.

    Attributes:
        what: The variables that it writes, or a regular expression for the names that it calls or writes.
        value: A regular expression for its text, if there are several such statements.
        function: A regular expression for the names of functions in which it may be missing.
        shown_by: Whether an event shows such a step. Statements that have caused these events are meant.
        within_ns: For how long other threads may take the step; 0 if it is due in the thread of ``place``.
        otherwise: What to blame if the statement has run after all.
        count: As in ``Taken``.
        idle: From when to when the step is missing, if a thread of its own may have to take it.
    """

    place: Place
    what: tuple[Field, ...] | str
    value: str = ""
    function: str = ""
    shown_by: Callable[[TraceMark], bool] | None = None
    within_ns: int = 0
    otherwise: Place | None = None
    idle: tuple[int, int] | None = None
    count: int | None = None

    @property
    def variables(self) -> tuple[Field, ...]:
        """The variables that the missing statement writes; none if it is known by its words."""
        return () if isinstance(self.what, str) else self.what


@dataclass(frozen=True, slots=True)
class SaveTrial:
    """The experiment that a step about saving needs: does the disk at a ``line`` of the trace keep a promise?"""

    promise: Promise
    line: int


@dataclass(frozen=True, slots=True)
class Violation:
    """A step of a server that breaks a rule, or that only delays.

    Attributes:
        delay_ns: For a step that only delays: for how long.
        only: What it can break in this run, if that is not what its kind can.
        inputs: What the rule decides by, if that is not as for its kind. The same holds for ``advice``.
        has_effect: False for a wrong request whose receiver did what it would have done for the right one.
        wrong_field: As in ``Cause``.
        rule: The rule that is broken, if that is not the one of its kind.
        entries: The indexes of the entries that it harms, if it harms no others.
        pattern: The well-known bug that it is a form of. Then ``advice`` is that bug's remedy, whichever line is shown.
        may_be_safe: Whether a safe design can take this very step. Then it is only a hint, whatever its rule proves.
        lost: The variable that the server's next restart has lost because of it.
        rests_on: The variables whose reading it relies on. Its rule adds those that it always needs.
        led_term: The term that the server has led without the right to.
        witness: In a passing run, the evidence beyond the fields that it breaks a rule of safety. In a failed run,
            any evidence that supports it. Empty until a check has asked.
    """

    kind: ViolationKind
    text: str
    step: Taken | Omitted
    delay_ns: int | None = None
    only: Harm | None = None
    inputs: Inputs | None = None
    advice: str | None = None
    has_effect: bool = True
    wrong_field: str = ""
    rule: PaperRule | None = None
    entries: range | None = None
    pattern: BugPattern | None = None
    may_be_safe: bool = False
    lost: Field | None = None
    rests_on: tuple[Field, ...] = ()
    trial: SaveTrial | None = None
    led_term: int | None = None
    witness: str = ""

    def is_borne_out(self, doubts: Mapping[Field, Doubt]) -> bool:
        """Whether the run confirms the readings on which it rests, up to this step."""
        return all(self.step.place.position < doubts[each].since for each in self.rests_on if each in doubts)

    @property
    def is_message(self) -> bool:
        """Whether the step is a request or a reply, and not a write or a save."""
        return isinstance(self.step, Taken) and self.step.place.shows(RpcSent, RpcReplied)

    @property
    def is_sure(self) -> bool:
        """Whether it is as surely a mistake as its rule can tell."""
        return self.delay_ns is None and not self.may_be_safe

    @property
    def delayed_span(self) -> tuple[int, int]:
        """From when to when it has held things up. It may be the last of many steps, and not their first."""
        at_ns, delay_ns = self.at.at_ns, self.delay_ns or 0
        if delay_ns in (
            ONCE_NS,
            STALL_NS,
        ):  # a refusal or an early election takes no time, but wastes a timeout
            return at_ns, at_ns + SECOND
        end_ns = min(at_ns + delay_ns, self.at.life.end_ns)
        return end_ns - delay_ns, end_ns

    @property
    def name(self) -> str:
        """Its kind, as in ``vote_cleared``."""
        return self.kind.name.lower()

    @property
    def harm(self) -> Harm:
        """What this step can break."""
        return self.only or self.kind.harm

    @property
    def at(self) -> Place:
        """Where it begins. A wrong answer begins with its request, so it precedes the writes that it leads to."""
        place = self.step.place
        return place.request if isinstance(place, TraceMark) and place.request else place


def overdue_ns(place: Place, is_done: Callable[[State], bool]) -> int:
    """Return for how long a server has owed a step that became due at a place, and that it never took.

    The debt ends when the server changes its term or its role, or stops. The result is 0 if ``is_done`` came true
    before that, or if the server had too little time to be blamed.
    """
    state, end_ns = place.state, place.life.end_ns
    if is_done(state):
        return 0
    for change in place.life.changes_after(place.position):
        if is_done(change.after):
            return 0
        has_other_role = state.role is not None and change.after.role != state.role
        if change.after.term != state.term or has_other_role:
            end_ns = change.writes[-1].at_ns
            break
    owed_ns = end_ns - place.at_ns
    return owed_ns if owed_ns > LATE_INDEX_NS else 0


def servers_text(servers: set[int]) -> str:
    """Return ``S0``, ``S0 and S2``, or ``S0, S1 and S2``."""
    return listed([f"S{server}" for server in sorted(servers)] or ["no server"])
