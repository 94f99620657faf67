"""How the services above the servers behave, and which faults of a Raft they allow."""

import msgspec

from raftkit.cluster.raft_group._snapshot_bytes import SnapshotSizes
from raftkit.course.testers import OWN_TESTER, ApplyFault, Tester

SNAPSHOT_EVERY = 10


class ServiceOptions(msgspec.Struct, frozen=True, kw_only=True):
    """How the services of a group behave.

    Attributes:
        snapshots: Whether a service makes snapshots.
        every: After how many applied entries it makes the next.
        sizes: Draws the sizes to which snapshots are padded; None for no padding.
        staggered: Whether each service makes its snapshots at different indexes.
        slow: Whether one service at a time is slow for some entries.
        tester: The tester whose service they stand for.
        is_as_course: Whether they allow all that this tester does not notice.
        sees_late_applies: Whether a server's threads go on after its crash, as under the course's tester.
    """

    snapshots: bool = False
    every: int = SNAPSHOT_EVERY
    sizes: SnapshotSizes | None = None
    staggered: bool = False
    slow: bool = False
    tester: Tester = OWN_TESTER
    is_as_course: bool = False
    sees_late_applies: bool = True

    @property
    def missed(self) -> ApplyFault:
        """The faults that the course's tester does not notice in this test."""
        return self.tester.misses_with_snapshots if self.snapshots else self.tester.misses

    @property
    def allowed(self) -> ApplyFault:
        """The faults that get only a warning."""
        return self.tester.allows | self.missed if self.is_as_course else self.tester.allows
