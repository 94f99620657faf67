"""What each kind of event says: as a line of a log, and as a sentence about who did what.

Both stand side by side, so that a new kind of event is put into words in one place. Only RPCs are
described elsewhere, because each takes several events: ``events_to_lines`` makes lines of them,
``trace_diff.describe`` sentences.
"""

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from msgspec.structs import replace

from raftkit.course.names import rename_tests, shown_part
from raftkit.explain.file_text import change_text, loss_text, path_text
from raftkit.explain.value_text import format_value, pairs
from raftkit.linearizability import without_padding
from raftkit.model import MS, NEEDS
from raftkit.report.log_view.line import Line, LineStyle, safe
from raftkit.report.log_view.rpc_texts import number, plain_fields
from raftkit.trace import (
    Applied,
    ChangeAnswered,
    ChangeAsked,
    Connected,
    Disconnected,
    Event,
    FaultBegan,
    FaultBit,
    FaultEnded,
    FileSynced,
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
    TransferAsked,
    UnknownEvent,
    Warned,
)

_BAD_TOPICS = frozenset({"ERRO", "ERROR", "CRITICAL"})


@dataclass(frozen=True, slots=True)
class Sentence:
    """An event as subject, verb and the rest.

    Attributes:
        who: ``S2``, the network or the test.
        verb: As in *to grant*, or *to hold back*.
        what: The rest: ``its vote for term 4 to S1``.
    """

    who: str
    verb: str
    what: str = ""

    def __str__(self) -> str:
        return f"{self.who} {self.doing}"

    @property
    def does(self) -> str:
        """As in *it grants*."""
        word, space, rest = self.verb.partition(" ")
        if word.endswith("ly"):
            return f"{word[:-1]}ies{space}{rest}"
        return f"{word}{'es' if word.endswith(('s', 'sh', 'ch')) else 's'}{space}{rest}"

    @property
    def doing(self) -> str:
        """As in *it grants its vote*."""
        return f"{self.does} {self.what}".rstrip()

    @property
    def used_to(self) -> str:
        """As in *it used to grant its vote*."""
        return f"{self.verb} {self.what}".rstrip()


Texts = tuple[Line, Sentence]


def event_texts(event: Event) -> Texts | None:
    """Return what an event says, as a line and as a sentence; None for those of RPCs."""
    describe = _TEXTS.get(type(event))
    return None if describe is None else describe(event)


def _by_server(
    event: Any, topic: str, line: str, verb: str, what: str, look: LineStyle = LineStyle.PLAIN
) -> Texts:
    return Line(event.at_ns, topic, line, look, event.server), Sentence(f"S{event.server}", verb, what)


def _by_client(event: OperationCalled | OperationReturned, line: str, verb: str, what: str) -> Texts:
    text = safe(f"client {event.client} #{event.operation} {line}")
    return Line(event.at_ns, "CLNT", text, LineStyle.CLIENT), Sentence(f"client {event.client}", verb, what)


def _by_test(
    event: Event,
    line: str,
    verb: str,
    what: str,
    look: LineStyle = LineStyle.FAULT,
    *,
    topic: str = "TEST",
    who: str = "the test",
) -> Texts:
    return Line(event.at_ns, topic, safe(line), look), Sentence(who, verb, what)


# --- servers ---


def _file_synced(event: FileSynced) -> Texts:
    what = safe(path_text(event.file))
    return _by_server(event, "PERS", f"syncs {what}", "sync", what, LineStyle.QUIET)


def _power_lost(event: PowerLost) -> Texts:
    what = safe(loss_text(event))
    return _by_server(event, "PERS", f"finds {what}", "find", what)


