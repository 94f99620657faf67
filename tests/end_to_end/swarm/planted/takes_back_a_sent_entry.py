"""A leader sends an entry while it saves it, and removes the entry if the save fails."""

from reference import LEADER, Entry
from reference import Raft as Reference


class Raft(Reference):
    def start(self, command):
        with self._lock:
            if self.role != LEADER:
                return -1, self.current_term, False
            self.log.append([Entry(self.current_term, command)])
            index = self.log.last_index
            for peer in self._others:
                if not self._is_busy[peer]:
                    self._send_entries(peer)
            try:
                self._save()
            except OSError:
                self.log.truncate(index)
                self.next_index = [min(each, index) for each in self.next_index]
                return -1, self.current_term, False
            return index, self.current_term, True
