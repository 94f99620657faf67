"""A leader that no majority answers steps down in its own term, and forgets that it has voted for itself.

Written by somebody who has one function that makes a follower, and clears the vote in it. Another candidate of the same term gets it then.
"""
# breaks: safety | Raft §5.2, Figure 2: one vote in a term
# caught: lab - | oracles 10 TestManyElections2A | storm 2 TestSnapshotCrashStorm | chaos 1 TestLostQuorumChaos

import threading
import time
from typing import Any

from reference import FOLLOWER, LEADER, AppendEntriesArgs, AppendEntriesReply
from reference import Raft as Reference

QUORUM_SECONDS = 0.5


class Raft(Reference):
    def __init__(self, *given: Any) -> None:
        self._answered: set[int] = set()
        super().__init__(*given)
        threading.Thread(target=self._run_quorum_check, daemon=True).start()

    def _on_appended(self, peer: int, args: AppendEntriesArgs, reply: AppendEntriesReply | None) -> None:
        if reply is not None:
            self._answered.add(peer)
        super()._on_appended(peer, args, reply)

    def _run_quorum_check(self) -> None:
        while not self._is_dead:
            time.sleep(QUORUM_SECONDS)
            with self._lock:
                if self.role == LEADER and 2 * (1 + len(self._answered)) <= len(self._peers):
                    self.role, self.voted_for = FOLLOWER, None
                    self._save()
                self._answered = set()
