"""Elections that only bad timing brings about.

A follower stands, though its leader is alive, and has sent nothing since the last message that the follower answered.
So nothing was lost on the way: heartbeats come too rarely, or have ended, or election timeouts are too short for them.
A leader may end them itself if a majority no longer answers: then nothing is said.
The commands that the leader had accepted may be lost with its term.
"""

from collections.abc import Sequence
from dataclasses import replace
from statistics import median

from raftkit.model import MS, Quorum, seconds
from raftkit.paper_rules import ELECTION
from raftkit.report.explain._cause import UNKNOWN, Cause
from raftkit.report.explain.causes._early_elections import candidacy_after
from raftkit.trace import (
    Event,
    FaultBegan,
    RpcAnswered,
    RpcFailed,
    RpcReplied,
    RpcSent,
    ServerCrashed,
    Started,
    StateRead,
    TestBegan,
)
from raftkit.trace.messages import MessageKind, field, kind_of, number, parse_vote_request

RARE_NS = 250 * MS
"""The lab allows ten heartbeats a second, and expects a new leader within 5 s."""
ENDED = 3
"""So many times the usual pause without a heartbeat means that there are none any more."""

MORE_OFTEN = "send a heartbeat every 0.1 s, so that several fit into one election timeout"
GO_ON = "a leader must never stop sending heartbeats: find what stops the thread that sends them"
IN_TURN = (
    "send to each follower in its own thread. If a server does not answer, call() takes up to 7 s. During this time, "
    "the other followers get no heartbeat"
)
LONGER = "choose longer election timeouts, at least 0.5 s, so that several heartbeats fit into one"


def cause_of_silence(events: Sequence[Event]) -> Cause:
    """Return which follower stood last while its leader was alive, and how long that had been silent."""
    asked: dict[int, RpcSent] = {}
    sent: dict[tuple[int, int], int] = {}  # when a leader last sent a follower anything
    beat: dict[tuple[int, int], int] = {}  # the same, if that was a heartbeat
    heard: dict[int, tuple[int, RpcReplied]] = {}  # by follower: its leader's term, and its last reply
    answered: dict[int, dict[int, int]] = {}  # by leader: when it last got each follower's answer
    waits_for: dict[int, dict[int, RpcSent]] = {}  # by server: its calls that have not ended
    at_once: set[int] = set()  # servers that have ever had two of them
    servers = 0
    newest = -1  # the latest term that had a candidate: that ends the leaders of earlier terms
    pauses: list[int] = []
    cause = UNKNOWN
    for event in events:
        match event:
            case TestBegan():
                servers = event.servers
            case FaultBegan():
                return UNKNOWN
            case ServerCrashed():
                heard = {
                    follower: (term, reply)
                    for follower, (term, reply) in heard.items()
                    if event.server not in (follower, reply.source)
                }
            case StateRead(leader=False) | Started(accepted=False):
                # It may have stepped down: no majority answered.
                heard = {
                    follower: (term, reply)
                    for follower, (term, reply) in heard.items()
                    if (event.server, event.term) != (reply.source, term)
                }
            case RpcSent() if kind_of(event.method) is MessageKind.REQUEST_VOTE:
                ballot = parse_vote_request(event)
                if ballot is None:
                    return UNKNOWN  # PreVote has rules of its own
                if ballot.term > newest:
                    before, newest = newest, ballot.term
                    leaders_term, reply = heard.get(event.source, (ballot.term, None))
                    if (
                        reply is not None
                        and before <= leaders_term < ballot.term
                        and sent[reply.source, event.source] < reply.at_ns
                    ):
                        heartbeat = asked[reply.call]
                        since_ns = heartbeat.at_ns - ENDED * (median(pauses) if pauses else RARE_NS)
                        recent = sum(at_ns >= since_ns for at_ns in answered.get(reply.source, {}).values())
                        if recent + 1 >= Quorum.of_size(servers).majority:
                            cause = _silence(event, heartbeat, reply, ballot.term, pauses)
                            pending = list(waits_for.get(reply.source, {}).values())
                            if cause.advice == GO_ON and pending and reply.source not in at_once:
                                cause = _in_turn(cause, pending[0])
            case RpcSent() if kind_of(event.method) is None:
                return UNKNOWN  # it may ask another server to stand
            case RpcSent():
                asked[event.call] = event
                pending_calls = waits_for.setdefault(event.source, {})
                if pending_calls:
                    at_once.add(event.source)
                pending_calls[event.call] = event
                way = event.source, event.target
                sent[way] = event.at_ns
                if field(event.args, "entries"):
                    beat.pop(way, None)
                    continue
                if way in beat:
                    pauses.append(event.at_ns - beat[way])
                beat[way] = event.at_ns
            case RpcFailed() if event.call in asked:
                waits_for[asked[event.call].source].pop(event.call, None)
            case RpcAnswered() if event.call in asked:
                waits_for[event.source].pop(event.call, None)
                answered.setdefault(event.source, {})[event.target] = event.at_ns
            case RpcReplied() if (request := asked.get(event.call)) and not event.copy:
                term = number(request.args, "term")
                if term is not None and number(event.reply, "term") == term:
                    heard[event.target] = term, event
    return cause


def _in_turn(cause: Cause, waits_for: RpcSent) -> Cause:
    """The same, of a leader that sends one message after the other, and waits for an answer."""
    return replace(
        cause,
        text=f"{cause.text} S{waits_for.source} had sent a message to S{waits_for.target} at "
        f"t={seconds(waits_for.at_ns)}, and still waited for the reply.",
        advice=IN_TURN,
    )


def _silence(event: RpcSent, request: RpcSent, reply: RpcReplied, term: int, pauses: Sequence[int]) -> Cause:
    gap_ns = event.at_ns - reply.at_ns
    usual_ns = median(pauses) if pauses else min(gap_ns, RARE_NS)
    text = (
        f"S{event.source} became a candidate in term {term} at t={seconds(event.at_ns)}, {round(gap_ns / MS)} ms after "
        f"the last message from its leader S{reply.source}, which was still running."
    )
    if pauses:
        text += f" Heartbeats come about every {round(usual_ns / MS)} ms."
    advice = MORE_OFTEN if usual_ns >= RARE_NS else GO_ON if gap_ns >= ENDED * usual_ns else LONGER
    return Cause(text, advice, ELECTION, candidacy_after(request, reply, event))
