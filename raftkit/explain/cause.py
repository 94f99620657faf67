"""A cause is a statement about events. It is shown only if the trace has these, and lacks those that it denies."""

from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass
from enum import Enum, auto
from pathlib import PurePosixPath
from typing import TYPE_CHECKING, NamedTuple

from raftkit.model import (
    MS,
    Code,
    ExplanationStep,
    FailedCall,
    Failure,
    FieldFact,
    ThreadPlace,
    UnrelatedStep,
    seconds,
)
from raftkit.model.paper_rules import PaperRule
from raftkit.support.text import listed
from raftkit.trace import Event, RpcSent
from raftkit.trace.calls import Call
from raftkit.trace.causality import server_of
from raftkit.trace.history import RunHistory

if TYPE_CHECKING:
    from raftkit.invariants.recording.incarnation import Place

MANY = 3
"""This many equal events are not a coincidence."""


@dataclass(frozen=True, slots=True)
class Absence:
    """The claim that a server has no event of some kind between two events.

    Attributes:
        matches: Whether an event is of that kind. None means that it cannot be read, which defeats the claim, too.
    """

    server: int
    matches: Callable[[Event], bool | None]
    after: Event | None = None
    before: Event | None = None

    def holds(self, history: RunHistory) -> bool:
        """Whether the trace proves the claim."""
        return all(self.matches(event) is False for event in history.of(self.server, self.after, self.before))


def no_event(
    kind: type[Event], server: int, after: Event | None = None, before: Event | None = None
) -> Absence:
    """Claim that a server has no event of a type."""
    return Absence(server, lambda event: type(event) is kind, after, before)


def no_request(
    history: RunHistory,
    server: int,
    matches: Callable[[Call], bool | None],
    after: Event | None = None,
    before: Event | None = None,
) -> Absence:
    """Claim that a server has sent no request that ``matches``. One for which that returns None defeats the claim."""

    def is_such(event: Event) -> bool | None:
        call = history.call_of(event) if type(event) is RpcSent else None
        return False if call is None else matches(call)

    return Absence(server, is_such, after, before)


class Grounds(Enum):
    """What a finder has shown. ``analysis.py`` decides from this whether its result is a cause or a hint."""

    FACT = auto()
    """raftkit saw it itself, such as a cycle of locks, an empty stub, or a repeat that passes with faster clocks."""
    VIOLATION = auto()
    """A rule of Raft is proved broken, and the recording leads from there to the failure's entry, term or value."""
    INFERENCE = auto()
    """Anything else, such as a long silence, a stale check, or a violation that may not have caused this failure."""


class Hint(NamedTuple):
    """An observation that goes with a cause, and may explain how it came about."""

    text: str
    advice: str = ""


