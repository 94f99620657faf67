"""A candidate sends its requests first, and then saves its term and vote. A follower saves at each heartbeat.

Sound: the candidate counts no vote until its save is done. If it crashes before that, nothing has rested on its own
vote, and it may give the vote of that term to another server.
"""

import time

from reference import CANDIDATE
from reference import Raft as Reference

WRITE_SECONDS = 0.001


class Raft(Reference):
    def _stand_for_election(self) -> None:
        self.current_term += 1
        self.role = CANDIDATE
        self.voted_for = self._me
        self._votes = set()
        self._postpone_election()
        self._request_votes()
        time.sleep(WRITE_SECONDS)  # under the lock, so the replies wait
        self._save()
        self._count_vote(self._me)

    def _follow(self, term: int) -> None:
        super()._follow(term)
        self._save()
