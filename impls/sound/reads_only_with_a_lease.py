"""Reads as with braft's lease: no read sends a message, and none waits. A leader refuses reads until it has committed
an entry of its term, and during a transfer. If a read finds that the lease is over, the leader steps down.

Sound as ``reads_with_a_lease`` is. That lease never returns after a transfer, so here a leader whose transfer has
failed steps down at the next read.
"""

from complete import LEADER
from reads_with_a_lease import Raft as WithLease


class Raft(WithLease):
    def read_index(self) -> int | None:
        with self._lock:
            if self.role != LEADER or self._successor is not None or not self._has_committed_in_term():
                return None
            if self._may_use_lease() and self._has_lease():
                return self.log.commands_at(self.commit_index)
            self._step_down("its lease is over")
            return None
