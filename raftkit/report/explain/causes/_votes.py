"""Finds the server that broke the rule of one leader and one vote in a term."""

from collections.abc import Sequence

from raftkit.model import Quorum, seconds
from raftkit.report.explain._cause import UNKNOWN, Cause, Proof
from raftkit.report.explain._messages import granted, is_append, is_vote, term_of
from raftkit.report.explain.causes._former_leader import cause_of_late_message
from raftkit.trace import (
    Event,
    RpcAnswered,
    RpcReplied,
    RpcSent,
    Started,
    StateRead,
    TestBegan,
)


def second_leader(events: Sequence[Event], term: int) -> Cause:
    """A leader without an election, or without the votes of a majority when it first acted as one."""
    servers, claims, votes = 0, dict[int, tuple[Event, str, list[int]]](), dict[int, list[int]]()
    asked, given, stood = dict[int, RpcSent](), set[int](), dict[tuple[int, int], RpcSent]()
    late = dict[int, RpcAnswered]()  # by candidate: a vote of an earlier term that came in this one

    def claim(server: int, event: Event, how: str = "acts as leader of") -> None:
        what = f"S{server} at t={seconds(event.at_ns)}: it {how} term {term}"
        claims.setdefault(server, (event, what, [*votes.get(server, ())]))

    for event in events:
        match event:
            case TestBegan():
                servers = event.servers
            case StateRead() if event.leader and event.term == term:
                claim(event.server, event, "says that it leads")
            case Started() if event.accepted and event.term == term:
                claim(event.server, event)
            case RpcSent() if is_vote(event.method):
                asked[event.call] = event
                stood.setdefault((event.source, term_of(event.args) or 0), event)
                if term_of(event.args) == term:
                    votes.setdefault(event.source, [event.source])
            case RpcSent() if term_of(event.args) == term and is_append(event.method):
                claim(event.source, event)
            case RpcReplied() if event.call in asked and granted(event):
                given.add(event.call)
            case RpcAnswered() if event.call in given and event.source in votes:
                if term_of(asked[event.call].args) == term:
                    votes[event.source].append(event.target)
                elif event.source not in claims:
                    late[event.source] = event
    for server, (leads, acts, had) in claims.items():
        if server not in votes:
            if isinstance(leads, RpcSent) and (late_message := cause_of_late_message(events, leads, term)):
                return late_message
            before = max((t for s, t in stood if s == server and t < term), default=None)
            earlier = "" if before is None else f", only in term {before}"
            advice = "when a server adopts a later term, it must also become a follower"
            if before is None:
                advice = "become leader only if a majority of all servers voted for you in this term"
            return Cause(f"{acts}, but never asked for votes in that term{earlier}", advice)
        if not Quorum.of_size(servers).is_majority(had):
            twice = next((voter for voter in had if had.count(voter) > 1), None)
            text = f"{acts} with {len(set(had))} of {servers} votes, its own included"
            if twice is not None:
                return Cause(
                    f"{text}; the vote of S{twice} arrived {had.count(twice)} times", "count each voter once"
                )
            if vote := late.get(server):
                request = asked[vote.call]
                came = (
                    f"the vote of S{vote.target} from the earlier term {term_of(request.args)} arrived late"
                )
                return Cause(
                    f"{text}; {came}",
                    "ignore a vote if current_term has changed since you asked for the vote",
                    proofs=(
                        Proof(
                            request,
                            f"S{server} asked S{vote.target} for a vote in term {term_of(request.args)}",
                        ),
                        Proof(stood[server, term], f"S{server} became a candidate in term {term}"),
                        Proof(vote, came),
                        Proof(leads, f"S{server} acted as leader of term {term}"),
                    ),
                )
            return Cause(
                text, "a leader needs votes from more than half of all servers, not only of those that answer"
            )
    return UNKNOWN
