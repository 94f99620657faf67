"""A vote is saved in two steps, its term before its candidate, and a vote that was given is given again without a look at the log.

Written by somebody whose storage holds one value under each key. After a crash between the two steps, the candidate
of an earlier term has the vote of this term.
"""
# breaks: safety | Raft §5.4.1, Figure 2: a vote only for a log that is at least as up-to-date
# caught: lab - | oracles - | storm - | chaos 1 TestCrashWhileVotingChaos

from reference import CANDIDATE, FOLLOWER, RequestVoteArgs, RequestVoteReply
from reference import Raft as Reference


class Raft(Reference):
    """``voted_for`` holds the term and the candidate of the last vote, as term * 100 + candidate."""

    def _last_vote(self) -> tuple[int, int]:
        return divmod(self.voted_for or 0, 100)

    def _save_vote(self, candidate: int) -> None:
        for saved in (self._last_vote()[1], candidate):
            self.voted_for = self.current_term * 100 + saved
            self._save()

    def _observe_term(self, term: int) -> None:
        if term > self.current_term:
            self.current_term, self.role = term, FOLLOWER
            self._save()

    def _stand_for_election(self) -> None:
        self.current_term += 1
        self.role = CANDIDATE
        self._save_vote(self._me)
        self._postpone_election()
        self._votes = set()
        self._count_vote(self._me)

    def request_vote(self, args: RequestVoteArgs) -> RequestVoteReply:
        with self._lock:
            self._observe_term(args.term)
            term, candidate = self._last_vote()
            ours = (self.log.term_at(self.log.last_index), self.log.last_index)
            if term == self.current_term:
                is_granted = args.term == term and args.candidate_id == candidate
            else:
                is_granted = (
                    args.term == self.current_term and (args.last_log_term, args.last_log_index) >= ours
                )
            if is_granted:
                self._save_vote(args.candidate_id)
                self._postpone_election()
            return RequestVoteReply(self.current_term, is_granted)
