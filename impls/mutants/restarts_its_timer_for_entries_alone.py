"""Only an AppendEntries with entries resets the election timer: after a quiet moment, followers stand against a leader
that they hear.

Written by somebody who resets the timer where new entries are appended.
"""
# breaks: liveness | Raft §5.2, Figure 2: heartbeats prevent elections
# caught: lab 5 TestFigure8Unreliable2C | oracles 5 TestFigure8Unreliable2C | storm - | chaos 1 TestFigure7Chaos

from reference import Entry
from reference import Raft as Reference


class Raft(Reference):
    def _follow(self, term: int) -> None:
        election_at = self._election_at
        super()._follow(term)
        self._election_at = election_at

    def _store(self, prev: int, entries: list[Entry]) -> None:
        super()._store(prev, entries)
        if entries:
            self._postpone_election()
