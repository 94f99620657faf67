"""A follower that refuses entries, and removes some from its own log with that."""

from collections.abc import Mapping, Sequence

from raftkit.model import seconds
from raftkit.paper_rules import CONFLICT
from raftkit.report.explain._cause import UNKNOWN, Cause, Proof
from raftkit.report.explain._messages import is_append, succeeded, term_of
from raftkit.trace import Event, Persisted, RpcDelivered, RpcReplied, RpcSent, ServerCreated
from raftkit.trace.messages import entry_range, message_name

AN_ENTRY_BYTES = 8
"""A saved state that has shrunk by less may have lost no entry, but a vote."""

KEEP = "when you refuse, remove nothing: cut the log only at a conflicting entry"


def cut_by_refusal(events: Sequence[Event], server: int, index: int) -> Cause:
    """Return the refusal since the acknowledgement of an entry with which a server saved a shorter log."""
    requests: dict[int, RpcSent] = {}
    arrived = set[int]()
    held: RpcReplied | None = None
    state_bytes = 0
    shorter: Persisted | None = None  # the last save, if it was of a shorter log
    found = UNKNOWN
    for event in events:
        match event:
            case RpcSent() if event.target == server and is_append(event.method):
                requests[event.call] = event
            case ServerCreated() if event.server == server:
                state_bytes, found = event.state_bytes, UNKNOWN
            case RpcDelivered() if event.target == server and event.call in requests:
                arrived.add(event.call)
            case Persisted() if event.server == server:
                has_shrunk = (
                    event.snapshot_bytes is None and event.state_bytes <= state_bytes - AN_ENTRY_BYTES
                )
                shorter, state_bytes = event if has_shrunk else None, event.state_bytes
            case RpcReplied() if event.target == server and event.call in arrived:
                carried = entry_range(requests[event.call])
                if succeeded(event):
                    if carried is not None and carried[0] <= index <= carried[1]:
                        held, found = event, UNKNOWN
                elif held is not None and shorter is not None and _is_same_leader(requests, held, event):
                    found = _cause(event, shorter, held, index)
                shorter = None
    return found


def _is_same_leader(requests: Mapping[int, RpcSent], held: RpcReplied, refusal: RpcReplied) -> bool:
    """Whether both answer one leader in one term: another one may have other entries."""
    first, second = requests[held.call], requests[refusal.call]
    return (first.source, term_of(first.args)) == (second.source, term_of(second.args))


def _cause(refusal: RpcReplied, save: Persisted, held: RpcReplied, index: int) -> Cause:
    server, name = f"S{refusal.target}", message_name(refusal.method)
    return Cause(
        f"{server} at t={seconds(refusal.at_ns)}: it refused an {name} from S{refusal.source}, and removed index "
        f"{index}. It had acknowledged that entry at t={seconds(held.at_ns)}",
        KEEP,
        CONFLICT,
        (
            Proof(held, f"{server} → S{held.source}  acknowledged index {index}"),
            Proof(save, f"{server} saved a shorter log"),
            Proof(refusal, f"{server} → S{refusal.source}  refused an {name}"),
        ),
    )
