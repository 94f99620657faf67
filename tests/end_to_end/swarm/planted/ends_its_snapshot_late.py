"""A server needs 20 ms for its own snapshot, and saves it even if it has installed a newer one meanwhile."""

import time

from reference import Raft as Reference


class Raft(Reference):
    def snapshot(self, index, snapshot):
        with self._lock:
            if not self.log.base_index < index <= self.commit_index:
                return
        time.sleep(0.02)
        with self._lock:
            if self.log.base_index < index:
                self.log = self.log.compacted(index)
            self._save(snapshot)
