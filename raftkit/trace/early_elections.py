"""Elections that begin though their candidate has just heard its leader.

An election timeout lasts several heartbeats, and each message of the term's leader starts it anew (Raft
§5.2). So a server that becomes a candidate before the next heartbeat is due had no reason to.
"""

from collections import deque
from statistics import median

import msgspec

from raftkit.model import MS
from raftkit.trace._events import RpcReplied, RpcSent, ServerCrashed
from raftkit.trace.messages import MessageKind, field, flag, kind_of, number, parse_vote_request

TOO_SOON_NS = 100 * MS
"""Where heartbeats are rarer than the lab's, timeouts may be shorter than they are: that is another mistake."""
REMEMBERED = 99
"""Heartbeats from which one knows how often they come."""


class EarlyElection(msgspec.Struct, frozen=True, gc=False):
    """A server stood for a term, soon after it had answered the leader of an earlier one.

    Attributes:
        accepted: Whether it had accepted what the leader sent; it may as well have refused it.
    """

    server: int
    term: int
    at_ns: int
    leader: int
    heard_ns: int
    accepted: bool


class EarlyElections:
    """Tracks when each server last heard its leader, and when it becomes a candidate.

    Attributes:
        has_others: Whether servers send what is not in the paper's Figure 2, such as a PreVote, or a leader's wish
            that another server takes over: there, an early election may have its reason.
    """

    def __init__(self) -> None:
        self.found: list[EarlyElection] = []
        self.has_others = False
        self._asked: dict[int, int] = {}  # the terms of leaders' requests
        self._heard: dict[
            int, tuple[int, RpcReplied]
        ] = {}  # by server: its leader's term, and its last reply
        self._stood: dict[int, int] = {}
        self._beats: dict[tuple[int, int], int] = {}  # when a leader last sent a follower a heartbeat
        self._pauses: deque[int] = deque(maxlen=REMEMBERED)  # between two of them

    def on_sent(self, event: RpcSent) -> None:
        """Take in a request."""
        kind = kind_of(event.method)
        if kind is MessageKind.REQUEST_VOTE or kind is None:
            ballot = None if kind is None else parse_vote_request(event)
            if ballot is None:
                self.has_others = True
            elif ballot.term > self._stood.get(event.source, -1):
                self._stood[event.source] = ballot.term
                self._begin(event, ballot.term)
        elif (term := number(event.args, "term")) is not None:
            self._asked[event.call] = term
            if kind is MessageKind.APPEND_ENTRIES and not field(event.args, "entries"):
                way = event.source, event.target
                if way in self._beats:
                    self._pauses.append(event.at_ns - self._beats[way])
                self._beats[way] = event.at_ns

    def _begin(self, event: RpcSent, term: int) -> None:
        leaders_term, heard = self._heard.get(event.source, (term, None))
        if heard is None or leaders_term >= term or not self._pauses:
            return  # there was no earlier leader, or this request was late
        if event.at_ns - heard.at_ns < min(TOO_SOON_NS, median(self._pauses)):
            accepted = flag(heard.reply, "success") is not False
            early = EarlyElection(event.source, term, event.at_ns, heard.source, heard.at_ns, accepted)
            self.found.append(early)

    def on_replied(self, event: RpcReplied) -> None:
        """Take in a reply: a server that answers a leader with the leader's term has followed it."""
        term = self._asked.get(event.call)
        if term is not None and not event.copy and number(event.reply, "term") == term:
            self._heard[event.target] = term, event

    def on_crashed(self, event: ServerCrashed) -> None:
        """Take in a crash: timers begin anew."""
        self._heard.pop(event.server, None)