def _persisted(event: Persisted) -> Texts:
    if event.operation:
        verb, what = safe(event.operation), safe(change_text(event))
        return _by_server(event, "PERS", f"{verb}s {what}", verb, what, LineStyle.QUIET)
    line, what = f"saves {event.state_bytes} B", f"a state of {event.state_bytes} bytes"
    if event.snapshot_bytes is not None:
        line += f", snapshot {event.snapshot_bytes} B"
        what += f" and a snapshot of {event.snapshot_bytes} bytes"
    return _by_server(event, "PERS", line, "save", what, LineStyle.QUIET)


def _save_failed(event: SaveFailed) -> Texts:
    what = "to save, because of a disk error"
    return _by_server(event, "PERS", "cannot save: its disk fails", "fail", what, LineStyle.BAD)


def _timeout_drawn(event: TimeoutDrawn) -> Texts:
    return _by_server(event, "TIMR", "draws a timeout", "draw", "a timeout", LineStyle.QUIET)


def _read_began(event: ReadBegan) -> Texts:
    return _by_server(event, "CLNT", f"read {event.read} begins", "get", "a read", LineStyle.QUIET)


def _read_ended(event: ReadEnded) -> Texts:
    if event.index is None:
        return _by_server(event, "CLNT", f"read {event.read} → refused", "refuse", "a read", LineStyle.QUIET)
    line = f"read {event.read} → index {event.index}"
    return _by_server(event, "CLNT", line, "allow", f"a read at index {event.index}")


def _transfer_asked(event: TransferAsked) -> Texts:
    what = f"a request to transfer its leadership to S{event.to}"
    return _by_server(event, "LEAD", f"transfer_leadership({event.to})", "get", what)


def _parts_declared(event: PartsDeclared) -> Texts:
    parts = ", ".join(need for need in NEEDS if not event.parts.lacks([need])) or "none"
    return _by_test(
        event, f"optional parts: {parts}", "find", f"the optional parts: {parts}", LineStyle.QUIET
    )


def _started(event: Started) -> Texts:
    command = format_value(event.command)
    if not event.accepted:
        line = f"start({command}) → does not lead"
        return _by_server(event, "CLNT", line, "refuse", f"the command {command}", LineStyle.QUIET)
    what = f"the command {command} at index {event.index} in term {event.term}"
    line = f"start({command}) → index {event.index}"
    return _in_term(event.term, _by_server(event, "CLNT", line, "accept", what))


def _state_read(event: StateRead) -> Texts:
    says = "leads" if event.leader else "does not lead"
    line, what = f"says it {says}, T{event.term}", f"that it {says} in term {event.term}"
    return _in_term(event.term, _by_server(event, "TEST", line, "say", what, LineStyle.QUIET))


def _change_asked(event: ChangeAsked) -> Texts:
    return _by_server(event, "CONF", f"is asked for {event.members}", "get", f"a request for {event.members}")


def _change_answered(event: ChangeAnswered) -> Texts:
    verb, what = "begin" if event.accepted else "refuse", f"the change to {event.members}"
    return _by_server(event, "CONF", f"{verb}s {what}", verb, what)


def _members_read(event: MembersRead) -> Texts:
    topic, look = ("CONF", LineStyle.PLAIN) if event.is_new else ("TEST", LineStyle.QUIET)
    return _by_server(event, topic, f"uses {event.members}", "use", str(event.members), look)


def _in_term(term: int | None, texts: Texts) -> Texts:
    texts[0].term = term
    return texts


def _applied(event: Applied) -> Texts:
    command = format_value(event.command)
    line = f"applies {event.index}: {command}"
    texts = _by_server(event, "CMIT", line, "apply", f"{command} at index {event.index}")
    texts[0].run.append((event.index, command))
    return texts


def _snapshot_applied(event: SnapshotApplied) -> Texts:
    line = f"installs snapshot up to {event.index}, term {event.term}, {event.bytes} B"
    return _by_server(
        event, "SNAP", line, "install", f"a snapshot of {event.bytes} bytes, up to index {event.index}"
    )


def _snapshot_taken(event: SnapshotTaken) -> Texts:
    line = f"makes snapshot up to {event.index}, {event.bytes} B"
    return _by_server(
        event, "SNAP", line, "make", f"a snapshot of {event.bytes} bytes, up to index {event.index}"
    )


