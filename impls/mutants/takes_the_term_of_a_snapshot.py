"""A follower that installs a snapshot sets its current term to the snapshot's last term.

Written by somebody who loads a leader's snapshot with the code that loads one at a restart. The next heartbeat corrects
the term, so the bug seldom shows.
"""
# breaks: safety | Raft §5.1: a server's term only grows
# caught: lab - | oracles 1 TestSnapshotInstallUnreliable2D | storm 1 TestSnapshotStorm | chaos 1 TestSnapshotOfOldTermChaos

from reference import Raft as Reference


class Raft(Reference):
    def _install(self, index: int, term: int, data: bytes) -> None:
        if term != self.current_term:
            self.current_term, self.voted_for = term, None
        super()._install(index, term, data)
