"""It departs from Figure 2 in three ways that students choose, and that do no harm.

- A candidate that has its vote gets it again, without a look at the logs.
- A follower that has not voted notes its leader as its vote, and does not save that.
- A leader moves its commit index up one entry at a time, and so passes over entries of older terms.
"""

from reference import AppendEntriesArgs, AppendEntriesReply, RequestVoteArgs, RequestVoteReply
from reference import Raft as Reference


class Raft(Reference):
    def request_vote(self, args: RequestVoteArgs) -> RequestVoteReply:
        with self._lock:
            if (self.current_term, self.voted_for) == (args.term, args.candidate_id):
                self._save()
                return RequestVoteReply(self.current_term, vote_granted=True)
        return super().request_vote(args)

    def append_entries(self, args: AppendEntriesArgs) -> AppendEntriesReply:
        with self._lock:
            if self.current_term == args.term and self.voted_for is None:
                self.voted_for = args.leader_id
        return super().append_entries(args)

    def _commit(self, index: int) -> None:
        while self.commit_index < index:
            super()._commit(max(self.commit_index + 1, self.log.base_index))
