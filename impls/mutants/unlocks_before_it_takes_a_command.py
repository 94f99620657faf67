"""``start`` asks ``get_state`` whether this server leads, and then takes the lock again to append.

Written by somebody who reuses what is there. The entry may get a term that another server leads.
"""
# breaks: safety | Raft §5.2: a server appends commands in terms that it leads
# caught: lab - | oracles - | storm 1 TestLateRepliesStorm

from typing import Any

from reference import Entry
from reference import Raft as Reference


class Raft(Reference):
    def start(self, command: Any) -> tuple[int, int, bool]:
        term, leads = self.get_state()
        if not leads:
            return -1, term, False
        with self._lock:
            self.log.append([Entry(self.current_term, command)])
            self._save()
            self._ticker_wakes.notify()
            return self.log.last_index, self.current_term, True
