"""Events as lines, in order; an RPC is one line, held back until its fate is known.

So that a reader sees the answer beside the question, lines wait behind an RPC under way: for at most
some seconds of virtual time, after which it is shown as unanswered and its fate gets a line of its own.
"""

from collections import deque
from collections.abc import Iterable, Iterator
from dataclasses import replace
from weakref import WeakKeyDictionary

from raftkit.explain.wording import brief_reply, brief_request, duplicate_mark, safe
from raftkit.model import MS, SECOND
from raftkit.report.log_view.lifelines import Lifelines
from raftkit.report.log_view.line import Line, LineStyle, join, may_grow
from raftkit.report.log_view.step_lines import step_line
from raftkit.trace import (
    Event,
    MembersRead,
    RpcAnswered,
    RpcDelivered,
    RpcDropped,
    RpcFailed,
    RpcReplied,
    RpcSent,
    TestBegan,
    TraceError,
)
from raftkit.trace.calls import Call, CallReader, Handling, is_shown_as_heartbeat
from raftkit.trace.messages import MessageKind
from raftkit.trace.servers import Servers, ShownRole

HELD_NS = 8 * SECOND
"""The network gives up on a call within 7 s."""
HELD_LINES = 20_000
_SIGNS = {ShownRole.LEADER: "◆", ShownRole.CANDIDATE: "◇", ShownRole.FOLLOWER: "○", ShownRole.UNKNOWN: "○"}
_TOPICS = {
    MessageKind.REQUEST_VOTE: "VOTE",
    MessageKind.APPEND_ENTRIES: "LOG1",
    MessageKind.INSTALL_SNAPSHOT: "SNAP",
    None: "RPCS",
}
_HEARTBEAT_TOPIC = "BEAT"


def events_to_lines(events: Iterable[Event | None]) -> Iterator[Line]:
    """Yield the lines for these events; None among them says that no more come for now."""
    teller = _Story()
    try:
        for event in events:
            if event is None:
                yield from teller.all()
                continue
            if type(event) is TestBegan:  # a trace behind another: calls are counted anew
                yield from teller.all()
                teller = _Story()
            yield from teller.add(event)
    except TraceError:  # still show what came before the damage
        yield from teller.all()
        raise
    yield from teller.all()


