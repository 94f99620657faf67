"""A server goes on with a configuration whose entry a later leader has overwritten.

Written by somebody who sets the members when an entry is appended, and forgets the place that deletes entries.
"""
# breaks: safety | thesis §4.1: fall back to the previous configuration
# caught: library 1 TestOverwrittenChangeMembers

from complete import Entry
from complete import Raft as Complete


class Raft(Complete):
    def _store(self, prev: int, entries: list[Entry]) -> None:
        before = self.log.configurations[-1]
        super()._store(prev, entries)
        if self.log.configurations[-1][0] < before[0]:
            self.log.configurations.append(before)
