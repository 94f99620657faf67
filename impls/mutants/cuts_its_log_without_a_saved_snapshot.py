"""If the save of a snapshot fails, the error is only logged, and the log is cut all the same.

Written by somebody who takes a snapshot for an optimization that may fail. The next save stores the short log beside the
old snapshot.
"""
# breaks: safety | Raft §7: entries are discarded only when their snapshot is saved
# caught: lab - | oracles - | storm - | chaos 1 TestSnapshotNotSavedChaos

from reference import Raft as Reference

from raftkit.contract import log


class Raft(Reference):
    def snapshot(self, index: int, snapshot: bytes) -> None:
        try:
            super().snapshot(index, snapshot)
        except OSError as error:
            log.erro("cannot save the snapshot", error=str(error))