def _restored(event: Restored) -> Texts:
    line = f"restored up to {event.index}"
    return _by_server(event, "SNAP", line, "restore", f"its snapshot up to index {event.index}")


def _logged(event: Logged) -> Texts:
    topic = safe(event.topic).upper()
    line = safe(f"{event.text} {pairs(event.fields)}".rstrip())
    said = f"{safe(event.topic)} {safe(event.text)} {format_value(event.fields)}".strip()
    look = LineStyle.BAD if topic in _BAD_TOPICS else LineStyle.PLAIN
    term = number(plain_fields(event.fields), "term")
    return _in_term(term, _by_server(event, topic, line, "log", f"'{said}'", look))


def _raised(event: Raised) -> Texts:
    line = safe(f"raises {event.kind}: {event.summary}")
    return _by_server(event, "ERRO", line, "raise", safe(event.kind), LineStyle.BAD)


def _lock_over_call(event: LockOverCall) -> Texts:
    held = f"thread {event.holder} holds {event.lock}, while it waits for {event.over}"
    line = safe(f"{held}; thread {event.waiter} has waited for this lock for {event.waited_ns / MS:.0f} ms")
    what = safe(f"the lock {event.lock} while it waits for {event.over}")
    return _by_server(event, "WARN", line, "hold", what, LineStyle.BAD)


def _ran_on(event: RanOn) -> Texts:
    line, what = f"thread {event.thread} still runs after kill()", f"after kill(), in thread {event.thread}"
    return _by_server(event, "WARN", safe(line), "run", safe(what), LineStyle.BAD)


# --- clients ---


def _operation_called(event: OperationCalled) -> Texts:
    event = replace(event, key=without_padding(event.key), value=without_padding(event.value))
    values = " → ".join(value for value in (event.expected, event.value) if value)
    wanted = " ".join(f"{event.kind} {event.key} {event.expected} {event.value}".split())
    if event.kind == "put" and event.expected:
        values = f"{event.value} at version {event.expected}"
        wanted = f"put {event.key} {values}"
    line = f"{event.kind} {event.key} {values}".rstrip()
    return _by_client(event, line, "ask", f"for {safe(wanted)}")


def _operation_returned(event: OperationReturned) -> Texts:
    answer = event.outcome + ("" if event.result is None else f" {format_value(event.result)}")
    return _by_client(event, answer, "get", f"its answer: {safe(answer)}")


# --- the test ---


def _changed(event: Event, server: int, change: str, verb: str, how: str = "") -> Texts:
    texts = _by_test(event, f"S{server} {change}", verb, f"S{server}{how}")
    texts[0].change, texts[0].changed = change, (server,)
    return texts


def _server_created(event: ServerCreated) -> Texts:
    if event.incarnation == 1:
        return _changed(event, event.server, "started", "start")
    saved = f"state {event.state_bytes} B"
    if event.snapshot_bytes:
        saved += f", snapshot {event.snapshot_bytes} B"
    how = f" with a state of {event.state_bytes} bytes"
    return _changed(event, event.server, f"restarted with {saved}", "restart", how)


def _server_crashed(event: ServerCrashed) -> Texts:
    return _changed(
        event, event.server, "crashed, and lost its disk" if event.is_wiped else "crashed", "crash"
    )


def _connected(event: Connected) -> Texts:
    return _changed(event, event.server, "connected", "connect")


def _disconnected(event: Disconnected) -> Texts:
    return _changed(event, event.server, "cut off", "cut off")


def _network_changed(event: NetworkChanged) -> Texts:
    weather = "unreliable" if event.unreliable else "reliable"
    line, what = f"the network is {weather}", f"the network {weather}"
    if event.long_reordering:
        line += ", replies may arrive in another order"
        what += ", with replies in another order"
    return _by_test(event, line, "make", what)


