"""Events in a few words. Each text is made from the event itself."""

from raftkit.explain.cause import at
from raftkit.explain.file_text import change_done, loss_text
from raftkit.explain.history import RunHistory
from raftkit.support.text import listed, short_repr
from raftkit.trace import (
    Applied,
    ChangeAsked,
    Event,
    LockOverCall,
    Logged,
    MembersRead,
    Persisted,
    PowerLost,
    Raised,
    ReadBegan,
    ReadEnded,
    Restored,
    RpcAnswered,
    RpcDelivered,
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
    TransferAsked,
)
from raftkit.trace.calls import Call, Handling
from raftkit.trace.causality import server_of
from raftkit.trace.messages import field, message_name, number, places_to_retry


def event_text(history: RunHistory, event: Event) -> str:
    """Say what an event is; empty for one that belongs to no server."""
    call, handling = history.call_of(event), history.handling_of(event)
    if call is None:
        return f"S{server_of(event)}{text}" if (text := _step_text(event)) else ""
    there, back = f"S{call.source} → S{call.target}  ", f"S{call.target} → S{call.source}  "
    copy = f"; {duplicate_text(handling)}" if handling and handling.is_copy else ""
    match event:
        case RpcSent():
            return there + request_text(call)
        case RpcDelivered():
            return f"{there}{request_text(call)}; it arrives{copy}"
        case RpcReplied() if handling:
            return f"{back}answered {name_of(call)}{reply_text(handling)}{copy}"
        case RpcAnswered():
            return f"{back}the answer to {name_of(call)} arrives{reply_text(call.original) if call.original else ''}"
        case RpcFailed():
            return f"S{call.source}: {name_of(call)} to S{call.target} failed ({event.why}), so call() returns None"
    return ""


def _step_text(event: Event) -> str:
    match event:
        case Started() if event.accepted:
            return f" accepted {short_repr(event.command)} at index {event.index}, term {event.term}"
        case Started():
            return f" refused {short_repr(event.command)}, since it is not the leader"
        case StateRead():
            return f" said that it {'leads' if event.leader else 'is in'} term {event.term}"
        case ReadBegan():
            return " was asked for a read"
        case ReadEnded():
            return " refused a read" if event.index is None else f" allowed a read at index {event.index}"
        case TransferAsked():
            return f" was asked to transfer its leadership to S{event.to}"
        case ChangeAsked():
            return f" was asked for {event.members}"
        case MembersRead():
            return f" said that it uses {event.members}"
        case Applied():
            return f" applied {short_repr(event.command)} at index {event.index}"
        case SnapshotApplied():
            return f" gave its service a snapshot up to index {event.index}, {event.bytes} bytes"
        case SnapshotTaken():
            return f"'s service made a snapshot up to index {event.index}, {event.bytes} bytes"
        case Restored():
            return f"'s service started from the saved snapshot, which ends at index {event.index}"
        case Persisted() if event.operation:
            return f" {change_done(event)}"
        case PowerLost():
            return f" found {loss_text(event)}"
        case Persisted():
            snapshot = f", and a snapshot of {event.snapshot_bytes} bytes" if event.snapshot_bytes else ""
            return f" saved its state, {event.state_bytes} bytes{snapshot}"
        case SaveFailed():
            return " tried to save, but got an OSError"
        case ServerCrashed():
            return " crashed"
        case ServerCreated() if event.incarnation > 1:
            snapshot = f" and a snapshot of {event.snapshot_bytes} bytes" if event.snapshot_bytes else ""
            return f" restarted with {event.state_bytes} bytes of saved state{snapshot}"
        case ServerCreated():
            return " started"
        case Logged():
            return (
                f" printed {event.text}" if event.topic == "PRNT" else f" logged {event.topic}: {event.text}"
            )
        case Raised():
            return f" raised {event.kind}"
        case LockOverCall():
            return f" held a lock while it waited for {event.over}"
    return ""


def duplicate_text(handling: Handling) -> str:
    """Say of a duplicate when its original arrived, or else when that was sent."""
    original = handling.call.original
    if original is None or original.delivery.at_ns > handling.delivery.at_ns:
        return f"a duplicate of the request that was sent at {at(handling.call.request)}"
    return f"a duplicate of the request that arrived at {at(original.delivery)}"


def name_of(call: Call) -> str:
    """``AppendEntries``."""
    return message_name(call.request.method)


def request_text(call: Call) -> str:
    """``AppendEntries, term 2: entry 4 after index 3 of term 1, leader_commit 2``."""
    name = name_of(call) + ("" if call.term is None else f", term {call.term}")
    if call.is_vote_request:
        return name + own_log(call)
    if call.is_snapshot and call.last_index is not None:
        return f"{name}: a snapshot up to index {call.last_index} of term {call.snapshot_term}"
    if call.prev_index is None or call.last_index is None:
        return name
    term, commit = call.prev_term, call.leader_commit
    if call.is_heartbeat:
        return f"{name}: no entries, prev_log_index {call.prev_index}, prev_log_term {term}, leader_commit {commit}"
    what = (
        f"entry {call.last_index}"
        if call.last_index == call.prev_index + 1
        else f"entries {call.prev_index + 1} to {call.last_index}"
    )
    return f"{name}: {what} after index {call.prev_index} of term {term}, leader_commit {commit}"


def reply_text(handling: Handling) -> str:
    """``: term 6, refused``; empty if the reply cannot be read."""
    term = "" if handling.reply_term is None else f"term {handling.reply_term}"
    said = ", ".join(filter(None, (term, outcome_text(handling))))
    return f": {said}" if said else ""


def outcome_text(handling: Handling) -> str:
    """``granted``, ``accepted``, or ``refused with conflict_index=3``."""
    if handling.is_accepted is None or handling.reply is None:
        return ""
    if handling.is_accepted:
        return "granted" if handling.call.is_vote_request else "accepted"
    hints = places_to_retry(handling.reply.reply) if handling.call.is_append else {}
    return "refused" + (
        f" with {listed(f'{name}={index}' for name, index in hints.items())}" if hints else ""
    )


def entry_text(call: Call, index: int) -> str:
    """``index 1 (command 11, term 1)``; only the index if the trace has left the entry out."""
    entry = call.raw_entries().get(index)
    if (command := field(entry, "command")) is None:
        return f"index {index}"
    return f"index {index} (command {short_repr(command)}, term {number(entry, 'term')})"


def own_log(call: Call) -> str:
    """What a candidate says of its log."""
    if call.candidate_log_end is None:
        return ""
    term, index = call.candidate_log_end
    return f", last entry: index {index} of term {term}" if index else ", empty log"


def log_text(end: tuple[int, int]) -> str:
    """A log by the term and the index of its last entry."""
    return f"a log that ends at index {end[1]} of term {end[0]}" if end[1] else "an empty log"
