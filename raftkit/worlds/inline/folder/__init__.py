"""The folder of a server that has an adapter: a file system in memory, behind Python's own functions for files.

No real file is written. So a run is the same on every machine, leaves nothing behind, and works under isolation. The
world sends each change and each sync to the harness, which decides what a crash leaves (``raftkit.cluster.folders``).
"""

from raftkit.worlds.inline.folder._hooks import ServerFolder
from raftkit.worlds.inline.folder._project import ProjectFiles

__all__ = ["ProjectFiles", "ServerFolder"]
