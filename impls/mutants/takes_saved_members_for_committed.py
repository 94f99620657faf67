"""After a restart, the last configuration in the log can never be taken back.

Written by somebody who keeps a committed and a latest configuration, and sets both from the saved log.
"""
# breaks: safety | thesis §4.1: fall back to the previous configuration
# caught: library 1 TestOverwrittenAfterRestartMembers

from complete import Raft as Complete


class Raft(Complete):
    def _restore(self) -> None:
        super()._restore()
        self.log.configurations = [(self.log.base_index, self._members())]