@dataclass(frozen=True, slots=True)
class Cause:
    """A finder's result: what went wrong, with the events that show it.

    Attributes:
        name: The kind of cause. Failures are grouped by it. Without one, it only adds a story or a line.
        servers: The servers that it is about, the one to look at first; none if it is about all of them.
        text: Which server did what, and when.
        advice: The rule that its step has broken, as an action. It is never a repair that is guessed from a symptom.
        step: The violation, if a single event is one.
        proofs: The other events that the text rests on.
        absences: What the text says did not happen.
        rule: The rule that was broken; None if it is that of the check. Then the check's story is shown, too.
        headline: What went wrong, for the first line, where the check has seen only that nothing happens.
        wrong_field: If the step is a request with a wrong field: a sentence that says only what the request holds.
        thread: The thread that did it, with its stack.
        is_bare: Whether the text names only the server and the moment of the step.
        step_ns: The time of a violation that is no event. Then ``step`` is the event before it.
        with_crash: The excerpt of the failure's crash, with the line of ``code`` in it. A hint shows this instead.
        place: Where in a recording the lines of ``code`` have run.
        fields: The changes of fields that are a part of it. Without any, the usual facts are chosen.
        moments: What led to the failure; None keeps what an earlier finder has told. The same holds for ``key_lines``.
        evidence: Lines of the trace by which the failure shows.
        clock_factor: The ``--clock-factor`` with which the test gets further; 0 if that is not the trouble.
        is_final: Whether no later finder is asked.
        doubts_messages: Whether it is a message on the way to the failure that contradicts its sender's fields.
        witness: As in ``Failure``.
    """

    name: str
    servers: tuple[int, ...]
    text: str
    advice: str = ""
    step: Event | None = None
    proofs: Sequence[Event] = ()
    absences: Sequence[Absence] = ()
    rule: PaperRule | None = None
    headline: str = ""
    wrong_field: str = ""
    thread: str = ""
    is_bare: bool = False
    step_ns: int | None = None
    code: Code | None = None
    with_crash: Code | None = None
    place: "Place | None" = None
    fields: tuple[FieldFact, ...] = ()
    moments: Sequence[ExplanationStep] | None = None
    key_lines: Collection[int] | None = None
    evidence: Collection[int] = ()
    call: FailedCall | None = None
    waits: tuple[ThreadPlace, ...] = ()
    also_seen: Sequence[str] = ()
    hints: Sequence[str] = ()
    findings: Sequence[UnrelatedStep] = ()
    is_final: bool = False
    clock_factor: int = 0
    grounds: Grounds = Grounds.INFERENCE
    hint: Hint | None = None
    doubts_messages: bool = False
    witness: str = ""

    @property
    def events(self) -> list[Event]:
        return [*([self.step] if self.step else []), *self.proofs]

    def text_beside(self, shown: Code | None) -> str:
        """Return the text for a report with this excerpt. If that marks another line, the text names its own."""
        code = self.code
        if code is None or (shown and (shown.file, shown.line) == (code.file, code.line)):
            return self.text
        file, line = code.line_to_mend
        return f"{self.text} ({PurePosixPath(file).name}:{line})"

    def is_proved(self, history: RunHistory) -> bool:
        """Whether all events are in the trace, all absences hold, and each server has a part in one of them.

        What a server had before its disk was replaced proves nothing about it afterwards.
        """
        lines = [history.line(event) for event in self.events]
        return (
            0 not in lines
            and not self._spans_a_wipe(history, lines)
            and self._involved_servers().issuperset(self.servers)
            and all(absence.holds(history) for absence in self.absences)
        )

    def _spans_a_wipe(self, history: RunHistory, lines: list[int]) -> bool:
        """Whether the blamed server has lost its disk between the first and the last of these lines."""
        if not self.servers or not lines:
            return False
        return any(min(lines) < wipe < max(lines) for wipe in history.wipes(self.servers[0]))

    def _involved_servers(self) -> set[int | None]:
        """Return the servers that the absences and the events are about. Both ends of a call count."""
        involved: set[int | None] = {absence.server for absence in self.absences}
        for event in self.events:
            involved |= {server_of(event), getattr(event, "source", None), getattr(event, "target", None)}
        return involved


@dataclass(frozen=True, slots=True)
class FailureContext:
    """A failure in its run.

    Attributes:
        index: The index that the explanation follows.
        term: The term that the explanation follows.
        ends: The events by which the failure shows, in order.
    """

    failure: Failure
    history: RunHistory
    index: int | None
    term: int | None
    ends: tuple[Event, ...]

    @property
    def last(self) -> Event | None:
        """The event at which the failure was noticed."""
        return self.ends[-1] if self.ends else None


Finder = Callable[[FailureContext], Iterator[Cause]]
"""Yields what may be the cause, the best first. The caller takes the first one that is proved."""


class Suspect(NamedTuple):
    """An event that may have led to a violation."""

    event: Event
    text: str


def with_suspects(
    name: str, step: Event, text: str, suspects: Iterable[Suspect], advice: str, proofs: Sequence[Event]
) -> Cause:
    """Return the cause for a violation that several events can have led to. All are named, and none is preferred."""
    server = server_of(step)
    assert server is not None
    suspects = sorted(suspects, key=lambda each: each.event.at_ns)
    text = ". ".join([f"{who(step)}: {text}", *(each.text for each in suspects)])
    return Cause(name, (server,), text, advice, step, [*proofs, *(each.event for each in suspects)])


def listed_servers(servers: Iterable[int]) -> str:
    """``S0, S1 and S3``."""
    return listed(f"S{server}" for server in sorted(servers))


def at(event: Event) -> str:
    """``t=1.250s``."""
    return f"t={seconds(event.at_ns)}"


def in_ms(ns: float) -> str:
    """``10 ms`` or ``0.3 ms``."""
    return f"{ns / MS:,.0f} ms" if ns >= MS else f"{ns / MS:.2g} ms"


def who(event: Event) -> str:
    """``S1 at t=1.250s``."""
    return f"S{server_of(event)} at {at(event)}"
