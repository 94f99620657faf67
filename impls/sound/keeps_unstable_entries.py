"""As in etcd, a follower's new entries wait in a list `unstable`. They are saved, and only then move to the log.

So at a save, the log lacks entries that the disk gets.
"""

import msgspec
from reference import Entry
from reference import Raft as Reference


class Raft(Reference):
    def _store(self, prev: int, entries: list[Entry]) -> None:
        for index, entry in enumerate(entries, prev + 1):
            if index > self.log.last_index or self.log.term_at(index) != entry.term:
                self.log.truncate(index)
                self.unstable = entries[index - prev - 1 :]
                self._stabilize()
                return

    def _stabilize(self) -> None:
        log = self.log
        state = (
            self.current_term,
            self.voted_for,
            log.base_index,
            log.base_term,
            log.entries + self.unstable,
        )
        self._persister.save_raft_state(msgspec.msgpack.encode(state))
        log.append(self.unstable)
        self.unstable = []
