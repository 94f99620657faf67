"""Faults that come and heal: what may go wrong around a Raft, and a record of the active faults.

A *fault* is a small frozen thing: what it is, in words, and how it begins and ends on a cluster. It tells when it
*bites*, that is, has an effect; one that never did has tested nothing. The package knows clusters and their network,
and nothing of suites and verdicts.

``_rare_events.py`` has the kinds of event at which faults aim, and their chances. ``_each_operation.py`` has the
places of the step ``crash_at_each_operation``.
"""

from raftkit.cluster.faults._each_operation import CrashAfterEachSave, CrashAtEachOperation
from raftkit.cluster.faults._injector import Fault, FaultInjector
from raftkit.cluster.faults._network_faults import RPCS, CutLinks, Delay, Drop, Duplicate
from raftkit.cluster.faults._partition_shapes import (
    SHAPES,
    among_voters,
    around_server,
    between,
    directed,
)
from raftkit.cluster.faults._server_faults import (
    WHENS,
    CrashAtPoint,
    CrashServers,
    FailDisks,
    FailSnapshotReads,
    Freeze,
    SkewClocks,
    StallServices,
)
from raftkit.cluster.network import MessageFilter

__all__ = [
    "RPCS",
    "SHAPES",
    "WHENS",
    "CrashAfterEachSave",
    "CrashAtEachOperation",
    "CrashAtPoint",
    "CrashServers",
    "CutLinks",
    "Delay",
    "Drop",
    "Duplicate",
    "FailDisks",
    "FailSnapshotReads",
    "Fault",
    "FaultInjector",
    "Freeze",
    "MessageFilter",
    "SkewClocks",
    "StallServices",
    "among_voters",
    "around_server",
    "between",
    "directed",
]
