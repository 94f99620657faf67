"""``start`` reads the next index under the lock, lets go of it to write its log line, and takes it again to append.

Written by somebody who has learned to hold a lock as shortly as can be. Each step is under the lock, so that this is no
data race; two calls at the same time are given one index.
"""
# breaks: safety | the lab (2B): an index that start() returns is that command's alone
# caught: lab 6 TestConcurrentStarts2B | oracles 2 TestFigure8Unreliable2C | storm 3 TestLateRepliesStorm | chaos 2 TestLateSnapshotsChaos | race 1 TestFigure8Unreliable2C

from typing import Any

from reference import LEADER, Entry, log
from reference import Raft as Reference


class Raft(Reference):
    def start(self, command: Any) -> tuple[int, int, bool]:
        with self._lock:
            if self.role != LEADER:
                return -1, self.current_term, False
            index, term = self.log.last_index + 1, self.current_term
        log.clnt("takes in a command", index=index, term=term)
        with self._lock:
            self.log.append([Entry(term, command)])
            self._save()
            for peer in self._others:
                self._send_entries(peer)
            return index, term, True
