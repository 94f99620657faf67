"""The machines of a test: servers on a network, their clocks and their disks.

The cluster exchanges messages with a world, and does not know in which language the servers are written.
``raft_group`` makes a Raft group of some servers. Neither knows anything of suites.
"""

from raftkit.cluster._app_facts import Saving
from raftkit.cluster._chosen_timeouts import ChosenTimeout, TimeoutOrder, place_in_order
from raftkit.cluster._cluster import Cluster, ClusterOptions, ClusterTask
from raftkit.cluster._simulation import Simulation, Slowness
from raftkit.cluster._world_output import CrashPoint

__all__ = [
    "ChosenTimeout",
    "Cluster",
    "ClusterOptions",
    "ClusterTask",
    "CrashPoint",
    "Saving",
    "Simulation",
    "Slowness",
    "TimeoutOrder",
    "place_in_order",
]
