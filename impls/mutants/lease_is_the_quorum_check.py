"""A leader has a lease for as long as it leads.

Written by somebody whose leader steps down without a majority. That check comes too late, above all after a pause.
"""
# breaks: safety | thesis §6.4.1: a lease ends an election timeout after the heartbeats
# caught: library 1 TestReadAtOldLeader

from with_lease import Raft as WithLease


class Raft(WithLease):
    def _has_lease(self) -> bool:
        return True
