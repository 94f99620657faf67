"""Why a server restarts without the newest snapshot that it had: it never saved it, or saved an older one over it."""

from collections.abc import Sequence
from itertools import pairwise

from raftkit.model import seconds
from raftkit.paper_rules import SNAPSHOT
from raftkit.report.explain._cause import UNKNOWN, Cause, Proof
from raftkit.trace import (
    Event,
    Persisted,
    Restored,
    RpcReplied,
    RpcSent,
    ServerCreated,
    SnapshotApplied,
    SnapshotTaken,
)
from raftkit.trace.messages import MessageKind, kind_of, message_name, number

SAVE_IT = "when you install a snapshot, save it with the log before you reply"
KEEP_THE_NEWER = "ignore snapshot(index, ...) if the server already has a newer snapshot"


def cause_of_lost_snapshot(events: Sequence[Event], restart: ServerCreated) -> Cause:
    """Return what became of a snapshot that a server had got from its leader, and did not have after a restart."""
    server = restart.server
    restored = [event for event in events if type(event) is Restored and event.server == server]
    kept = max((event.index for event in restored if event.incarnation == restart.incarnation), default=0)
    before = events[: next(number for number, event in enumerate(events) if event is restart)]
    own = [event for event in before if type(event) is SnapshotTaken and event.server == server]
    installed = [event for event in before if type(event) is SnapshotApplied and event.server == server]
    newest = max(installed, key=lambda event: event.index, default=None)
    if newest is None or newest.index <= max([kept, *(event.index for event in own)]):
        return UNKNOWN
    saves = [event for event in before if type(event) is Persisted and event.server == server]
    if newest.bytes in {save.snapshot_bytes for save in saves}:  # its size tells a snapshot from others
        return _replaced(saves, newest, {event.bytes: event.index for event in own})
    return _never_saved(before, newest)


def _never_saved(before: Sequence[Event], newest: SnapshotApplied) -> Cause:
    """The answer by which its leader took the snapshot for installed."""
    server, index = newest.server, newest.index
    requests = {
        event.call: event
        for event in before
        if type(event) is RpcSent
        and event.target == server
        and kind_of(event.method) is MessageKind.INSTALL_SNAPSHOT
        and number(event.args, "included_index") == index
    }
    reply = next((event for event in before if type(event) is RpcReplied and event.call in requests), None)
    if reply is None:
        return UNKNOWN
    name = message_name(reply.method)
    return Cause(
        f"S{server} at t={seconds(reply.at_ns)}: it answered {name} up to index {index}, but never saved this "
        f"snapshot. It lost the snapshot at a restart",
        SAVE_IT,
        SNAPSHOT,
        (
            Proof(requests[reply.call], f"S{reply.source} → S{server}  {name} up to index {index}"),
            Proof(reply, f"S{server} → S{reply.source}  answered, but did not save the snapshot"),
        ),
    )


def _replaced(saves: Sequence[Persisted], newest: SnapshotApplied, own: dict[int, int]) -> Cause:
    """The save that put an older snapshot of the service in its place; ``own`` has the indexes of those by size."""
    with_snapshot = [save for save in saves if save.snapshot_bytes]
    for newer, save in pairwise(with_snapshot):
        index = own.get(save.snapshot_bytes or 0)
        if newer.snapshot_bytes == newest.bytes and index is not None and index < newest.index:
            who = f"S{save.server}"
            return Cause(
                f"{who} at t={seconds(save.at_ns)}: it replaced the saved snapshot from its leader (up to index "
                f"{newest.index}) with an older one from its own service (up to index {index})",
                KEEP_THE_NEWER,
                SNAPSHOT,
                (
                    Proof(newer, f"{who} saved the snapshot up to index {newest.index} from its leader"),
                    Proof(save, f"{who} replaced it with its own service's snapshot up to index {index}"),
                ),
            )
    return UNKNOWN
