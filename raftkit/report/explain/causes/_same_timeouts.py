"""Elections that begin too early because timeouts are not random: all servers compute the same deadline."""

from collections.abc import Sequence

from raftkit.model import MS, seconds
from raftkit.report.explain._cause import UNKNOWN, Cause
from raftkit.trace import Event, RpcReplied, RpcSent, ServerCrashed
from raftkit.trace.early_elections import EarlyElection, EarlyElections
from raftkit.trace.messages import parse_vote_request

TOGETHER_NS = 2 * MS
"""Two random timeouts are hardly ever so close to each other."""
MANY = 3
"""If this many servers become candidates together with their term's first one, it is not a coincidence."""

ADVICE = "at each heartbeat, restart the timer with a new random timeout"


def early_elections(events: Sequence[Event]) -> EarlyElections:
    """Find the elections that began just after their candidate had heard its leader."""
    elections = EarlyElections()
    for event in events:
        match event:
            case RpcSent():
                elections.on_sent(event)
            case RpcReplied():
                elections.on_replied(event)
            case ServerCrashed():
                elections.on_crashed(event)
    return elections


def cause_of_same_timeouts(events: Sequence[Event], early: Sequence[EarlyElection]) -> Cause:
    """Return in how many terms servers stood at one moment, where that was the rule; else UNKNOWN."""
    if not early:
        return UNKNOWN
    last = early[-1]
    stood: dict[int, dict[int, int]] = {}  # by term and server
    for event in events:
        if type(event) is RpcSent and (ballot := parse_vote_request(event)) is not None:
            stood.setdefault(ballot.term, {}).setdefault(event.source, event.at_ns)
    terms = [sorted(moments.values()) for moments in stood.values()]
    followers = [sum(at_ns - moments[0] <= TOGETHER_NS for at_ns in moments[1:]) for moments in terms]
    together = sum(map(bool, followers))
    if sum(followers) < MANY or 2 * together < len(terms):
        return UNKNOWN
    gap_ms = round((last.at_ns - last.heard_ns) / MS)
    return Cause(
        f"S{last.server} at t={seconds(last.at_ns)}: it became a candidate {gap_ms} ms after a message from "
        f"S{last.leader}. In {together} terms, the timers of several servers fired within 2 ms: timeouts are not "
        "random",
        ADVICE,
    )
