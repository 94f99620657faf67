"""Who waits for whom: the chain of threads behind one that is stuck.

::

    S1's handler at replication.go:24 in AppendEntries [lock] ×1,060
    └ Start holds rf.mu, and waits to send on rf.wake at raft.go:108
    └ sender should read rf.wake, but waits for rf.mu at raft.go:143

A chain states facts, and blames nobody. It is made of the threads' stacks and the syntax of their lines, so it is the
same for a Raft and a service, in Go and in Python. An instrumented run also knows who has taken a lock, and which
threads have ended. With only stacks, the source tells which locks a thread must hold.

``raftkit/explain/instrumented/stuck.py`` says which threads of a Raft are stuck, and
``raftkit/report/failure/rows.py`` lays out the row.

A channel is followed through local variables, as in ``ch := kv.waiters[index]``, and through the arguments of one
call. A loop that waits for its own requests is stuck, such as a ticker that collects votes from a channel for more
than a second. It is shown if the run proves no violation.
"""

from raftkit.explain.waits._chain import Thread, WaitGraph, with_chains
from raftkit.explain.waits._source import Blocking, FileLine, Source

__all__ = ["Blocking", "FileLine", "Source", "Thread", "WaitGraph", "with_chains"]
