"""Events as lines, in order; an RPC is one line, held back until its fate is known.

So that a reader sees the answer beside the question, lines wait behind an RPC under way: for at most
some seconds of virtual time, after which it is shown as unanswered and its fate gets a line of its own.

Each server also has a lifeline: whole while it runs on the network, dotted while cut off, none while it is down.
"""

from collections import deque
from collections.abc import Iterable, Iterator
from dataclasses import replace
from weakref import WeakKeyDictionary

from raftkit.explain.value_text import format_value
from raftkit.explain.wording import brief_reply, brief_request, brief_text, duplicate_mark, safe
from raftkit.model import MS, SECOND
from raftkit.model.log_topics import names_of_level
from raftkit.report.log_view.go_logs import topics_in_text
from raftkit.report.log_view.line import Line, LineStyle, join, may_grow
from raftkit.trace import (
    Applied,
    AppliedAfterKill,
    ChangeAnswered,
    ChangeAsked,
    Connected,
    Disconnected,
    Event,
    FaultBegan,
    FaultBit,
    FaultEnded,
    FileSynced,
    Held,
    LockOverCall,
    Logged,
    MembersRead,
    NetworkChanged,
    OperationCalled,
    OperationReturned,
    PartsDeclared,
    Persisted,
    PowerLost,
    Raised,
    RanOn,
    ReadBegan,
    ReadEnded,
    Restored,
    RpcAnswered,
    RpcDelivered,
    RpcDropped,
    RpcFailed,
    RpcReplied,
    RpcSent,
    SaveFailed,
    ServerCrashed,
    ServerCreated,
    SnapshotApplied,
    SnapshotTaken,
    Started,
    StateRead,
    StepBegan,
    TestBegan,
    TestEnded,
    TimeoutDrawn,
    TraceError,
    TransferAsked,
    UnknownEvent,
    Warned,
)
from raftkit.trace.calls import Call, CallReader, Handling, is_shown_as_heartbeat
from raftkit.trace.log_lines import level_of
from raftkit.trace.messages import MessageKind, number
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
_BAD_TOPICS = frozenset({"ERRO", "ERROR", "CRITICAL"})
_LOOKS: dict[type[Event], tuple[str, LineStyle]] = {
    Persisted: ("PERS", LineStyle.QUIET),
    FileSynced: ("PERS", LineStyle.QUIET),
    PowerLost: ("PERS", LineStyle.PLAIN),
    SaveFailed: ("PERS", LineStyle.BAD),
    TimeoutDrawn: ("TIMR", LineStyle.QUIET),
    ReadBegan: ("CLNT", LineStyle.QUIET),
    ReadEnded: ("CLNT", LineStyle.PLAIN),
    Started: ("CLNT", LineStyle.PLAIN),
    TransferAsked: ("LEAD", LineStyle.PLAIN),
    StateRead: ("TEST", LineStyle.QUIET),
    ChangeAsked: ("CONF", LineStyle.PLAIN),
    ChangeAnswered: ("CONF", LineStyle.PLAIN),
    MembersRead: ("CONF", LineStyle.PLAIN),
    Applied: ("CMIT", LineStyle.PLAIN),
    SnapshotApplied: ("SNAP", LineStyle.PLAIN),
    SnapshotTaken: ("SNAP", LineStyle.PLAIN),
    AppliedAfterKill: ("WARN", LineStyle.PLAIN),
    Restored: ("SNAP", LineStyle.PLAIN),
    Logged: ("INFO", LineStyle.PLAIN),
    Raised: ("ERRO", LineStyle.BAD),
    LockOverCall: ("WARN", LineStyle.BAD),
    RanOn: ("WARN", LineStyle.BAD),
    OperationCalled: ("CLNT", LineStyle.CLIENT),
    OperationReturned: ("CLNT", LineStyle.CLIENT),
    ServerCreated: ("TEST", LineStyle.FAULT),
    ServerCrashed: ("TEST", LineStyle.FAULT),
    Connected: ("TEST", LineStyle.FAULT),
    Disconnected: ("TEST", LineStyle.FAULT),
    NetworkChanged: ("TEST", LineStyle.FAULT),
    FaultBegan: ("TEST", LineStyle.FAULT),
    FaultBit: ("TEST", LineStyle.FAULT),
    FaultEnded: ("TEST", LineStyle.FAULT),
    Held: ("TEST", LineStyle.QUIET),
    PartsDeclared: ("TEST", LineStyle.QUIET),
    TestBegan: ("TEST", LineStyle.TEST),
    StepBegan: ("TEST", LineStyle.STEP),
    Warned: ("WARN", LineStyle.FAULT),
    TestEnded: ("TEST", LineStyle.TEST),
    UnknownEvent: ("INFO", LineStyle.FAULT),
}
"""The usual topic and look of each kind of event."""
WHOLE, CUT, DOWN = "│", "┊", " "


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
        """A duplicate of a request has a line of its own, where it arrives."""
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


