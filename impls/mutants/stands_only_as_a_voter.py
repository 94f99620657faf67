"""A server stops standing for election as soon as its removal is in its log, committed or not.

Written by somebody who does not want removed servers to disturb.
"""
# breaks: liveness | thesis §4.2.2, Figure 4.6: a removed server may have to lead
# caught: library 1 TestRemovedServerStandsMembers

from complete import LEADER
from complete import Raft as Complete


class Raft(Complete):
    def _on_timeout(self) -> None:
        if self.role == LEADER or self._me in self._members().voters:
            super()._on_timeout()
        else:
            self._postpone_election()
