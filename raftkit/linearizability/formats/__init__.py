"""Histories from elsewhere: JSON, tables, and those that Jepsen and Knossos write.

All say, in words of their own, who asked for what, when, and what became of it. Here that becomes operations, and
the model that fits them.
"""

from raftkit.linearizability.formats._history_file import HistoryFile, read_history

__all__ = ["HistoryFile", "read_history"]
