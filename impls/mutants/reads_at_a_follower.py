"""A follower that has just heard its leader allows a read at its own commit index.

Written by somebody who wants to take load off the leader. A follower learns of each commit later than the leader.
"""
# breaks: safety | thesis §6.4: a follower asks the leader for the index
# caught: library 1 TestReadAtFollower

from complete import FOLLOWER
from complete import Raft as Complete


class Raft(Complete):
    def read_index(self) -> int | None:
        with self._lock:
            if self.role == FOLLOWER and self._ignores_candidates():
                return self.log.commands_at(self.commit_index)
        return super().read_index()
