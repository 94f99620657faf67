"""After a restart, a server uses the voters that its constructor got.

Written by somebody who reads the members from a file of settings.
"""
# breaks: safety | thesis §4.1: a server uses the last configuration in its log
# caught: library 1 TestRestartMembers

from complete import Raft as Complete


class Raft(Complete):
    def _restore(self) -> None:
        first = self._members()
        super()._restore()
        self.log.configurations = [(self.log.base_index, first)]
