"""The answer to a snapshot acknowledges the snapshot, and not the entries that follow it."""

from collections.abc import Sequence

from raftkit.model import seconds
from raftkit.paper_rules import AFTER_A_SNAPSHOT
from raftkit.report.explain._cause import UNKNOWN, Cause, Proof
from raftkit.report.explain._messages import term_of
from raftkit.report.explain.causes._append_calls import MANY, AppendCall
from raftkit.trace import Event, RpcAnswered, RpcSent
from raftkit.trace.messages import MessageKind, kind_of, message_name, number

ONLY_THE_SNAPSHOT = (
    "after the answer to a snapshot, set match_index to last_included_index, and next_index to "
    "match_index + 1"
)


def skipped_after_snapshot(
    events: Sequence[Event], calls: Sequence[AppendCall], refused: Sequence[AppendCall]
) -> Cause:
    """Return after which snapshot a leader goes on too far, and stays there whatever the follower refuses.

    Args:
        events: The run.
        calls: All AppendEntries.
        refused: What one follower has refused of one leader in one term.
    """
    leader, follower, term = refused[0].source, refused[0].target, refused[0].term
    snapshots = {
        event.call: event
        for event in events
        if type(event) is RpcSent
        and (event.source, event.target) == (leader, follower)
        and kind_of(event.method) is MessageKind.INSTALL_SNAPSHOT
        and term_of(event.args) == term
    }
    answers = [event for event in events if type(event) is RpcAnswered and event.call in snapshots]
    if not answers:
        return UNKNOWN
    answer, snapshot = answers[-1], snapshots[answers[-1].call]
    index = number(snapshot.args, "included_index")
    since = [
        call
        for call in calls
        if (call.source, call.target, call.term) == (leader, follower, term)
        and call.request.at_ns > answer.at_ns
    ]
    if index is None or len(since) < MANY or any(call.accepted or call.prev <= index for call in since):
        return UNKNOWN
    first, name = since[0], message_name(since[0].request.method)
    return Cause(
        f"S{leader} at t={seconds(answer.at_ns)}: it got the answer from S{follower} to the snapshot up to index "
        f"{index}. Since then, "
        f"S{leader} has never sent entry {index + 1}, though S{follower} refuses each {name}",
        ONLY_THE_SNAPSHOT,
        AFTER_A_SNAPSHOT,
        (
            Proof(snapshot, f"S{leader} → S{follower}  {message_name(snapshot.method)} up to index {index}"),
            Proof(answer, f"S{follower} → S{leader}  answered {message_name(snapshot.method)}"),
            Proof(
                first.request,
                f"S{leader} → S{follower}  {name} with prev_log_index {first.prev}, and not {index}",
            ),
        ),
    )
