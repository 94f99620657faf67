"""A snapshot replaces the log, and the server keeps a configuration that it has not seen committed.

Written by somebody who takes a change in the own log for newer than the one in a snapshot.
"""
# breaks: safety | thesis §5.1: load the configuration of the snapshot
# caught: library 1 TestSnapshotReplacesChangeMembers

from complete import InstallSnapshotArgs, Log
from complete import Raft as Complete


class Raft(Complete):
    def _log_after(self, args: InstallSnapshotArgs) -> Log:
        after = super()._log_after(args)
        if self._is_change_open() and not after.entries:
            after.configurations = [(after.base_index, self._members())]
        return after
