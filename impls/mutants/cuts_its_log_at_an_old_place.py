"""How many entries a snapshot replaces is computed first, and they are cut off when the lock has been taken again.

Written by somebody who computes before taking a lock. A snapshot of the leader's may have come in between, and replaced them already.
"""
# breaks: safety | Raft §7: a snapshot replaces the entries up to its last index, and no others
# caught: lab - | oracles - | storm - | chaos 10 TestTwoSnapshotsChaos | race -

from reference import Log
from reference import Raft as Reference


class Raft(Reference):
    def snapshot(self, index: int, snapshot: bytes) -> None:
        with self._lock:
            count = index - self.log.base_index
            if not 0 < count <= self.commit_index - self.log.base_index:
                return
            term = self.log.term_at(index)
        with self._lock:
            self.log = Log(index, term, self.log.entries[count:])
            self._save(snapshot)
