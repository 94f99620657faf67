"""A snapshot gets the last configuration of the whole log, also if its entry lies behind the snapshot.

Written by somebody who saves the members that the server uses at that moment.
"""
# breaks: safety | thesis §5.1: the configuration as of the last included index
# caught: library 1 TestOverwrittenAfterSnapshotMembers

from complete import Log
from complete import Raft as Complete


class Raft(Complete):
    def snapshot(self, index: int, snapshot: bytes) -> None:
        with self._lock:
            last = self.log.index_of_command(index)
            if self.log.base_index < last <= self.commit_index:
                tail = self.log.between(last + 1, self.log.last_index)
                self.log = Log(last, self.log.term_at(last), index, self._members(), tail)
                self._save(snapshot)
