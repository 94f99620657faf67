"""What each server is and how far it has come, event by event: as the views show it, and as far as it is proved.

For ``Servers``, a server that asks for real votes is a candidate, one that sends entries or accepts commands is a
leader, and the term in a reply is the replier's own. That last rule goes further than ``term_shown``: it believes a
refusal that only echoes its request's term. So nobody may be convicted on the states of ``Servers``.
"""

from collections import defaultdict
from enum import StrEnum
from typing import NamedTuple

import msgspec

from raftkit.model import Configuration
from raftkit.trace._events import (
    Applied,
    Connected,
    Disconnected,
    Event,
    MembersRead,
    Restored,
    RpcAnswered,
    RpcReplied,
    RpcSent,
    ServerCrashed,
    ServerCreated,
    SnapshotApplied,
    SnapshotTaken,
    Started,
    StateRead,
)
from raftkit.trace.calls import Call, CallReader, Handling
from raftkit.trace.messages import message_name


class ShownRole(StrEnum):
    """What a server does in its term."""

    UNKNOWN = ""
    """It has not stood or led in this term and life. A term in a reply says no more than that."""
    FOLLOWER = "follower"
    CANDIDATE = "candidate"
    LEADER = "leader"


class ShownState(msgspec.Struct):
    """What a server has shown so far.

    Attributes:
        term: The highest term that it has shown; None before the first.
        voted_for: Whom it has granted its vote in that term.
        votes: The servers whose votes for that term have reached it, with itself.
        commit_index: The highest index that it has announced, accepted or applied as committed, in this life.
        applied_index: The last index that its service has got.
        snapshot_index: The last index in its latest snapshot.
        incarnation: How many times it has started.
        members: The configuration that it has reported last; None in a test that changes no members.
        stood_in: The latest term in which it has asked for votes.
    """

    role: ShownRole = ShownRole.UNKNOWN
    term: int | None = None
    voted_for: int | None = None
    votes: tuple[int, ...] = ()
    commit_index: int = 0
    applied_index: int = 0
    snapshot_index: int = 0
    incarnation: int = 0
    is_running: bool = False
    is_connected: bool = False
    members: Configuration | None = None
    stood_in: int = -1

    def is_in(self, role: ShownRole, term: int | None) -> bool:
        """Return whether it has this role in this term."""
        return self.role is role and self.term == term

    def enter(self, term: int, role: ShownRole = ShownRole.UNKNOWN) -> None:
        """Move on to a term, if it is a later one."""
        if self.term is None or term > self.term:
            self.term, self.role, self.voted_for, self.votes = term, role, None, ()

    def lead(self, term: int) -> None:
        """Lead a term, unless that is old news: a request may be sent long after it was made."""
        self.enter(term)
        if term == self.term:
            self.role = ShownRole.LEADER

    def commit(self, index: int) -> None:
        """Count the entries up to an index as committed."""
        self.commit_index = max(self.commit_index, index)


class Servers:
    """Follows the servers of one run. ``servers[2]`` is the state of server 2: one object that changes."""

    def __init__(self) -> None:
        self._states: dict[int, ShownState] = {}

    def __getitem__(self, server: int) -> ShownState:
        state = self._states.get(server)
        if state is None:
            state = self._states[server] = ShownState()
        return state

    def read(self, event: Event, call: Call | None, handling: Handling | None) -> int | None:
        """Take in an event with its call and handling; return the server that it shows in a new role or term."""
        if type(event) is RpcSent:
            server = event.source
        elif type(event) is RpcReplied:
            server = event.target
        elif isinstance(event, StateRead | Started):
            server = event.server
        else:
            self._read_progress(event, call)
            return None
        state = self[server]
        before = state.role, state.term or 0
        if isinstance(event, StateRead | Started):
            _tell_tester(state, event)
        elif type(event) is RpcReplied and handling is not None:
            _reply(state, handling)
        elif type(event) is RpcSent and call is not None:
            _send(state, call)
        return None if before == (state.role, state.term or 0) else server

    def _read_progress(self, event: Event, call: Call | None) -> None:
        """Take in an event that shows no term."""
        if call is not None:
            if type(event) is RpcAnswered:
                _count_vote(self[call.source], call)
            return
        match event:
            case Applied():
                self[event.server].applied_index = event.index
                self[event.server].commit(event.index)
            case SnapshotApplied() | Restored():
                self[event.server].snapshot_index = self[event.server].applied_index = event.index
                self[event.server].commit(event.index)
            case SnapshotTaken():
                self[event.server].snapshot_index = max(self[event.server].snapshot_index, event.index)
            case ServerCreated():
                state = self[event.server]
                state.is_running, state.incarnation = True, event.incarnation
                state.commit_index = state.applied_index = state.snapshot_index
            case ServerCrashed():
                state = self[event.server]
                state.is_running, state.role, state.votes = False, ShownRole.UNKNOWN, ()
                if event.is_wiped:
                    state.snapshot_index = state.commit_index = state.applied_index = 0
            case Connected() | Disconnected():
                self[event.server].is_connected = type(event) is Connected
            case MembersRead():
                self[event.server].members = event.members


