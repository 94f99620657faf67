"""The servers' own folders, as the harness keeps them: which changes are durable, and what a crash leaves."""

from raftkit.cluster.folders._folders import Folders

__all__ = ["Folders"]
