"""A server refuses its vote unless it is a voter in its own configuration, which may be out of date.

Written by somebody who knows that learners do not vote.
"""
# breaks: liveness | thesis §4.1: the caller's configuration decides
# caught: library 1 TestNewVoterVotesMembers

from complete import Raft as Complete
from complete import RequestVoteArgs, RequestVoteReply


class Raft(Complete):
    def request_vote(self, args: RequestVoteArgs) -> RequestVoteReply:
        if self._me not in self.get_members().voters:
            return RequestVoteReply(self.get_state()[0], vote_granted=False)
        return super().request_vote(args)
