"""The folder of a server that has an adapter: a file system in memory, behind Python's own functions for files.

No real file is written. So a run is the same on every machine, leaves nothing behind, and works under isolation. The
world sends each change and each sync to the harness, which decides what a crash leaves (``raftkit.cluster.folders``).

On a full disk, a write that only overwrites ends between two pages of 4,096 bytes, so a small header stays whole.
Permissions, and the folder itself, survive a crash without a sync. A key/value service on such a Raft gets the size
of the commands since its last snapshot from ``raft_state_size()``. sqlite's ``check_same_thread`` is not enforced
while raftkit calls a method of the adapter, nor for a connection that was made with a ``factory``.
"""

from raftkit.worlds.python.folder._hooks import ServerFolder
from raftkit.worlds.python.folder._project import ProjectFiles

__all__ = ["ProjectFiles", "ServerFolder"]
