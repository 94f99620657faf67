"""A follower that refuses what follows its snapshot, as it has kept its own entry where the snapshot ends."""

from collections.abc import Sequence

from raftkit.model import seconds
from raftkit.paper_rules import AFTER_A_SNAPSHOT
from raftkit.report.explain._cause import Cause, Proof
from raftkit.report.explain.causes._append_calls import AppendCall, delivered_to, own_term
from raftkit.trace import Event, SnapshotApplied
from raftkit.trace.messages import message_name, number

KEEP_AFTER = "keep the rest of the log only if it has an entry with the snapshot's last index and term"


def refused_after_snapshot(
    events: Sequence[Event], refused: Sequence[AppendCall], taken: SnapshotApplied
) -> Cause:
    """Return what a follower had at the index where its snapshot ends, if that was of another term.

    Args:
        events: The run.
        refused: What it has refused since.
        taken: The snapshot, whose end one of these messages has in front of its entries.
    """
    server, index = taken.server, taken.index
    call = next(call for call in refused if call.prev == index)
    before = [event for event in events if event.at_ns < taken.at_ns]
    own, sent = (
        own_term(before, delivered_to(before, server), server, index),
        number(call.request.args, "prev_term"),
    )
    if own is None or sent is None or own == sent:
        since = seconds(refused[0].replied_ns or 0)
        return Cause(
            f"S{server} has refused {len(refused):,} {message_name(call.request.method)} from S{call.source} since "
            f"t={since}. It refuses even prev_log_index {index}, the last index of its snapshot",
            KEEP_AFTER,
        )
    return Cause(
        f"S{server} at t={seconds(taken.at_ns)}: it installed a snapshot up to index {index} of term {sent}, but seems "
        f"to keep its own entry of term {own} at that index",
        KEEP_AFTER,
        AFTER_A_SNAPSHOT,
        (
            Proof(
                taken,
                f"S{server} installed a snapshot up to index {index}, where it had an entry of term {own}",
            ),
            Proof(
                call.request,
                f"S{call.source} → S{server}  AppendEntries with prev_log_index {index} and prev_log_term {sent}; "
                f"S{server} refuses it",
            ),
        ),
    )
