"""The lease is measured in heartbeats, and not by a clock.

Written by somebody whose Raft knows time only as ticks. While the process stands still, no tick comes.
"""
# breaks: safety | thesis §6.4.1: a lease needs a clock with bounded drift
# caught: library 1 TestReadAfterPause

from complete import HEARTBEAT_SECONDS
from with_lease import Raft as WithLease


class Raft(WithLease):
    _ticks = 0

    def _send_heartbeats(self) -> None:
        self._ticks += 1
        super()._send_heartbeats()

    def _now(self) -> float:
        return (self._ticks + 1) * HEARTBEAT_SECONDS
