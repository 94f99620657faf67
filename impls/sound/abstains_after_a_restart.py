"""A granted vote is not saved, only its term. So a restarted server takes its vote in that term for given."""

from reference import Raft as Reference
from reference import RequestVoteArgs, RequestVoteReply


class Raft(Reference):
    def _restore(self) -> None:
        super()._restore()
        self.voted_for = self._me

    def request_vote(self, args: RequestVoteArgs) -> RequestVoteReply:
        with self._lock:
            self._observe_term(args.term)
            is_free = args.term == self.current_term and self.voted_for in (None, args.candidate_id)
            ours = (self.log.term_at(self.log.last_index), self.log.last_index)
            is_granted = is_free and (args.last_log_term, args.last_log_index) >= ours
            if is_granted:
                self.voted_for = args.candidate_id
                self._postpone_election()
            return RequestVoteReply(self.current_term, is_granted)
