"""A server whose save failed, and that went on as if it had not."""

from collections.abc import Sequence
from itertools import pairwise

from raftkit.model import seconds
from raftkit.paper_rules import SNAPSHOT
from raftkit.report.explain._cause import UNKNOWN, Cause, Proof
from raftkit.report.explain.causes._voters_log import events_before
from raftkit.trace import (
    Event,
    Persisted,
    RpcDelivered,
    RpcReplied,
    SaveFailed,
    ServerCreated,
    SnapshotApplied,
    SnapshotTaken,
)
from raftkit.trace.causality import server_of
from raftkit.trace.messages import message_name

LET_IT_RAISE = "do not catch this OSError: a handler must not reply before it has saved"
KEEP_THE_LOG = "if the save of a snapshot fails, keep the whole log, or let the OSError end the server"


def answered_after_failed_save(events: Sequence[Event], reply: RpcReplied) -> Cause:
    """Return the save that failed between a request and its reply, unless a later one went well."""
    server, failed = reply.target, None
    for event in events:
        match event:
            case RpcDelivered() if event.call == reply.call:
                failed = None
            case SaveFailed() if event.server == server:
                failed = event
            case Persisted() if event.server == server:
                failed = None
        if event is reply:
            break
    if failed is None:
        return UNKNOWN
    name = message_name(reply.method)
    return Cause(
        f"S{server} at t={seconds(failed.at_ns)}: its save failed with an OSError, but it still answered {name} from "
        f"S{reply.source} as if it had saved",
        LET_IT_RAISE,
        proofs=(
            Proof(failed, f"S{server} tried to save, but got an OSError"),
            Proof(reply, f"S{server} → S{reply.source}  answered {name}, though it had saved nothing"),
        ),
    )


def cut_after_failed_save(events: Sequence[Event], restart: ServerCreated, index: int) -> Cause:
    """Return the failed save of the snapshot that a restarted server lacks; ``index`` is the first that it applied."""
    server = restart.server
    before = [event for event in events_before(events, restart) if server_of(event) == server]
    sizes = {
        event.bytes
        for event in before
        if isinstance(event, SnapshotTaken | SnapshotApplied) and event.index == index - 1
    }
    saves = [event for event in before if isinstance(event, Persisted | SaveFailed)]
    if not sizes or any(type(save) is Persisted and save.snapshot_bytes in sizes for save in saves):
        return UNKNOWN  # its size tells a snapshot from others
    pairs = [pair for pair in pairwise(saves) if type(pair[0]) is SaveFailed and type(pair[1]) is Persisted]
    if not pairs:
        return UNKNOWN
    failed, saved = pairs[-1]
    return Cause(
        f"S{server} at t={seconds(failed.at_ns)}: a save failed with an OSError, and its snapshot up to index "
        f"{index - 1} was never saved. It cut its log all the same, so these entries were gone after its restart",
        KEEP_THE_LOG,
        SNAPSHOT,
        (
            Proof(failed, f"S{server} tried to save, but got an OSError"),
            Proof(saved, f"S{server} saved its state, but not the new snapshot"),
        ),
    )
