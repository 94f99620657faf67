"""A lease lasts the whole election timeout, although clocks may drift.

Written by somebody whose clocks have always been right.
"""
# breaks: safety | thesis §6.4.1, Figure 6.3: divide the timeout by the bound on drift
# caught: library 1 TestLeaseWithWrongClocks

from complete import ELECTION_TIMEOUT_SECONDS
from with_lease import Raft as WithLease


class Raft(WithLease):
    def _lease_seconds(self) -> float:
        return ELECTION_TIMEOUT_SECONDS[0]
