"""Reads two traces at once, up to the first event that differs. Memory does not grow with their length.

Three things are no difference. What was chosen for a run (its seed, say) is kept apart from what
happened. What is only for people does not count, as in a digest: see ``raftkit/trace/prose.py``. And lines that were
logged or printed are passed over as long as nothing else differs: a difference in them alone is reported last.
"""

from collections import deque
from collections.abc import Iterator
from copy import deepcopy
from dataclasses import dataclass, field, replace
from itertools import islice
from pathlib import Path
from typing import Any

from raftkit.explain.wording import Sentence, sentence_of
from raftkit.trace import (
    Event,
    Logged,
    RpcAnswered,
    RpcFailed,
    RpcSent,
    TestBegan,
    TraceReader,
    name_of,
    open_lines,
)
from raftkit.trace.calls import Call, CallReader, read_request
from raftkit.trace.prose import are_alike
from raftkit.trace.servers import Servers, ShownRole

COMMON_SHOWN = 6
"""Events before the parting."""
AHEAD = 400
"""Events after it, of each trace: enough to find what now happens later."""

# An event that differs is described in a sentence: ``S2 grants its vote for term 4 to S1``.
# The sentence depends on what came before the event: its call, and whether its server is a candidate or a leader
# already.

CALLS_KEPT = 50
"""How many ended calls are remembered, because the events just before a difference are shown, too."""


class TraceContext:
    """What the events so far tell about servers and calls."""

    def __init__(self) -> None:
        self.servers = Servers()
        self._reader = CallReader()
        self._ended: deque[Call] = deque(maxlen=CALLS_KEPT)

    def note(self, event: Event) -> int | None:
        """Take in an event; return the server that it shows in a new role or term."""
        call = self._reader.read(event)
        if call is not None and isinstance(event, RpcAnswered | RpcFailed):
            self._ended.append(call)
        return self.servers.read(event, call, self._reader.handling)

    def call_of(self, event: Event) -> Call | None:
        """Return the call of an event, which may lie a little behind or ahead of those that were noted."""
        if type(event) is RpcSent:
            return read_request(event)
        number = getattr(event, "call", -1)
        ended = (call for call in self._ended if call.request.call == number)
        return self._reader.calls.get(number) or next(ended, None)


def describe_event(event: Event, known: TraceContext) -> Sentence:
    """Describe an event, given the events before it. The first request in a new role says that role."""
    call = known.call_of(event)
    if type(event) is RpcSent and call is not None and call.term is not None:
        state, who = known.servers[call.source], f"S{call.source}"
        is_current = call.term >= (state.term or 0)
        if is_current and call.is_from_leader and not state.is_in(ShownRole.LEADER, call.term):
            return Sentence(who, "lead", f"term {call.term}")
        if call.is_vote_request and not call.is_pre_vote and call.term > state.stood_in:
            return Sentence(who, "become", f"a candidate in term {call.term}")
    return sentence_of(event, call)


@dataclass(slots=True, kw_only=True)
class FirstDifference:
    """Where two traces part.

    Attributes:
        chosen: What was chosen differently for the runs, by name; both values.
        common: The last events that both have.
        first: What comes next in the first trace; empty at its end.
        second: What comes next in the second.
        number: How many events both have; also the place of the first that differs, from 0.
        is_in_logs: Whether they differ in nothing but what was logged.
        knowledge: What the common events tell about terms and calls under way.
    """

    chosen: dict[str, tuple[Any, Any]] = field(default_factory=dict)
    common: deque[Event] = field(default_factory=lambda: deque(maxlen=COMMON_SHOWN))
    first: list[Event] = field(default_factory=list)
    second: list[Event] = field(default_factory=list)
    number: int = 0
    is_in_logs: bool = False
    knowledge: TraceContext = field(default_factory=TraceContext)

    @property
    def at_ns(self) -> int:
        """The moment: of the earlier of the two events."""
        return min(events[0].at_ns for events in (self.first, self.second) if events)


def compare(first: str | Path, second: str | Path) -> FirstDifference | None:
    """Return where two traces part, or None when the same happened in both.

    Raises:
        TraceError: One of them cannot be read.
    """
    with open_lines(first) as lines, open_lines(second) as others:
        return _first_difference(_Side(lines, name_of(first)), _Side(others, name_of(second)))


class _Side:
    """One trace, and the place in it that has been reached."""

    def __init__(self, lines: Iterator[bytes], name: str) -> None:
        self._lines = lines
        self._reader = TraceReader(name)
        self.line: bytes = b""
        self.event: Event | None = None
        self.advance()

    def advance(self) -> None:
        """Go on to the next event."""
        for line in self._lines:
            self.event = self._reader.event(line)
            if self.event is not None:
                self.line = line
                return
        self.line, self.event = b"", None

    def rest(self) -> Iterator[Event]:
        """Yield what comes from here on; it can be read once."""
        while self.event is not None:
            yield self.event
            self.advance()


def _first_difference(first: _Side, second: _Side) -> FirstDifference | None:
    so_far = FirstDifference()
    in_logs: FirstDifference | None = None
    while first.line or second.line:
        if first.line == second.line or _is_alike(first.event, second.event, so_far):
            assert first.event is not None
            so_far.number += 1
            so_far.common.append(first.event)
            so_far.knowledge.note(first.event)
            first.advance()
            second.advance()
        elif logged := [side for side in (first, second) if type(side.event) is Logged]:
            if in_logs is None:
                in_logs = replace(deepcopy(so_far), chosen=so_far.chosen, is_in_logs=True)
                in_logs.first = [first.event] if first.event else []
                in_logs.second = [second.event] if second.event else []
            for side in logged:
                side.advance()
        else:
            so_far.first = list(islice(first.rest(), AHEAD))
            so_far.second = list(islice(second.rest(), AHEAD))
            return so_far
    return in_logs or (so_far if so_far.chosen else None)


def _is_alike(first: Event | None, second: Event | None, so_far: FirstDifference) -> bool:
    """The beginnings of two tests always count as alike. What differs in them is noted as chosen."""
    if first is None or second is None:
        return False
    if are_alike(first, second):
        return True
    if isinstance(first, TestBegan) and isinstance(second, TestBegan):
        so_far.chosen |= {
            name: (getattr(first, name), getattr(second, name))
            for name in first.__struct_fields__
            if getattr(first, name) != getattr(second, name)
        }
        return True
    return False