def step_line(event: Event, servers: int = 0) -> Line:
    """Return the line of an event. ``servers`` is their number if the run has clerks, too; else 0."""
    topic, look = _LOOKS[type(event)]
    text = brief_text(event, servers) if servers else brief_text(event)
    line = Line(event.at_ns, topic, text, look, getattr(event, "server", None), term=_term_of(event))
    match event:
        case Logged():
            line.topic = safe(event.topic).upper()
            line.logged = event
            line.labels = names_of_level(level_of(event)) | topics_in_text(event.text)
            line.look = LineStyle.BAD if _BAD_TOPICS & {line.topic, *line.labels} else look
        case Applied():
            line.run.append((event.index, format_value(event.command)))
        case ServerCreated() | ServerCrashed() | Connected() | Disconnected():  # these go across the page
            line.server, line.text = None, f"S{event.server} {text}"
            line.change, line.changed = text, (event.server,)
        case Started(accepted=False) | ReadEnded(index=None):
            line.look = LineStyle.QUIET
        case StepBegan() if "." in event.step:
            line.look = LineStyle.SUBSTEP
        case TestEnded() if event.verdict != "passed":
            line.look = LineStyle.FAILURE
        case UnknownEvent(fields={"server": server}) if type(server) is int and server >= 0:
            line.server, line.look = server, LineStyle.PLAIN
    return line


def _term_of(event: Event) -> int | None:
    """The term that an event itself names."""
    if isinstance(event, StateRead) or (isinstance(event, Started) and event.accepted):
        return event.term
    return number(event.fields, "term") if isinstance(event, Logged) else None


class Lifelines:
    """Follows the faults of a run.

    Attributes:
        text: One character a server, from server 0. Servers beyond its end are taken to be well.
    """

    def __init__(self) -> None:
        self.text = ""
        self._down: set[int] = set()
        self._cut: set[int] = set()

    def note(self, event: Event) -> None:
        """Take in an event."""
        match event:
            case TestBegan():
                self.text = DOWN * event.servers
                self._down = set(range(event.servers))
                self._cut = set(range(event.servers))
            case ServerCreated():
                self._down.discard(event.server)
                self._draw(event.server)
            case ServerCrashed():
                self._down.add(event.server)
                self._draw(event.server)
            case Connected():
                self._cut.discard(event.server)
                self._draw(event.server)
            case Disconnected():
                self._cut.add(event.server)
                self._draw(event.server)

    def between(self, source: int, target: int) -> str:
        """Say why nothing passes from one server to another; empty when it may."""
        if target in self._down:
            return "server down"
        return "link cut" if source in self._cut or target in self._cut else ""

    def _draw(self, server: int) -> None:
        if not 0 <= server < 1000:
            return
        text = self.text.ljust(server + 1, WHOLE)
        mark = DOWN if server in self._down else CUT if server in self._cut else WHOLE
        self.text = text[:server] + mark + text[server + 1 :]
