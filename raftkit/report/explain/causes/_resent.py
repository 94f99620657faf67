"""A request that a server sent as leader of one term, and sends again as leader of a later one."""

from collections.abc import Sequence

from raftkit.model import seconds
from raftkit.paper_rules import TERMS
from raftkit.report.explain._cause import UNKNOWN, Cause, Proof
from raftkit.report.explain._messages import SHOWN, entry_at, is_vote, term_of
from raftkit.report.explain.causes._append_calls import AppendCall, append_calls, delivered_to, own_term
from raftkit.trace import Event, RpcSent
from raftkit.trace.messages import message_name, number

MOST = 20
"""Requests that are looked at, the last ones: a leader that is elected again may well send the same."""

NOT_AGAIN = "do not send a request again after current_term has changed"


def resent_request(events: Sequence[Event], last: Event, index: int | None) -> Cause:
    """Return the last request with entries that its sender had as leader of an earlier term, and has no longer.

    Args:
        events: The run.
        last: By what the failure showed. If that is a request, no other is looked at.
        index: What the entries must cover otherwise.
    """
    calls = [call for call in append_calls(events) if call.last > call.prev]
    first: dict[tuple[int, ...], AppendCall] = {}
    resent: list[tuple[AppendCall, AppendCall]] = []
    for call in calls:
        earlier = first.setdefault((call.source, call.target, call.prev, call.last), call)
        same = entry_at(earlier.request, call.last) == entry_at(call.request, call.last)
        if earlier.term < call.term and same:
            resent.append((earlier, call))
    if resent and type(last) is RpcSent:
        resent = [pair for pair in resent if pair[1].request is last]
    else:
        resent = [pair for pair in resent if index is not None and pair[1].prev < index <= pair[1].last]
    found = (pair for pair in resent[-MOST:][::-1] if _is_gone(events, pair[1]))
    return next((_cause(*pair) for pair in found), UNKNOWN)


def _is_gone(events: Sequence[Event], call: AppendCall) -> bool:
    """Whether the last entry of a request is not in its sender's log: that is shorter, or has a later term there."""
    term, leader = term_of(entry_at(call.request, call.last)), call.source
    if term is None or term == call.term:
        return False
    before = [event for event in events if event.at_ns < call.request.at_ns]
    for event in reversed(before):
        if type(event) is RpcSent and event.source == leader and is_vote(event.method):
            if (
                term_of(event.args) == call.term
                and (number(event.args, "last_log_index") or call.last) < call.last
            ):
                return True
            break
    got = [other for other in delivered_to(before, leader) if other.accepted]
    own = own_term(before, got, leader, call.last)
    covering = next((other for other in reversed(got) if other.prev < call.last <= other.last), None)
    if (
        own is None and covering is not None
    ):  # a trace shows the beginning of a long list, and terms never go down
        own = term_of(entry_at(covering.request, min(call.last, covering.prev + SHOWN)))
    return own is not None and own > term


def _cause(first: AppendCall, call: AppendCall) -> Cause:
    leader, name = f"S{call.source}", message_name(call.request.method)
    way = f"{leader} → S{call.target}  "
    return Cause(
        f"{leader} at t={seconds(call.request.at_ns)}: it sent S{call.target} an {name} of term {first.term} again, "
        f"now with term {call.term}. The log of {leader} no longer has the entries of this message",
        NOT_AGAIN,
        TERMS,
        (
            Proof(first.request, f"{way}{name}, term {first.term}: entries {call.prev + 1} to {call.last}"),
            Proof(call.request, f"{way}the same entries, now with term {call.term}"),
        ),
    )
