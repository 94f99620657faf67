"""A candidate that has a majority starts a thread which makes it the leader, of whatever term it is by then.

Written by somebody who keeps handlers of replies short. The term may be over, or have another leader, when the thread gets the lock.
"""
# breaks: safety | Raft §5.2: a leader is elected in its own term
# caught: lab - | oracles - | storm - | chaos 6 TestOldAcknowledgementChaos

import threading

from reference import LEADER
from reference import Raft as Reference


class Raft(Reference):
    def _count_vote(self, voter: int) -> None:
        self._votes.add(voter)
        if 2 * len(self._votes) > len(self._peers):
            threading.Thread(target=self._run_inauguration, daemon=True).start()

    def _run_inauguration(self) -> None:
        with self._lock:
            if self.role != LEADER:
                super()._count_vote(self._me)
