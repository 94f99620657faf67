"""The constructor returns at once. A thread reads the saved state, and holds the lock until it has done so.

For a moment, a restarted server has term 0 and an empty log. Nobody can see that.
"""

import threading
from collections.abc import Sequence

from reference import Raft as Reference

from raftkit.contract import ApplyChannel, Peer, Persister


class Raft(Reference):
    def __init__(self, peers: Sequence[Peer], me: int, persister: Persister, apply_ch: ApplyChannel) -> None:
        super().__init__(peers, me, persister, apply_ch)
        threading.Thread(target=self._run_restore, name="restore", daemon=True).start()

    def _restore(self) -> None:
        self._lock.acquire()

    def _run_restore(self) -> None:
        super()._restore()
        self.commit_index = self.last_applied = self.log.base_index
        self._lock.release()
