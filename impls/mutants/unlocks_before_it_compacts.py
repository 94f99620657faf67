"""``snapshot`` checks that the snapshot is new, releases the lock, and takes it again to compact the log.

Written by somebody who keeps critical sections short. A leader's newer snapshot may arrive in between.
"""
# breaks: safety | Raft §7: a snapshot never replaces a newer one
# caught: lab - | oracles - | storm 5 TestSnapshotStorm

from reference import Raft as Reference


class Raft(Reference):
    def snapshot(self, index: int, snapshot: bytes) -> None:
        with self._lock:
            if not self.log.base_index < index <= self.commit_index:
                return
        with self._lock:
            self.log = self.log.compacted(index)
            self._save(snapshot)
