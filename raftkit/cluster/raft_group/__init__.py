"""A Raft group on a cluster: its services, what they have applied, and the checks of the lab's tester.

``Cluster`` knows nothing of terms or logs. A ``RaftGroup`` is some of its servers, and only ``Quorum`` and
``Configuration`` compute majorities. Each group has its own oracles, which get only the events of its members. Suites
cannot name several groups yet, so sharded services need ``gotest``.

Reads and changes of members:

- A world sends ``Declared`` with the optional parts that a Raft has, and ``Invoke`` calls them. A test that ``needs`` a
  missing part is not applicable. Other tests have none of these events, listeners and tasks.
- In a test with ``voters``, all servers run from the start; those outside the configuration are spare. ``Membership``
  asks for changes, and reads each server's configuration five times a second. The tester's checks wait for the members
  that the latest leader has reported.
- Oracles do not trust these reports. ``oracles/shared/configurations.py`` finds the configurations that a server may
  use, and a majority of any of them is accepted. If an entry on the way was never sent, nothing is judged.
"""

from raftkit.cluster.raft_group._group import RaftGroup
from raftkit.cluster.raft_group._membership import Membership
from raftkit.cluster.raft_group._observed import ObservedGroup
from raftkit.cluster.raft_group._service import SNAPSHOT_EVERY, ServiceOptions
from raftkit.cluster.raft_group._snapshot_bytes import SnapshotSizes

__all__ = ["SNAPSHOT_EVERY", "Membership", "ObservedGroup", "RaftGroup", "ServiceOptions", "SnapshotSizes"]
