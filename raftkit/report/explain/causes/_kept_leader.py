"""A leader without a majority that does not step down, and servers that vote for no other while they hear it."""

from collections.abc import Sequence

from raftkit.model import SECOND, Quorum, seconds
from raftkit.paper_rules import STEP_DOWN
from raftkit.report.explain._cause import UNKNOWN, Cause, Proof
from raftkit.report.explain._messages import is_append, term_of
from raftkit.trace import Event, RpcAnswered, RpcReplied, RpcSent, TestBegan
from raftkit.trace.messages import flag, message_name, parse_vote_request

HEARS_NS = SECOND // 2
"""A server that heard from a leader within this time has no reason to begin an election."""
TOO_LONG_NS = 2 * SECOND
"""No leader should lead for so long without answers from a majority."""
MANY = 2
"""Once may be an accident."""

ADVICE = (
    "a leader that gets no answers from a majority must step down: servers that still hear this leader do not vote "
    "for others"
)


def cause_of_kept_leader(events: Sequence[Event]) -> Cause:
    """Return who refused its vote because of which leader, if no majority answers that one; else UNKNOWN."""
    servers = next((event.servers for event in events if type(event) is TestBegan), 0)
    requests: dict[int, RpcSent] = {}
    heard: dict[int, RpcReplied] = {}  # by server: its last answer to a leader of its own term
    refused: list[tuple[RpcReplied, RpcReplied]] = []  # a vote, and the answer to the leader before it
    for event in events:
        if type(event) is RpcSent:
            requests[event.call] = event
        elif type(event) is RpcReplied and (request := requests.get(event.call)):
            own, asked = term_of(event.reply), term_of(request.args)
            if is_append(event.method) and own == asked:
                heard[event.target] = event
            elif own is not None and asked is not None and own < asked and parse_vote_request(request):
                last = heard.get(event.target)
                is_near = last is not None and event.at_ns - last.at_ns < HEARS_NS
                if last is not None and is_near and flag(event.reply, "granted") is False:
                    refused.append((event, last))
    if len(refused) < MANY:
        return UNKNOWN
    vote, last = refused[-1]
    leader, term = last.source, term_of(last.reply)
    since_ns = vote.at_ns - TOO_LONG_NS
    led = [event for event in requests.values() if event.source == leader and term_of(event.args) == term]
    answers = [event for event in events if type(event) is RpcAnswered and event.source == leader]
    voters = {leader, *(event.target for event in answers if since_ns <= event.at_ns <= vote.at_ns)}
    if led[0].at_ns > since_ns or Quorum.of_size(servers).is_majority(voters):
        return UNKNOWN
    voter, candidate = f"S{vote.target}", f"S{vote.source}"
    asked = term_of(requests[vote.call].args)
    return Cause(
        f"{voter} at t={seconds(vote.at_ns)}: it did not vote for {candidate} in term {asked}, because it still hears "
        f"S{leader}, the leader of term {term}. S{leader} gets no answers from a majority, but does not step down",
        ADVICE,
        STEP_DOWN,
        (
            Proof(last, f"{voter} → S{leader}  answered {message_name(last.method)} of the leader of term {term}"),
            Proof(vote, f"{voter} → {candidate}  refused its vote in term {asked}, and stayed in term {term}"),
        ),
    )  # fmt: skip
