"""A leader uses its lease again when it has given up a transfer.

Written by somebody who takes a transfer for failed after an election timeout. TimeoutNow may still arrive.
"""
# breaks: safety | thesis §6.4.1: give up the lease before a transfer
# caught: library 1 TestLeaseAfterLateTransfer

from with_lease import Raft as WithLease


class Raft(WithLease):
    def _may_use_lease(self) -> bool:
        return self._successor is None
