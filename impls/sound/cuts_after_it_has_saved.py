"""A snapshot is saved with its index and the whole log, and the log is cut afterwards, as in etcd.

A restart may find entries that the snapshot covers. It knows the snapshot's index, so it cuts them off then.
"""

import msgspec
from reference import Entry, Log
from reference import Raft as Reference


class Raft(Reference):
    def snapshot(self, index: int, snapshot: bytes) -> None:
        with self._lock:
            if self.log.base_index < index <= self.commit_index:
                self.covered = index
                self._save(snapshot)
                self.log = self.log.compacted(index)
                self._save()

    def _save(self, snapshot: bytes | None = None) -> None:
        log = self.log
        state = (self.current_term, self.voted_for, self.covered, log.base_index, log.base_term, log.encoded)
        data = msgspec.msgpack.encode(state)
        if snapshot is None:
            self._persister.save_raft_state(data)
        else:
            self._persister.save_state_and_snapshot(data, snapshot)

    def _restore(self) -> None:
        self.covered = 0
        if state := self._persister.read_raft_state():
            saved = msgspec.msgpack.decode(state, type=tuple[int, int | None, int, int, int, list[Entry]])
            self.current_term, self.voted_for, self.covered, base_index, base_term, entries = saved
            self.log = Log(base_index, base_term, entries)
            if self.covered > base_index:
                self.log = self.log.compacted(self.covered)
