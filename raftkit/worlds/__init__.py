"""Where implementations run.

A *world* runs the servers' code; the harness keeps time, network and storage. They meet by the
messages of ``messages`` and nothing else, so that a world can be a part of this process, a sandboxed
child, or a program in another language. The world knows nothing of links, suites or verdicts.

``python/`` runs a Raft in Python. ``app/`` builds on it, and runs an unchanged program with sockets, gRPC or HTTP.
``in_process.py`` chooses between these two, and ``sandbox/`` runs either in a locked child. ``go/`` runs a Go lab, and
``program/`` a program in any language.
"""

from raftkit.worlds.messages import AfterKillState, GrownList, StuckThread, World
from raftkit.worlds.per_server import PerServerWorld, SingleServerWorld

__all__ = ["AfterKillState", "GrownList", "PerServerWorld", "SingleServerWorld", "StuckThread", "World"]
