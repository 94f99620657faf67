"""A new leader allows reads before it has committed an entry of its own term.

Written by somebody who knows that a leader has all committed entries. It has them, but its commit index may be old.
"""
# breaks: safety | thesis §6.4, step 1: first commit an entry of the own term
# caught: library 1 TestReadAtNewLeader

from complete import LEADER
from complete import Raft as Complete


class Raft(Complete):
    def read_index(self) -> int | None:
        with self._lock:
            if self.role != LEADER:
                return None
            index = self.log.commands_at(self.commit_index)
            return index if self._confirm_leadership() else None
