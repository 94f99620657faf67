"""A follower votes directly after a restart, although a lease may rest on its last answer.

Written by somebody who keeps the time of the last heartbeat only in memory.
"""
# breaks: safety | thesis §6.4.1: no other leader before the lease is over
# caught: library 1 TestLeaseAfterRestart

from with_lease import Raft as WithLease


class Raft(WithLease):
    def _restore(self) -> None:
        super()._restore()
        self._started_at = float("-inf")
