"""A shortened log goes to the disk first, and into memory afterwards. And each change of the term is saved by itself.

So at a save, the fields are not always what the disk gets. A new term is saved with the last term's vote, which can
only make the server refuse a candidate.
"""

import msgspec
from reference import FOLLOWER, Log
from reference import Raft as Reference


class Raft(Reference):
    def snapshot(self, index: int, snapshot: bytes) -> None:
        with self._lock:
            if self.log.base_index < index <= self.commit_index:
                rest = self.log.compacted(index)
                self._write(rest, snapshot)
                self.log = rest

    def _write(self, rest: Log, snapshot: bytes) -> None:
        state = (self.current_term, self.voted_for, rest.base_index, rest.base_term, rest.encoded)
        self._persister.save_state_and_snapshot(msgspec.msgpack.encode(state), snapshot)

    def _observe_term(self, term: int) -> None:
        if term > self.current_term:
            self.current_term, self.role = term, FOLLOWER
            self._save()
            self.voted_for = None
            self._save()
