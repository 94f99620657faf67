"""Checks that a server had saved what it promised: a clone is started from its saved state, and asked.

A save between a request and its reply may hold the new term and not the vote, or the log without its
newest entries; no event tells. So the last promises of a run are tried once the test has passed, as if
the power had failed when the reply left. A voter meets the leader of the term before, which stands in
the same term: a voter that remembers its vote refuses. A follower gets the leader's next message once
more, which begins behind what it had accepted: a follower that remembers its entries accepts.
"""

from collections import deque
from collections.abc import Callable
from itertools import islice

import msgspec

from raftkit.cluster.raft_group import RaftGroup
from raftkit.model import Failure, seconds
from raftkit.oracles import Record, TakesByKind
from raftkit.runner.side_runs.candidate_trial import GrantedVote, double_vote, votes_as_candidate
from raftkit.runner.side_runs.restarted_clone import Disk, Request, RestartedClone
from raftkit.runner.side_runs.vote_trial import Vote, find_forgotten_vote
from raftkit.trace import RpcDelivered, RpcReplied
from raftkit.trace.calls import Call
from raftkit.trace.messages import AppendRequest

TRIED = 2
"""How many votes and how many successes: the last ones, which are the least like each other's."""


class Success(msgspec.Struct):
    """Entries that a follower has accepted.

    Attributes:
        index: The last of them.
        call: The request that has brought them.
        disk: What the follower had saved when its reply left.
        next_call: The leader's next message, which begins behind them.
        next_request: That message as its handler got it.
    """

    follower: int
    leader: int
    term: int
    index: int
    at_ns: int
    disk: Disk
    call: Call
    next_call: Call | None = None
    next_request: Request = ("", b"")


class Promises(TakesByKind):
    """Remembers the last promises of a run that can be tried.

    Attributes:
        ballot: The method and the arguments of a real RequestVote, once one has arrived.
    """

    def __init__(self, group: RaftGroup, record: Record) -> None:
        self._cluster = group.cluster
        self._record = record
        self.ballot: Request | None = None
        self._votes: deque[Vote] = deque(maxlen=TRIED)
        self._granted: dict[tuple[int, int], GrantedVote] = {}  # by voter and term
        self._successes: deque[Success] = deque(maxlen=TRIED)
        self._newest: dict[int, Success] = {}  # of each follower
        self._asked: dict[int, tuple[Disk, Request]] = {}  # by call: the voter's disk then, and the request
        super().__init__({RpcDelivered: self._on_delivered, RpcReplied: self._on_replied})

    def _on_delivered(self, event: RpcDelivered) -> None:
        call = self._record.calls.get(event.call)
        if call is None or event.copy:
            return
        if call.append is not None:
            self._on_append(event, call, call.append)
        elif call.ballot is not None:
            handled = self._cluster.network.handled(event.call)
            self.ballot = self.ballot or handled
            self._asked[event.call] = self._cluster.saved(event.target), handled

    def _on_replied(self, event: RpcReplied) -> None:
        call = self._record.calls.get(event.call)
        if call is None or event.copy:
            return
        asked = self._asked.pop(event.call, None)
        if not call.is_accepted:
            return
        if call.ballot is not None and asked is not None:
            self._on_vote(event, call, call.ballot.term, *asked)
        elif call.append is not None and call.reply_term == call.append.term:
            self._on_success(event, call, call.append)

    def _on_append(self, event: RpcDelivered, call: Call, append: AppendRequest) -> None:
        success = self._newest.get(event.target)
        if success is not None and (append.term, append.prev_index) == (success.term, success.index):
            success.next_call = call
            success.next_request = self._cluster.network.handled(event.call)

    def _on_success(self, event: RpcReplied, call: Call, append: AppendRequest) -> None:
        follower = event.target
        success = self._newest.get(follower)
        if success is not None and success.next_call is call:
            self._successes.append(self._newest.pop(follower))
        if append.terms:
            disk = self._cluster.saved(follower)
            self._newest[follower] = Success(
                follower, event.source, append.term, append.last_index, event.at_ns, disk, call
            )

    def _on_vote(self, event: RpcReplied, call: Call, term: int, disk: Disk, request: Request) -> None:
        voter, candidate = event.target, event.source
        vote = GrantedVote(
            voter=voter,
            candidate=candidate,
            call=call,
            term=term,
            at_ns=event.at_ns,
            disk=disk,
            request=request,
        )
        self._keep_granted(vote)
        before = self._record.reigns.get(term - 1)
        if before is not None and before.leader not in (voter, candidate):
            disks = {server: self._cluster.saved(server) for server in (voter, before.leader)}
            self._votes.append(Vote(**msgspec.structs.asdict(vote), rival=before.leader, disks=disks))

    def _keep_granted(self, vote: GrantedVote) -> None:
        """Keep each voter's latest vote, which can still become doubtful, and the first ones that are."""
        doubtful = list(islice(self._record.doubtful_votes, TRIED))
        for key in list(self._granted):
            if key[0] == vote.voter and key not in doubtful:
                del self._granted[key]
        self._granted.setdefault((vote.voter, vote.term), vote)

    def find_broken(self, new_side_run: Callable[[], RestartedClone]) -> Failure | None:
        """Return the failure of a server that has voted twice or, in a test with restarts, forgets a promise."""
        # Where members change, the clone may be no voter in its own configuration, and need not vote for itself.
        if self._record.configurations is None:
            for key, asked_ns in islice(self._record.doubtful_votes.items(), TRIED):
                granted = self._granted.get(key)
                if granted is None or not self._is_promise(granted.call):
                    continue
                votes_twice = votes_as_candidate(granted, new_side_run())
                if votes_twice:
                    return double_vote(granted, asked_ns)
                self._record.candidates_refuse |= votes_twice is False
        if not self._record.servers.has_restarts:
            return None

        for vote in self._votes:
            if self._is_promise(vote.call) and (broken := find_forgotten_vote(vote, new_side_run)):
                return broken
        for success in self._successes:
            if not self._is_promise(success.call):
                continue
            disk_now = self._cluster.saved(success.follower)
            accepts = _accepts(success, success.disk, new_side_run())
            # If the follower also refuses it with its latest disk, missing entries are not the reason.
            if accepts is False and _accepts(success, disk_now, new_side_run()):
                return _entries_not_saved(success)
        return None

    def _is_promise(self, call: Call) -> bool:
        """Whether the run has confirmed that the reply to a call is a yes."""
        assert call.reply is not None
        return self._record.reader.reply_forms.is_sure(call, call.reply.reply, is_yes=True)


def _accepts(success: Success, disk: Disk, side_run: RestartedClone) -> bool | None:
    """Whether the follower takes the leader's next message, from this disk; None when it does not say."""

    def main() -> None:
        side_run.start(success.follower, disk)
        side_run.ask(success.leader, success.follower, success.next_request)

    side_run.run(main)
    if not side_run.replies:
        return None
    assert success.next_call is not None
    return side_run.reader.read_side_reply(success.next_call, side_run.replies[0])


def _entries_not_saved(success: Success) -> Failure:
    return Failure(
        kind="EntriesNotSaved",
        summary=f"server {success.follower} accepted index {success.index} without saving it",
        expected="the log is saved before the reply (Raft §5.1, Figure 2)",
        observed=f"server {success.follower} answered server {success.leader} with success at "
        f"t={seconds(success.at_ns)}. A clone of server {success.follower}, started from the "
        f"state that was saved at that time, refuses the entries after index {success.index}",
        advice=f"persist the log before replying: after a restart, index {success.index} is missing",
        servers=(success.follower, success.leader),
        index=success.index,
    )