def _send(state: ShownState, call: Call) -> None:
    if call.leadership is not None:
        state.lead(call.leadership[1])
        if call.term == state.term:
            state.commit(call.leader_commit or 0)
    elif call.term is not None and call.is_vote_request and not call.is_pre_vote:
        if call.term <= state.stood_in:
            return  # one more request in the same election, perhaps a late one
        state.stood_in = call.term
        state.enter(call.term)
        if call.term == state.term and state.role is not ShownRole.LEADER:
            state.role, state.voted_for, state.votes = ShownRole.CANDIDATE, call.source, (call.source,)


def _reply(state: ShownState, handling: Handling) -> None:
    call, term = handling.call, handling.reply_term
    if term is None or (term == call.term and call.is_pre_vote):
        return  # etcd grants a PreVote with the term that was asked about, which neither server is in
    state.enter(term)
    is_agreed = handling.is_accepted and call.term == state.term and not handling.is_outdated
    if not is_agreed or call.source == call.target or call.is_pre_vote:
        return
    if call.is_vote_request:
        state.voted_for = call.source
        return
    if state.role is ShownRole.CANDIDATE:
        state.role = ShownRole.FOLLOWER  # another server has won this term (Raft §5.2)
    state.commit(min(call.leader_commit or 0, handling.acknowledged_index))


def _count_vote(state: ShownState, call: Call) -> None:
    is_for_this_election = bool(state.votes) and call.term == state.term
    if is_for_this_election and call.is_vote_request and call.is_accepted and not call.is_pre_vote:
        state.votes = tuple(sorted({*state.votes, call.target}))


def _tell_tester(state: ShownState, event: StateRead | Started) -> None:
    leads = event.leader if isinstance(event, StateRead) else event.accepted
    if leads:
        state.lead(event.term)
    elif type(event) is StateRead:  # a refused start() may return any term
        state.enter(event.term, ShownRole.FOLLOWER if event.term > 0 else ShownRole.UNKNOWN)
        if state.is_in(ShownRole.LEADER, event.term):
            state.role = ShownRole.FOLLOWER


# How far each server has surely come. Unlike the states of ``Servers``, this is enough to convict on.


class ReachedTerm(NamedTuple):
    """The highest term that a server has shown since its last start, and ``CallReader.now`` when it first did."""

    term: int = 0
    since: int = 0


