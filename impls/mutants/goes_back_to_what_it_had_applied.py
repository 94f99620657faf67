"""The applier notes how far it is once the service has taken all entries, though a snapshot may have come meanwhile.

Written by somebody who counts an entry as applied only when the service has it.
"""
# breaks: safety | Raft §7: after a snapshot, a server goes on with the entry behind it
# caught: lab 16 TestSnapshotBasic2D | oracles 16 TestSnapshotBasic2D | storm 3 TestSlowServiceStorm | chaos 7 TestSnapshotAmongEntriesChaos

from reference import ApplyMsg
from reference import Raft as Reference


class Raft(Reference):
    def _install(self, index: int, term: int, data: bytes) -> None:
        super()._install(index, term, data)
        self.last_applied = index

    def _run_applier(self) -> None:
        while True:
            with self._lock:
                while not (self._is_dead or self._snapshot_to_apply or self.last_applied < self.commit_index):
                    self._applier_wakes.wait()
                if self._is_dead:
                    return
                if message := self._snapshot_to_apply:
                    self._snapshot_to_apply = None
                    messages, last = [message], self.last_applied
                else:
                    first, last = self.last_applied + 1, self.commit_index
                    entries = enumerate(self.log.between(first, last), first)
                    messages = [ApplyMsg(True, entry.command, index) for index, entry in entries]
            for message in messages:
                self._apply_ch.put(message)
            with self._lock:
                self.last_applied = last
