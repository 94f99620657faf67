"""Sound: a snapshot travels at 10 kB a second. The lab's tests accept that, because their snapshots are small."""

import threading
import time

from reference import HEARTBEAT_SECONDS
from sends_snapshots_in_pieces import Raft as InPieces


class Raft(InPieces):
    def _send_piece(self, peer, offset):
        self._moved_at[peer] = time.monotonic()
        whole = self._outgoing[peer]
        threading.Thread(target=self._send_later, args=(peer, offset, whole), daemon=True).start()

    def _send_later(self, peer, offset, whole):
        time.sleep(HEARTBEAT_SECONDS if offset else 0)
        with self._lock:
            if self._outgoing.get(peer) is whole and not self._is_dead:
                super()._send_piece(peer, offset)
