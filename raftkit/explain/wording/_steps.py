"""What each kind of event says that is no part of a call: as a sentence, and in brief. A new kind needs a row here."""

from collections.abc import Callable
from typing import Any, NamedTuple

from raftkit.course.names import rename_tests, shown_part
from raftkit.explain.value_text import change_text, format_value, loss_text, pairs, path_text
from raftkit.explain.wording._sentence import Sentence, safe
from raftkit.linearizability import without_padding
from raftkit.model import MS, NEEDS
from raftkit.model.injected_pauses import PlaceKind
from raftkit.model.log_topics import PRINTED
from raftkit.support.text import short_repr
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
from raftkit.trace.log_lines import line_text


class Wording(NamedTuple):
    """An event in both lengths."""

    sentence: Sentence
    brief: str


def word_step(event: Event) -> Wording:
    """Return the words for an event that is no part of a call."""
    return _WORDINGS[type(event)](event)


def _by(who: str, verb: str, what: str, brief: str) -> Wording:
    return Wording(Sentence(who, safe(verb), safe(what)), safe(brief))


def _by_server(event: Any, verb: str, what: str, brief: str) -> Wording:
    return _by(f"S{event.server}", verb, what, brief)


def _by_service(event: SnapshotTaken | Restored, verb: str, what: str, brief: str) -> Wording:
    return _by(f"S{event.server}'s service", verb, what, brief)


def _by_test(verb: str, what: str, brief: str) -> Wording:
    return _by("the test", verb, what, brief)


# --- a server's disk ---


def _persisted(event: Persisted) -> Wording:
    if event.operation:
        change = change_text(event)
        return _by_server(event, event.operation, change, f"{event.operation}s {change}")
    what, brief = f"its state, {event.state_bytes} bytes", f"saves {event.state_bytes} B"
    if event.snapshot_bytes:
        what += f", and a snapshot of {event.snapshot_bytes} bytes"
    if event.snapshot_bytes is not None:
        brief += f", snapshot {event.snapshot_bytes} B"
    return _by_server(event, "save", what, brief)


def _file_synced(event: FileSynced) -> Wording:
    return _by_server(event, "sync", path_text(event.file), f"syncs {path_text(event.file)}")


def _power_lost(event: PowerLost) -> Wording:
    return _by_server(event, "find", loss_text(event), f"finds {loss_text(event)}")


def _save_failed(event: SaveFailed) -> Wording:
    return _by_server(event, "fail", "to save, because of a disk error", "cannot save: its disk fails")


# --- what a server is asked, and answers ---


def _started(event: Started) -> Wording:
    command, call = short_repr(event.command), f"start({format_value(event.command)})"
    if not event.accepted:
        return _by_server(
            event, "refuse", f"{command}, since it is not the leader", f"{call} → not the leader"
        )
    what = f"{command} at index {event.index}, term {event.term}"
    return _by_server(event, "accept", what, f"{call} → index {event.index}")


def _state_read(event: StateRead) -> Wording:
    what = (
        f"that it is the leader of term {event.term}"
        if event.leader
        else f"that it is in term {event.term}, and is not the leader"
    )
    return _by_server(
        event, "say", what, f"says it {'leads' if event.leader else 'does not lead'}, T{event.term}"
    )


def _read_began(event: ReadBegan) -> Wording:
    return _by_server(event, "be asked", "for a read", f"read {event.read} begins")


def _read_ended(event: ReadEnded) -> Wording:
    if event.index is None:
        return _by_server(event, "refuse", "a read", f"read {event.read} → refused")
    return _by_server(
        event, "allow", f"a read at index {event.index}", f"read {event.read} → index {event.index}"
    )


def _transfer_asked(event: TransferAsked) -> Wording:
    what = f"to transfer its leadership to S{event.to}"
    return _by_server(event, "be asked", what, f"transfer_leadership({event.to})")


def _change_asked(event: ChangeAsked) -> Wording:
    return _by_server(event, "be asked", f"for {event.members}", f"is asked for {event.members}")


def _change_answered(event: ChangeAnswered) -> Wording:
    verb, what = "begin" if event.accepted else "refuse", f"the change to {event.members}"
    return _by_server(event, verb, what, f"{verb}s {what}")