def _fault_began(event: FaultBegan) -> Texts:
    what = f"fault {event.fault} ({safe(event.text)})"
    return _by_test(event, f"fault {event.fault}: {event.text}", "begin", what)


def _fault_bit(event: FaultBit) -> Texts:
    line, what = f"fault {event.fault} takes effect: {event.text}", f"({safe(event.text)})"
    return _by_test(event, line, "take effect", what, who=f"fault {event.fault}")


def _fault_ended(event: FaultEnded) -> Texts:
    effects = "without effect" if event.bites == 0 else f"took effect {event.bites}×"
    what = f"fault {event.fault}, which took effect {event.bites} times"
    return _by_test(event, f"fault {event.fault} is over, {effects}", "end", what)


def _test_began(event: TestBegan) -> Texts:
    weather = f"{event.network} network" + ("" if event.service == "plain" else f", {event.service} service")
    test = f"{rename_tests(event.test)}  part {shown_part(event.part)}"
    line = f"{test}  seed {event.seed}  {event.servers} servers, {weather}"
    line += f"; drawn: {event.drawn}" if event.drawn else ""
    what = f"with seed {event.seed} and {event.servers} servers"
    return _by_test(event, line, "begin", what, LineStyle.TEST)


def _step_began(event: StepBegan) -> Texts:
    look = LineStyle.SUBSTEP if "." in event.step else LineStyle.STEP
    what = f"step {event.step} ({safe(event.text)})"
    return _by_test(event, f"step {event.step}  {event.text}", "reach", what, look)


def _warned(event: Warned) -> Texts:
    return _by_test(event, f"warning: {event.text}", "warn", f"that {safe(event.text)}", topic="WARN")


def _test_ended(event: TestEnded) -> Texts:
    verdict = event.verdict.replace("_", " ")
    line = f"{verdict.upper()}  {event.reason}".rstrip()
    if event.verdict == "passed":
        return _by_test(event, line, "pass", "", LineStyle.TEST)
    return _by_test(event, line, "end", f"as {verdict}: {safe(event.reason)}", LineStyle.FAILURE)


def _unknown(event: UnknownEvent) -> Texts:
    line = f"{event.kind} {pairs(event.fields)}".rstrip()
    texts = _by_test(event, line, "record", f"{safe(event.kind)} {format_value(event.fields)}", topic="INFO")
    server = event.fields.get("server")
    if type(server) is int and server >= 0:
        texts[0].server, texts[0].look = server, LineStyle.PLAIN
    return texts


_TEXTS: dict[type[Event], Callable[[Any], Texts]] = {
    Persisted: _persisted,
    FileSynced: _file_synced,
    PowerLost: _power_lost,
    SaveFailed: _save_failed,
    TimeoutDrawn: _timeout_drawn,
    ReadBegan: _read_began,
    ReadEnded: _read_ended,
    TransferAsked: _transfer_asked,
    PartsDeclared: _parts_declared,
    Started: _started,
    StateRead: _state_read,
    ChangeAsked: _change_asked,
    ChangeAnswered: _change_answered,
    MembersRead: _members_read,
    Applied: _applied,
    SnapshotApplied: _snapshot_applied,
    SnapshotTaken: _snapshot_taken,
    Restored: _restored,
    Logged: _logged,
    Raised: _raised,
    LockOverCall: _lock_over_call,
    RanOn: _ran_on,
    OperationCalled: _operation_called,
    OperationReturned: _operation_returned,
    ServerCreated: _server_created,
    ServerCrashed: _server_crashed,
    Connected: _connected,
    Disconnected: _disconnected,
    NetworkChanged: _network_changed,
    FaultBegan: _fault_began,
    FaultBit: _fault_bit,
    FaultEnded: _fault_ended,
    TestBegan: _test_began,
    StepBegan: _step_began,
    Warned: _warned,
    TestEnded: _test_ended,
    UnknownEvent: _unknown,
}
