"""The clerks of a key/value service of the user's: the calls that a test makes through them, and their checks.

A clerk is the user's code, on a machine of its own. The package knows no suites.

- A server's Raft and its service share a machine. The world reports what passes between them, and ``ObservedGroup``
  turns that into the usual events, so oracles and explanations need no changes. They never see the messages of clerks.
- Faults stay within the lab's model of the network. A call may fail although its handler runs later. A clerk's request
  is never duplicated: with versions, a correct clerk would then return ErrVersion for a Put that took effect.
- ``runner/judging/first_blame.py`` blames Raft or the service by the failure alone.
  ``runner/side_runs/raft_or_service.py`` then repeats the test on the reference. Only a failure in Raft is watched.
"""

from raftkit.cluster.clerks._clerks import PATIENCE_NS, CallKind, Clerks

__all__ = ["PATIENCE_NS", "CallKind", "Clerks"]
