"""Servers on a network, what is asked of them, and what they saved.

The cluster talks to a world by the boundary's messages and does not know in which language the
servers are written. It knows nothing of suites.
"""

from raftkit.cluster._chosen_timeouts import ChosenTimeout, TimeoutOrder, place_in_order
from raftkit.cluster._cluster import ApplyObserver, Cluster, ClusterOptions, ClusterTask
from raftkit.cluster._crash_points import CrashPoint
from raftkit.cluster._simulation import Simulation

__all__ = [
    "ApplyObserver",
    "ChosenTimeout",
    "Cluster",
    "ClusterOptions",
    "ClusterTask",
    "CrashPoint",
    "Simulation",
    "TimeoutOrder",
    "place_in_order",
]
