"""A follower that acknowledged a leader's entry, and kept another one of its own at that index."""

from collections.abc import Sequence

from raftkit.model import seconds
from raftkit.paper_rules import CONFLICT
from raftkit.report.explain._cause import UNKNOWN, Cause, Proof
from raftkit.report.explain._messages import entry_at, entry_text, term_of
from raftkit.report.explain.causes._append_calls import AppendCall, delivered_to, term_before
from raftkit.text import short_repr
from raftkit.trace import Applied, Event, RpcReplied, RpcSent, Started
from raftkit.trace.messages import field


def kept_conflict(events: Sequence[Event], last: Applied) -> Cause:
    """Return the terms at the indexes of the message, in it and in the follower's log."""
    calls = delivered_to(events, last.server)
    carried = next((c for c in reversed(calls) if c.accepted and entry_at(c.request, last.index)), None)
    if carried is None or field(entry_at(carried.request, last.index), "command") == last.command:
        return UNKNOWN
    own_entry = _own_entry(events, last, carried)
    if own_entry is None:
        return UNKNOWN

    def terms(index: int) -> tuple[int | None, int | None]:
        return term_before(events, carried, index), term_of(entry_at(carried.request, index))

    first, index = carried.prev + 1, last.index
    own, sent = terms(index)
    if own is None or sent is None or own == sent:
        return UNKNOWN
    entries = f"entry {first}" if first == carried.last else f"entries {first} to {carried.last}"
    equal = [each for each in range(first, index) if terms(each)[0] == terms(each)[1] is not None]
    is_later = len(equal) == index - first > 0  # a conflict behind entries that match
    text = f"S{last.server} at t={seconds(carried.replied_ns or 0)}: it accepted {entries} from S{carried.source}. "
    if is_later:
        before = f"Index {first} has" if len(equal) == 1 else f"Indexes {first} to {index - 1} have"
        text += f"{before} the same term in both logs. "
    text += f"Index {index} has term {own} in S{last.server}'s log and term {sent} in the message; "
    text += f"S{last.server} kept its own entry"
    if is_later:
        advice = "compare every entry of the message with the log, not only the first; cut the log where terms differ"
    else:
        advice = "compare every entry of the message with the log, and cut the log where the terms differ"
    follower, leader = f"S{last.server}", f"S{carried.source}"
    reply = next(e for e in events if type(e) is RpcReplied and e.call == carried.request.call)
    shown = ", ".join(entry_text(carried.request, each) for each in dict.fromkeys([*equal[:1], index]))
    what = f"index {index} (command {short_repr(last.command)}, term {own})"
    proofs = (
        Proof(own_entry, f"{follower} had {what} in its log"),
        Proof(carried.request, f"{leader} → {follower}  AppendEntries, term {carried.term}: {shown}"),
        Proof(reply, f"{follower} → {leader}  success, though it kept {what}"),
    )
    return Cause(text, advice, CONFLICT, proofs)


def _own_entry(events: Sequence[Event], last: Applied, carried: AppendCall) -> Started | RpcSent | None:
    """With what a server got that command at that index, before it accepted another one there; None if it had not."""
    since_ns = carried.delivered_ns or 0
    own = (last.server, last.index, last.command)
    taken: list[Started | RpcSent] = [
        event
        for event in events
        if type(event) is Started
        and event.accepted
        and (event.server, event.index, event.command) == own
        and event.at_ns < since_ns
    ]
    taken += [
        call.request
        for call in delivered_to(events, last.server)
        if call.accepted
        and (call.delivered_ns or 0) < since_ns
        and field(entry_at(call.request, last.index), "command") == last.command
    ]
    return next(iter(taken), None)
