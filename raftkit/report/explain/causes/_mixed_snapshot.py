"""A snapshot whose index does not belong to its bytes: where the two were put together."""

from collections.abc import Sequence

from raftkit.model import seconds
from raftkit.paper_rules import SNAPSHOT
from raftkit.report.explain._cause import UNKNOWN, Cause, Proof
from raftkit.trace import Event, Persisted, RpcSent, SaveFailed, SnapshotApplied, SnapshotTaken
from raftkit.trace.messages import MessageKind, kind_of, message_name, number

TOGETHER = "read a snapshot and its last included index together, under one lock"
LET_IT_RAISE = "do not catch this OSError: if the save fails, the log must stay as it is"


def mixed_by_sender(events: Sequence[Event], last: SnapshotApplied) -> Cause:
    """Return who sent a snapshot's bytes with the index of another one; UNKNOWN where the receiver may have done it."""
    sent = {
        number(event.args, "included_index"): event
        for event in events
        if type(event) is RpcSent
        and event.target == last.server
        and kind_of(event.method) is MessageKind.INSTALL_SNAPSHOT
    }
    request = sent.get(last.index)
    made = [event for event in events if type(event) is SnapshotTaken and event.bytes == last.bytes]
    if request is None or request.bytes < last.bytes or not made or made[0].index == last.index:
        return UNKNOWN
    index = made[0].index  # what is in the bytes: their number tells a snapshot from others
    newer = next((event for event in made if event.server == request.source), None)
    if newer is None or index in sent or any(event.server == last.server for event in made):
        return UNKNOWN
    sender, receiver = f"S{request.source}", f"S{last.server}"
    if index < last.index and (failed := _failed_save(events, request.source, last.index)):
        return Cause(
            f"{sender} at t={seconds(failed.at_ns)}: it could not save its snapshot up to index {last.index} "
            f"(OSError), but continued as if the save had worked. {receiver} got the bytes of an older snapshot",
            LET_IT_RAISE,
            SNAPSHOT,
            (
                Proof(
                    failed,
                    f"{sender} tried to save its snapshot up to index {last.index}, but got an OSError",
                ),
                Proof(
                    request,
                    f"{sender} → {receiver}  {message_name(request.method)} with index {last.index}, but with the "
                    f"bytes of the snapshot up to index {index}",
                ),
            ),
        )
    return Cause(
        f"{sender} at t={seconds(request.at_ns)}: it sent {receiver} a snapshot with last index {last.index}, but the "
        f"bytes belong to the snapshot up to index {index}",
        TOGETHER,
        SNAPSHOT,
        (
            Proof(newer, f"{sender}'s service made a snapshot up to index {index}"),
            Proof(
                request,
                f"{sender} → {receiver}  {message_name(request.method)} with index {last.index}, but with the bytes "
                f"of the snapshot up to index {index}",
            ),
        ),
    )


def _failed_save(events: Sequence[Event], server: int, index: int) -> SaveFailed | None:
    """The first save after a server's service made a snapshot, if that failed."""
    is_made = False
    for event in events:
        match event:
            case SnapshotTaken() if event.server == server:
                is_made = event.index == index
            case SaveFailed() if event.server == server and is_made:
                return event
            case Persisted() if event.server == server:
                is_made = False
    return None