class ProvenProgress:
    """Follows the servers of one run. It takes each call and handling just after ``reader`` has read it.

    Attributes:
        reached: The term in which each server has stood or led, or has accepted a request or refused an older one.
        applied: How far a server's service has come in any of its lives, by the service's indexes.
        has_restarts: Whether a server has restarted: until one has, saved state is not needed.
    """

    def __init__(self, reader: CallReader) -> None:
        self._reader = reader
        self.reached: dict[int, ReachedTerm] = defaultdict(ReachedTerm)
        self.applied: dict[int, int] = {}
        self.has_restarts = False

    def on_sent(self, call: Call) -> None:
        """Note the term of a leader or a candidate."""
        if (call.leadership or call.ballot) and call.term and call.term > self.reached[call.source].term:
            self.reached[call.source] = ReachedTerm(call.term, self._reader.now)

    def on_replied(self, handling: Handling) -> None:
        """Note the term that a server is in after its reply."""
        call = handling.call
        if call.term is None or not (call.leadership or call.ballot):
            return  # only the requests of leaders and candidates carry a term that the receiver must adopt
        if handling.reply_term is not None and handling.reply_term > call.term:
            term = handling.reply_term
        elif handling.is_accepted:
            term = call.term
        else:
            return  # a refusal may only echo the term of its request
        if term > self.reached[call.target].term:
            self.reached[call.target] = ReachedTerm(term, self._reader.now)

    def on_applied(self, event: Applied | SnapshotApplied | SnapshotTaken) -> None:
        """Note an index that a service has."""
        if event.index > self.applied.get(event.server, 0):
            self.applied[event.server] = event.index

    def on_created(self, event: ServerCreated) -> None:
        """Note a start or a restart."""
        self.has_restarts = self.has_restarts or event.incarnation > 1

    def on_crashed(self, event: ServerCrashed) -> None:
        """Forget the server's term, which it may not have saved."""
        self.reached.pop(event.server, None)


# In which term a server proves itself to be, by what it says and does.
#
# A request may have been made long before it is sent, and a refusal may echo the term of its request. Neither is taken
# for more than it says.


class TermEvidence(msgspec.Struct, frozen=True, gc=False):
    """A server was in a term.

    Attributes:
        by: The event that shows it.
        words: What it did, to be completed from the event.
        is_promise: Whether others build on it: a vote, an acknowledgement, or that it leads.
    """

    server: int
    term: int
    by: Event
    words: str
    is_promise: bool = False

    @property
    def action(self) -> str:
        """By what it showed that, in words: ``became a candidate``."""
        message = message_name(self.by.method) if isinstance(self.by, RpcSent | RpcReplied) else ""
        return self.words.format(self.by, message=message)


def term_shown(event: Event, call: Call | None, handling: Handling | None) -> TermEvidence | None:
    """Return what an event proves about a server's term. ``call`` and ``handling`` are those of the event."""
    if type(event) is RpcSent:
        return None if call is None else _by_request(event, call)
    if type(event) is RpcReplied:
        return None if handling is None else _by_reply(event, handling)
    if type(event) is StateRead:
        words = "answered get_state() as leader" if event.leader else "answered get_state()"
        return TermEvidence(event.server, event.term, event, words)
    if type(event) is Started and event.accepted:
        return TermEvidence(event.server, event.term, event, "accepted a command")
    return None


def _by_request(event: RpcSent, call: Call) -> TermEvidence | None:
    if call.leadership is not None:
        return TermEvidence(call.source, call.leadership[1], event, "sent {message} as leader", True)
    if call.ballot is not None:
        return TermEvidence(call.source, call.ballot.term, event, "became a candidate")
    return None


def _by_reply(event: RpcReplied, handling: Handling) -> TermEvidence | None:
    call, term = handling.call, handling.reply_term
    if term is None or call.term is None or not (call.leadership or call.ballot):
        return None  # a PreVote or a probe shows nothing, nor does its reply
    if term > call.term:  # the caller reads a higher term as a refusal, whatever else the reply says
        return TermEvidence(call.target, term, event, "answered an older {message}")
    if term < call.term:
        # Some Rafts fill in the reply before they adopt the request's term. They were in the reply's term then.
        # But 0 may be a field that was never set, and some refusals carry the term of a log entry.
        is_own_term = term > 0 and (call.is_snapshot or handling.is_accepted)
        return TermEvidence(call.target, term, event, "answered {message}") if is_own_term else None
    if not handling.is_accepted:
        return None
    words = "voted for server {0.source}" if call.ballot else "accepted server {0.source} as leader"
    return TermEvidence(call.target, term, event, words, True)
