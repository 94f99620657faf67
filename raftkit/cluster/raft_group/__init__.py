"""A Raft group on a cluster: its services, what they have applied, and the checks of the lab's tester."""

from raftkit.cluster.raft_group._applied_logs import AppliedLogs, ApplyObserver
from raftkit.cluster.raft_group._group import RaftGroup
from raftkit.cluster.raft_group._membership import Membership
from raftkit.cluster.raft_group._observed import ObservedGroup
from raftkit.cluster.raft_group._reads import Reads
from raftkit.cluster.raft_group._service import ServiceOptions

__all__ = [
    "AppliedLogs",
    "ApplyObserver",
    "Membership",
    "ObservedGroup",
    "RaftGroup",
    "Reads",
    "ServiceOptions",
]
