"""A PreVote by the same message as a vote, marked by a flag, and granted in the term that was asked about (as in etcd)."""

import threading
import time
from dataclasses import dataclass

from reference import ELECTION_TIMEOUT_SECONDS, FOLLOWER, LEADER, RequestVoteArgs, RequestVoteReply
from reference import Raft as Reference


@dataclass(slots=True)
class VoteArgs(RequestVoteArgs):
    pre_vote: bool = False


class Raft(Reference):
    _heard_at = -1.0

    def _stand_for_election(self) -> None:
        """Ask who would vote for us, and stay in our term until a majority would."""
        self.role = FOLLOWER
        self._postpone_election()
        last, heard_at, friends = self.log.last_index, self._heard_at, {self._me}
        args = VoteArgs(self.current_term + 1, self._me, last, self.log.term_at(last), pre_vote=True)

        def ask(peer: int) -> None:
            reply = self._peers[peer].call("request_vote", args)
            with self._lock:
                if reply is None or self._is_dead:
                    return
                if not reply.vote_granted:
                    self._observe_term(reply.term)
                if reply.vote_granted and (self.current_term, self._heard_at) == (args.term - 1, heard_at):
                    friends.add(peer)
                    self._stand_if(friends)

        for peer in self._others:
            threading.Thread(target=ask, args=(peer,), daemon=True).start()
        self._stand_if(friends)

    def _stand_if(self, friends: set[int]) -> None:
        if self.role == FOLLOWER and 2 * len(friends) > len(self._peers):
            super()._stand_for_election()
            self._ticker_wakes.notify()

    def _follow(self, term: int) -> None:
        self._heard_at = time.monotonic()
        super()._follow(term)

    def request_vote(self, args: VoteArgs) -> RequestVoteReply:  # type: ignore[override]
        if not getattr(args, "pre_vote", False):
            return super().request_vote(args)
        with self._lock:
            ours = (self.log.term_at(self.log.last_index), self.log.last_index)
            is_complete = (args.last_log_term, args.last_log_index) >= ours
            has_leader = (
                self.role == LEADER or time.monotonic() < self._heard_at + ELECTION_TIMEOUT_SECONDS[0]
            )
            if args.term > self.current_term and is_complete and not has_leader:
                return RequestVoteReply(args.term, True)
            return RequestVoteReply(self.current_term, False)
