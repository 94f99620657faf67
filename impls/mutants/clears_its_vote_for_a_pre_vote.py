"""A server that begins a PreVote clears its vote, though it stays in its term.

Written by somebody who added PreVote to the code that begins an election. A second candidate of that term gets the vote.
"""
# breaks: safety | Raft §5.2, Figure 2: one vote in a term
# caught: lab - | oracles - | storm - | chaos 1 TestVoteKeptWithPreVoteChaos

from reference import FOLLOWER, LEADER, RequestVoteArgs, RequestVoteReply
from reference import Raft as Reference


class Raft(Reference):
    def _stand_for_election(self) -> None:
        self.role, self.voted_for = FOLLOWER, None
        self._save()
        self._postpone_election()
        self._supporters = {self._me}
        last = self.log.last_index
        args = RequestVoteArgs(self.current_term, self._me, last, self.log.term_at(last))
        for peer in self._others:
            self._call(peer, "pre_vote", args, self._on_pre_vote)

    def _on_pre_vote(self, peer: int, _: RequestVoteArgs, reply: RequestVoteReply | None) -> None:
        if self.role == FOLLOWER and reply is not None and reply.vote_granted:
            self._supporters.add(peer)
            if 2 * len(self._supporters) > len(self._peers):
                super()._stand_for_election()
                self._ticker_wakes.notify()

    def pre_vote(self, args: RequestVoteArgs) -> RequestVoteReply:
        with self._lock:
            ours = (self.log.term_at(self.log.last_index), self.log.last_index)
            is_complete = (args.last_log_term, args.last_log_index) >= ours
            is_granted = args.term >= self.current_term and is_complete and self.role != LEADER
            return RequestVoteReply(self.current_term, is_granted)
