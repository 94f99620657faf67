"""What each server is and how far it has come, event by event, for people to look at.

A server that asks for real votes is a candidate, one that sends entries or accepts commands is a leader, and the term
in a reply is the replier's own. That last rule goes further than ``term_shown``: a refusal that only echoes its
request's term is believed here. So nobody may be convicted on these states.
"""

from enum import StrEnum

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
from raftkit.trace.calls import Call, Handling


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