def _members_read(event: MembersRead) -> Wording:
    return _by_server(event, "say", f"that it uses {event.members}", f"uses {event.members}")


# --- a server and its service ---


def _applied(event: Applied) -> Wording:
    what = f"{short_repr(event.command)} at index {event.index}"
    return _by_server(event, "apply", what, f"applies {event.index}: {format_value(event.command)}")


def _applied_after_kill(event: AppliedAfterKill) -> Wording:
    what = f"a snapshot up to index {event.index}" if event.is_snapshot else f"index {event.index}"
    return _by(f"S{event.server}'s killed Raft", "apply", what, f"its killed Raft applies {what}")


def _snapshot_applied(event: SnapshotApplied) -> Wording:
    term, size = ("?" if each is None else each for each in (event.term, event.bytes))
    what = f"its service a snapshot up to index {event.index}, {size} bytes"
    brief = f"installs snapshot up to {event.index}, term {term}, {size} B"
    return _by_server(event, "give", what, brief)


def _snapshot_taken(event: SnapshotTaken) -> Wording:
    what = f"a snapshot up to index {event.index}, {event.bytes} bytes"
    return _by_service(event, "make", what, f"takes snapshot up to {event.index}, {event.bytes} B")


def _restored(event: Restored) -> Wording:
    what = f"from the saved snapshot, which ends at index {event.index}"
    return _by_service(event, "start", what, f"restored up to {event.index}")


# --- a server's code ---


def _timeout_drawn(event: TimeoutDrawn) -> Wording:
    return _by_server(event, "pick", "a random timeout", "picks a timeout")


def _logged(event: Logged) -> Wording:
    text = line_text(event).rstrip()
    if event.topic == PRINTED:
        return _by_server(event, "print", text, text)
    return _by_server(event, "log", f"{event.topic}: {text}", text)


def _raised(event: Raised) -> Wording:
    return _by_server(event, "raise", event.kind, f"raises {event.kind}: {event.summary}")


def _lock_over_call(event: LockOverCall) -> Wording:
    held = f"thread {event.holder} holds {event.lock}, while it waits for {event.over}"
    brief = f"{held}; thread {event.waiter} has waited for this lock for {event.waited_ns / MS:.0f} ms"
    return _by_server(event, "hold", f"a lock while waiting for {event.over}", brief)


_OPERATIONS: dict[str, str] = {
    PlaceKind.LOCK: "before taking a lock",
    PlaceKind.UNLOCK: "after releasing a lock",
    PlaceKind.WAIT: "before a wait",
    PlaceKind.WAKE: "at the end of a wait",
    PlaceKind.SIGNAL: "before waking other threads",
    PlaceKind.CLEAR: "before clearing an Event",
    PlaceKind.SEND: "before a send on a channel",
    PlaceKind.RECEIVE: "before a receive from a channel",
    PlaceKind.SELECT: "before a select",
    PlaceKind.CLOSE: "before closing a channel",
    PlaceKind.QUEUE: "before using a queue",
    PlaceKind.START: "at the start of a new thread",
    PlaceKind.AWAIT: "in an await",
    PlaceKind.CALL: "at the beginning of Start",
    PlaceKind.REQUEST: "before an RPC's arguments were serialized",
}


def held_text(event: Held) -> str:
    """Say for how long a thread was held, and where: ``for 61 ms after releasing a lock``."""
    return f"for {(event.until_ns - event.at_ns) / MS:.3g} ms {_OPERATIONS.get(event.operation, 'at a pause point')}"


def _held(event: Held) -> Wording:
    what = f"{held_text(event)}, at pause point {event.place}"
    return _by_server(event, "pause", f"one thread {what}", f"a thread is paused {what}")


def _ran_on(event: RanOn) -> Wording:
    what = f"after kill(), in thread {event.thread}"
    return _by_server(event, "run", what, f"thread {event.thread} still runs after kill()")


# --- a server's life ---


def _server_created(event: ServerCreated) -> Wording:
    if event.incarnation == 1:
        return _by_server(event, "start", "", "started")
    what, brief = (
        f"with {event.state_bytes} bytes of saved state",
        f"restarted with state {event.state_bytes} B",
    )
    if event.snapshot_bytes:
        what += f" and a snapshot of {event.snapshot_bytes} bytes"
        brief += f", snapshot {event.snapshot_bytes} B"
    return _by_server(event, "restart", what, brief)


