"""``snapshot`` returns at once, and leaves the work to a new thread. So the service never waits for the lock."""

import threading

from reference import Raft as Reference


class Raft(Reference):
    def snapshot(self, index: int, snapshot: bytes) -> None:
        threading.Thread(target=super().snapshot, args=(index, snapshot), daemon=True).start()
