"""Candidates that did not win, and never stood again: an election timeout counts for candidates too."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from enum import Enum

from raftkit.model import SECOND, seconds
from raftkit.paper_rules import ELECTION
from raftkit.report.explain._cause import UNKNOWN, Cause, Proof
from raftkit.report.explain._messages import granted, is_append, is_vote, term_of
from raftkit.trace import (
    Event,
    RpcAnswered,
    RpcDelivered,
    RpcFailed,
    RpcReplied,
    RpcSent,
    ServerCrashed,
    ServerCreated,
    TestBegan,
)

TOO_LONG_NS = 2 * SECOND
"""No election timeout is as long, where a new leader has to come within 5 s."""

ONLY_FOLLOWERS = "a candidate must also start a new election when its election timeout ends"
ONLY_ONCE = (
    "the election timer must also run in a candidate: when it ends, the candidate starts a new election"
)
IN_TURN = "ask each server in its own thread: if a server does not answer, call() takes up to 7 s"


class _Role(Enum):
    FOLLOWER = "follower"
    CANDIDATE = "candidate"
    LEADER = "leader"


@dataclass(slots=True)
class _Server:
    """What a server is, as far as its messages show.

    Attributes:
        since_ns: When it last stood, or heard what restarts its election timer.
        sent_ns: When it last sent something.
        votes: The votes that it got in its term.
        stood: How often it began an election.
        request: Its first request for a vote in its last election.
        asked: The calls of that election, by the server that was asked.
    """

    since_ns: int
    role: _Role = _Role.FOLLOWER
    term: int = 0
    sent_ns: int = 0
    votes: int = 0
    stood: int = 0
    request: RpcSent | None = None
    asked: dict[int, RpcSent] = field(default_factory=dict)


class Candidates:
    """Follows each server from role to role, up to the end of a trace."""

    def __init__(self, events: Sequence[Event]) -> None:
        self._end_ns = events[-1].at_ns if events else 0
        self._servers: dict[int, _Server] = {}
        self._requests: dict[int, RpcSent] = {}
        self._replies: dict[int, RpcReplied] = {}
        self._ended: set[int] = set()
        self._size = 0
        self._has_stood_again = False
        for event in events:
            match event:
                case TestBegan():
                    self._size = event.servers
                case RpcFailed():
                    self._ended.add(event.call)
                case ServerCreated():
                    self._servers[event.server] = _Server(event.at_ns)
                case ServerCrashed():
                    self._servers.pop(event.server, None)
                case RpcSent():
                    self._sent(event)
                case RpcDelivered() if request := self._requests.get(event.call):
                    self._see_term(event.target, term_of(request.args))
                case RpcReplied() if request := self._requests.get(event.call):
                    self._replies[event.call] = event
                    self._replied(event, request)
                case RpcAnswered() if reply := self._replies.get(event.call):
                    self._ended.add(event.call)
                    self._answered(reply)

    def _server(self, number: int) -> _Server:
        return self._servers.setdefault(number, _Server(0))

    def _see_term(self, number: int, term: int | None) -> None:
        server = self._server(number)
        if term is not None and term > server.term:
            server.role, server.term = _Role.FOLLOWER, term

    def _sent(self, event: RpcSent) -> None:
        server, term = self._server(event.source), term_of(event.args)
        server.sent_ns = event.at_ns
        self._requests[event.call] = event
        if term is None or term < server.term:
            return
        if is_append(event.method):
            server.role, server.term = _Role.LEADER, term
        elif is_vote(event.method) and (term > server.term or server.role is _Role.FOLLOWER):
            self._has_stood_again |= server.role is _Role.CANDIDATE
            server.role, server.term, server.since_ns = _Role.CANDIDATE, term, event.at_ns
            server.votes, server.stood, server.request = 1, server.stood + 1, event
            server.asked = {}
        if is_vote(event.method):
            server.asked[event.target] = event

    def _replied(self, event: RpcReplied, request: RpcSent) -> None:
        """A vote for another, and a message of the term's leader, make a follower and restart its timer."""
        server, term = self._server(event.target), term_of(request.args)
        is_its_leaders = is_append(event.method) and term is not None and term >= server.term
        if event.source != event.target and (granted(event) or is_its_leaders):
            server.role, server.since_ns = _Role.FOLLOWER, event.at_ns

    def _answered(self, reply: RpcReplied) -> None:
        candidate = self._server(reply.source)
        if granted(reply) and reply.source != reply.target:
            asked_in = term_of(self._requests[reply.call].args)
            candidate.votes += candidate.role is _Role.CANDIDATE and asked_in == candidate.term
        self._see_term(reply.source, term_of(reply.reply))

    def cause(self) -> Cause:
        """Return who stood last and did nothing since; UNKNOWN where followers do not stand either."""
        waiting = {
            number: server
            for number, server in sorted(self._servers.items())
            if server.role is not _Role.LEADER and self._end_ns - server.since_ns >= TOO_LONG_NS
        }
        if self._has_stood_again or not waiting:
            return UNKNOWN
        for server in waiting.values():
            if server.role is _Role.FOLLOWER or server.sent_ns > server.since_ns + SECOND:
                return UNKNOWN
        if in_turn := self._asks_in_turn(waiting):
            return in_turn
        last_ns = max(server.since_ns for server in waiting.values())
        none = (
            "It has not" if len(waiting) == 1 else "Neither has" if len(waiting) == 2 else "None of them has"
        )
        text = (
            f"{_stood(waiting)}. {none} started another election in the {(self._end_ns - last_ns) / SECOND:.1f} s "
            f"since t={seconds(last_ns)}."
        )
        proofs = tuple(
            Proof(
                server.request,
                f"S{number} became a candidate in term {server.term}, {_votes(server)}"
                + (f". {none} started another election since" if server.since_ns == last_ns else ""),
            )
            for number, server in waiting.items()
            if server.request is not None
        )
        is_once = all(server.stood < 2 for server in waiting.values())
        return Cause(text, ONLY_ONCE if is_once else ONLY_FOLLOWERS, ELECTION, proofs)

    def _asks_in_turn(self, waiting: Mapping[int, _Server]) -> Cause:
        """Find a candidate that has not asked all other servers, because one of them does not answer."""
        for number, server in waiting.items():
            last = max(server.asked.values(), key=lambda event: event.at_ns, default=None)
            others = server.asked.keys() - {number}
            if last is None or last.call in self._ended or len(others) >= self._size - 1:
                continue
            return Cause(
                f"S{number} asked S{last.target} for a vote in term {server.term} at t={seconds(last.at_ns)}, and has "
                "waited for the reply since then. It has not asked the other servers.",
                IN_TURN,
                ELECTION,
            )
        return UNKNOWN


def _votes(server: _Server) -> str:
    return "with only its own vote" if server.votes == 1 else f"with {server.votes} votes"


def _stood(candidates: Mapping[int, _Server]) -> str:
    """Say which servers were candidates in which term, and with how many votes."""
    terms = {server.term for server in candidates.values()}
    if len(terms) == 1:
        *others, last = (f"S{number}" for number in candidates)
        text = f"{', '.join(others)} and {last}" if others else last
        text += f" became {'candidates' if others else 'a candidate'} in term {terms.pop()}"
    else:
        text = ", ".join(
            f"S{number} became a candidate in term {server.term}" for number, server in candidates.items()
        )
    if all(server.votes == 1 for server in candidates.values()):
        return f"{text}, {'with' if len(candidates) == 1 else 'each with'} only its own vote"
    votes = ", ".join(f"S{number} had {server.votes}" for number, server in candidates.items())
    return f"{text}, and did not win (votes: {votes})"
