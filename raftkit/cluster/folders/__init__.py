"""The servers' own folders, as the harness keeps them: which changes are durable, and what a crash leaves."""

from raftkit.cluster.folders._folders import COPY, CrashedFolder, Folders
from raftkit.cluster.folders._saved import FolderMoment, MadeChange

__all__ = ["COPY", "CrashedFolder", "FolderMoment", "Folders", "MadeChange"]
