"""read_index returns the index of an entry, and not the number of a command.

Written by somebody who forgot that the service never sees a no-op. Further commands hide the bug; without them, the
read waits for ever.
"""
# breaks: liveness | the contract: read_index counts as the service does
# caught: library 1 TestReadWithoutWrites

from complete import Raft as Complete


class Raft(Complete):
    def read_index(self) -> int | None:
        index = super().read_index()
        with self._lock:
            return None if index is None else self.commit_index