class _Story:
    def __init__(self) -> None:
        self._held: deque[Line] = deque()
        self._calls = CallReader()
        self._states = Servers()
        self._open: WeakKeyDictionary[Call | Handling, Line] = WeakKeyDictionary()
        self._leaders: dict[int | None, int] = {}
        self._lives = Lifelines()
        self._servers = 0  # if there are clerks, too

    # --- events come in ---

    def add(self, event: Event) -> Iterator[Line]:
        """Take in an event; yield the lines that wait for nothing more."""
        if type(event) is TestBegan and event.clerks:
            self._servers = event.servers
        self._lives.note(event)
        call, handling = self._calls.read(event), self._calls.handling
        if (changed := self._states.read(event, call, handling)) is not None:
            self._hold(self._state_line(event.at_ns, changed))
        if call is not None:
            self._note_call(event, call, handling)
        elif not hasattr(event, "call"):  # else the file does not have the request
            self._note_step(event)
        yield from self._ready()

    def _note_step(self, event: Event) -> None:
        if type(event) is MembersRead and not event.is_new:  # each server is asked five times a second
            return
        line = step_line(event, self._servers)
        if self._held and join(self._held[-1], line):
            return
        if line.term is None and line.server is not None:
            line.term = self._states[line.server].term
        self._hold(line)

    def _hold(self, line: Line) -> None:
        line.life, line.servers = self._lives.text, self._servers
        self._held.append(line)

    def _state_line(self, at_ns: int, server: int) -> Line:
        state = self._states[server]
        text = " ".join(part for part in (_SIGNS[state.role], state.role, f"T{state.term}") if part)
        if state.role is not ShownRole.LEADER:
            return Line(at_ns, "TERM", text, LineStyle.STATE, server, term=state.term)
        first = self._leaders.setdefault(state.term, server)
        look = LineStyle.STATE if first == server else LineStyle.BAD
        text += "" if first == server else f", like S{first}"
        return Line(at_ns, "LEAD", text, look, server, term=state.term)

    # --- RPCs ---

    def _note_call(self, event: Event, call: Call, handling: Handling | None) -> None:
        if type(event) is RpcSent:
            self._begin(
                call, _request_line(call), self._lives.between(call.source, call.target) or "on its way"
            )
            return
        if handling is not None and handling.is_duplicate:
            self._note_copy(event, handling)
            return
        waiting = self._open[call]
        match event:
            case RpcDelivered():
                _show_stage(waiting, "handler runs")
            case RpcReplied():
                _show_stage(waiting, f"{_answer(waiting, handling)[0]}, reply on its way".removeprefix(", "))
            case RpcDropped():
                _show_stage(waiting, safe(f"{event.lost} lost"))
            case RpcAnswered():
                answer, is_good = _answer(waiting, handling)
                parts = "✓" if is_good else "✗", answer, _duration(event.at_ns - call.sent_ns)
                self._settle(waiting, event.at_ns, " ".join(filter(None, parts)), is_good)
            case RpcFailed():
                is_reply_dropped = (
                    event.why == "dropped" and call.loss is not None and call.loss.lost == "reply"
                )
                why = "reply dropped" if is_reply_dropped else safe(event.why)
                fate = f"✗ {why}, failed after {_duration(event.at_ns - call.sent_ns)}"
                self._settle(waiting, event.at_ns, fate, False)

    def _note_copy(self, event: Event, handling: Handling) -> None:
        """A copy of a request has a line of its own, where it arrives."""
        if type(event) is RpcDelivered:
            line = replace(
                _request_line(handling.call), at_ns=event.at_ns, text=duplicate_mark(handling.call)
            )
            self._begin(handling, line, "handler runs")
        elif waiting := self._open.get(handling):
            answer, is_good = brief_reply(handling)
            fate = f"{'✓' if is_good else '✗'} {answer or 'handled'}, reply not sent"
            self._settle(waiting, event.at_ns, fate, is_good)

    def _begin(self, about: Call | Handling, line: Line, stage: str) -> None:
        self._open[about] = line
        line.is_settled = line.is_good = False
        _show_stage(line, stage)
        self._hold(line)

    def _settle(self, line: Line, at_ns: int, fate: str, is_good: bool) -> None:
        if line.was_shown:
            line = Line(at_ns, line.topic, line.text, LineStyle.PLAIN, line.server, line.target, line.term)
            self._hold(line)
        line.fate, line.is_good, line.is_settled = fate, is_good, True

    # --- lines go out ---

    def all(self) -> Iterator[Line]:
        """Take out every line; RPCs under way are shown as such."""
        while self._held:
            yield self._take_first()

    def _ready(self) -> Iterator[Line]:
        held = self._held
        while held:
            line = held[0]
            may_wait = held[-1].at_ns - line.at_ns < HELD_NS and len(held) < HELD_LINES
            if (not line.is_settled and may_wait) or (len(held) == 1 and may_grow(line)):
                return
            yield self._take_first()

    def _take_first(self) -> Line:
        line = self._held.popleft()
        if not line.is_settled:
            line.is_settled = line.was_shown = True
        return line


def _request_line(call: Call) -> Line:
    topic = _HEARTBEAT_TOPIC if is_shown_as_heartbeat(call) else _TOPICS[call.kind]
    return Line(
        call.sent_ns, topic, brief_request(call), LineStyle.PLAIN, call.source, call.target, call.term
    )


def _show_stage(waiting: Line, stage: str) -> None:
    """Say how far a call has come, in case its line cannot wait for more."""
    if not waiting.is_settled:
        waiting.fate = f"… {stage}"


def _answer(line: Line, handling: Handling | None) -> tuple[str, bool]:
    """What was answered, and whether that is good. A heartbeat's success goes without saying."""
    answer, is_good = brief_reply(handling) if handling else ("", True)
    return "" if is_good and line.topic == _HEARTBEAT_TOPIC else answer, is_good


def _duration(ns: int) -> str:
    """``0.4 ms``, ``35 ms``, ``3.1 s``."""
    if ns < 10 * MS:
        return f"{ns / MS:.1f} ms"
    return f"{ns / MS:.0f} ms" if ns < SECOND else f"{ns / SECOND:.1f} s"
