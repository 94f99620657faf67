"""Servers that stand though they have just heard their leader: which message did not restart the election timer."""

from collections.abc import Sequence

from raftkit.model import MS, SECOND, seconds
from raftkit.paper_rules import ELECTION
from raftkit.report.explain._cause import UNKNOWN, Cause, Proof
from raftkit.report.explain._messages import is_append, is_vote, term_of
from raftkit.report.explain.causes._same_timeouts import cause_of_same_timeouts, early_elections
from raftkit.trace import Event, RpcReplied, RpcSent, ServerCreated
from raftkit.trace.early_elections import EarlyElection
from raftkit.trace.messages import entry_range, flag, message_name, parse_vote_request

WINDOW_NS = 10 * SECOND
"""How far back from the end one looks."""
TOO_OFTEN = 3
"""So many elections for nothing in that time keep a cluster from its work."""
LONG_NS = 200 * MS
"""A timeout that is longer than the pause between two of the lab's heartbeats."""

HEARTBEATS_TOO = "each AppendEntries of the current term must restart the election timer, heartbeats too"
REFUSED_TOO = "each AppendEntries of the current term must restart the election timer, even if you refuse it"


def cause_of_early_elections(events: Sequence[Event]) -> Cause:
    """Return who stood just after it had heard its leader, and how often that came."""
    elections = early_elections(events)
    since_ns = events[-1].at_ns - WINDOW_NS if events else 0
    early = [election for election in elections.found if election.at_ns >= since_ns]
    if elections.has_others or len(early) < TOO_OFTEN:
        return UNKNOWN
    if same := cause_of_same_timeouts(events, early):
        return same
    last = next((election for election in reversed(early) if election.accepted), early[-1])
    request, reply, vote = _messages(events, last)
    heard = "heartbeat" if _is_heartbeat(request) else "message"
    gap_ms = round((last.at_ns - last.heard_ns) / MS)
    return Cause(
        f"S{last.server} became a candidate in term {last.term} at t={seconds(last.at_ns)}, {gap_ms} ms after a "
        f"{heard} from its leader S{last.leader}. In the last {WINDOW_NS // SECOND} s, {len(early)} elections "
        "began in this way, though the leader was running.",
        HEARTBEATS_TOO if last.accepted else REFUSED_TOO,
        ELECTION,
        candidacy_after(request, reply, vote),
    )


def cause_of_early_election(events: Sequence[Event]) -> Cause:
    """Return which message of its leader did not keep a server from standing; UNKNOWN where none did."""
    early = early_elections(events).found
    if not early:
        return UNKNOWN
    if same := cause_of_same_timeouts(events, early):
        return same
    last = next((election for election in reversed(early) if election.accepted), early[-1])
    request, reply, vote = _messages(events, last)
    heard = f"an {message_name(request.method)} from"
    if not last.accepted:
        heard = f"it had refused an {message_name(request.method)} from"
    elif _is_heartbeat(request):
        heard = "a heartbeat from"
    after = f"{round((last.at_ns - last.heard_ns) / MS)} ms after {heard} its leader S{last.leader}"
    timer = ": this message did not restart its election timer" if _has_long_timeouts(events) else ""
    return Cause(
        f"S{last.server} became a candidate in term {last.term} at t={seconds(last.at_ns)}, {after}{timer}",
        HEARTBEATS_TOO if last.accepted else REFUSED_TOO,
        ELECTION,
        candidacy_after(request, reply, vote),
    )


def _has_long_timeouts(events: Sequence[Event]) -> bool:
    """Whether the first candidate had waited for longer than from one heartbeat to the next."""
    created: dict[int, int] = {}
    for event in events:
        if type(event) is ServerCreated:
            created[event.server] = event.at_ns
        elif type(event) is RpcSent and parse_vote_request(event) is not None:
            return event.at_ns - created.get(event.source, 0) >= LONG_NS
    return False


def _messages(events: Sequence[Event], election: EarlyElection) -> tuple[RpcSent, RpcReplied, RpcSent]:
    """The last message that a candidate had answered its leader, that answer, and its own first request."""
    server, leader = election.server, election.leader
    requests = {event.call: event for event in events if type(event) is RpcSent}
    reply = next(
        event
        for event in events
        if type(event) is RpcReplied
        and (event.target, event.source, event.at_ns) == (server, leader, election.heard_ns)
        and not is_vote(event.method)
    )
    vote = next(
        event
        for event in requests.values()
        if (event.source, event.at_ns) == (server, election.at_ns) and is_vote(event.method)
    )
    return requests[reply.call], reply, vote


def _is_heartbeat(request: RpcSent) -> bool:
    carried = entry_range(request) if is_append(request.method) else None
    return carried is not None and carried[1] < carried[0]


def candidacy_after(request: RpcSent, reply: RpcReplied, vote: RpcSent) -> tuple[Proof, ...]:
    """What a server heard of its leader, and that it became a candidate then."""
    server, leader = f"S{reply.target}", f"S{reply.source}"
    what = "heartbeat" if _is_heartbeat(request) else message_name(request.method)
    answer = "refused" if flag(reply.reply, "success") is False else "accepted"
    later_ms = round((vote.at_ns - reply.at_ns) / MS)
    return (
        Proof(request, f"{leader} → {server}  {what} from the leader, term {term_of(request.args)}"),
        Proof(reply, f"{server} → {leader}  {answer} the {what}"),
        Proof(vote, f"{server} became a candidate in term {term_of(vote.args)}, {later_ms} ms later"),
    )
