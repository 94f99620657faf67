"""A leader keeps its lease when it transfers its leadership.

Written by somebody who added transfers and leases at different times. A transfer lets followers vote at once.
"""
# breaks: safety | thesis §6.4.1: give up the lease before a transfer
# caught: library 1 TestReadAfterTransfer

from with_lease import Raft as WithLease


class Raft(WithLease):
    def _may_use_lease(self) -> bool:
        return True
