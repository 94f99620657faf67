"""After each acknowledgement a thread looks what a majority has, and commits it, also when this server is a follower by then.

Written by somebody who has heard that a commit may come later. What followers had in an earlier term says nothing about the log
that this server has been given since.
"""
# breaks: safety | Raft §5.3, Figure 2: a leader commits what it has replicated
# caught: lab - | oracles - | storm - | chaos - | race -
# missed: its thread must be late while a new leader replaces the very entry that a majority had: no test aims at that

import threading

from reference import Raft as Reference


class Raft(Reference):
    def _advance_commit_index(self) -> None:
        threading.Thread(target=self._run_commit, daemon=True).start()

    def _run_commit(self) -> None:
        with self._lock:
            super()._advance_commit_index()