def _server_crashed(event: ServerCrashed) -> Wording:
    if event.is_wiped:
        return _by_server(event, "crash", ", losing its disk", "crashed, and lost its disk")
    return _by_server(event, "crash", "", "crashed")


def _connected(event: Connected) -> Wording:
    return _by_server(event, "be connected", "", "connected")


def _disconnected(event: Disconnected) -> Wording:
    return _by_server(event, "be cut off", "", "cut off")


# --- clients ---


def _operation_called(event: OperationCalled) -> Wording:
    key, value = without_padding(event.key), without_padding(event.value)
    values = " → ".join(filter(None, (event.expected, value)))
    if event.kind == "put" and event.expected:
        values = f"{value} at version {event.expected}"
    wanted = f"{event.kind} {key} {values}".rstrip()
    return _by(
        f"client {event.client}", "ask", f"for {wanted} (#{event.operation})", f"#{event.operation} {wanted}"
    )


def _operation_returned(event: OperationReturned) -> Wording:
    answer = event.outcome + ("" if event.result is None else f" {format_value(event.result)}")
    return _by(
        f"client {event.client}",
        "get",
        f"its answer to #{event.operation}: {answer}",
        f"#{event.operation} {answer}",
    )


# --- the test ---


def _test_began(event: TestBegan) -> Wording:
    weather = f"{event.network} network" + ("" if event.service == "plain" else f", {event.service} service")
    test = f"{rename_tests(event.test)}  part {shown_part(event.part)}"
    brief = f"{test}  seed {event.seed}  {event.servers} servers, {weather}"
    brief += f"; chosen by the seed: {event.drawn}" if event.drawn else ""
    return _by(
        safe(rename_tests(event.test)), "begin", f"with seed {event.seed} and {event.servers} servers", brief
    )


def _parts_declared(event: PartsDeclared) -> Wording:
    parts = ", ".join(need for need in NEEDS if not event.parts.lacks([need])) or "none"
    return _by_test("find", f"the optional parts: {parts}", f"optional parts: {parts}")


def _step_began(event: StepBegan) -> Wording:
    return _by_test("reach", f"step {event.step} ({event.text})", f"step {event.step}  {event.text}")


def _network_changed(event: NetworkChanged) -> Wording:
    weather = "unreliable" if event.unreliable else "reliable"
    what, brief = f"the network {weather}", f"the network is {weather}"
    if event.long_reordering:
        what += ", with reordered replies"
        brief += ", replies may arrive out of order"
    return _by_test("make", what, brief)


def _fault_began(event: FaultBegan) -> Wording:
    return _by_test("begin", f"fault {event.fault} ({event.text})", f"fault {event.fault}: {event.text}")


def _fault_bit(event: FaultBit) -> Wording:
    fault = f"fault {event.fault}"
    return _by(fault, "take effect", f"({event.text})", f"{fault} takes effect: {event.text}")


def _fault_ended(event: FaultEnded) -> Wording:
    effects = "without effect" if event.bites == 0 else f"took effect {event.bites}×"
    what = f"fault {event.fault}, which took effect {event.bites} times"
    return _by_test("end", what, f"fault {event.fault} is over, {effects}")


def _warned(event: Warned) -> Wording:
    return _by_test("warn", f"that {event.text}", f"warning: {event.text}")


def _test_ended(event: TestEnded) -> Wording:
    verdict = event.verdict.replace("_", " ")
    brief = f"{verdict.upper()}  {event.reason}".rstrip()
    if event.verdict == "passed":
        return _by_test("pass", "", brief)
    return _by_test("end", f"as {verdict}: {event.reason}", brief)


def _unknown(event: UnknownEvent) -> Wording:
    what = f"{event.kind} {format_value(event.fields)}"
    return _by_test("record", what, f"{event.kind} {pairs(event.fields)}".rstrip())


_WORDINGS: dict[type[Event], Callable[[Any], Wording]] = {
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
    AppliedAfterKill: _applied_after_kill,
    Restored: _restored,
    Logged: _logged,
    Raised: _raised,
    LockOverCall: _lock_over_call,
    RanOn: _ran_on,
    Held: _held,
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
