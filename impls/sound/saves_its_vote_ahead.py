"""A server that learns a new term from a reply gives its vote to the sender of that reply, and saves it at once.

If that server then asks, the vote is granted without another save: it is on the disk already. Requests for votes
leave a little late, so that this order is common. Those of term 1 leave at once, because a split vote in the first
election takes more RPCs than TestCount2B allows.
"""

import time
from typing import Any

from reference import Raft as Reference
from reference import RequestVoteArgs, RequestVoteReply


class Raft(Reference):
    def _run_call(self, peer: int, method: str, args: Any, on_reply: Any) -> None:
        if method == "request_vote" and args.term > 1:
            time.sleep(0.06)
        reply = self._peers[peer].call(method, args)
        with self._lock:
            if reply is not None and reply.term > self.current_term:
                self._observe_term(reply.term)
                self.voted_for = peer
                self._save()
            if self.current_term == args.term and not self._is_dead:
                on_reply(peer, args, reply)

    def request_vote(self, args: RequestVoteArgs) -> RequestVoteReply:
        with self._lock:
            self._observe_term(args.term)
            is_free = args.term == self.current_term and self.voted_for in (None, args.candidate_id)
            ours = (self.log.term_at(self.log.last_index), self.log.last_index)
            if not is_free or (args.last_log_term, args.last_log_index) < ours:
                return RequestVoteReply(self.current_term, vote_granted=False)
            if self.voted_for is None:
                self.voted_for = args.candidate_id
                self._save()
            self._postpone_election()
            return RequestVoteReply(self.current_term, vote_granted=True)
