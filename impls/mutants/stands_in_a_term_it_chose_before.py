"""The ticker chooses the term of an election and starts a thread for it; the thread stands in that term, whatever has happened since.

Written by somebody who writes ``start_election(self.current_term + 1)``. Meanwhile this server may have voted for another candidate of
that term, or have gone beyond it.
"""
# breaks: safety | Raft §5.2, Figure 2: one vote in a term
# caught: lab - | oracles - | storm - | chaos 1 TestFrozenLeaderChaos

import threading

from reference import Raft as Reference


class Raft(Reference):
    def _stand_for_election(self) -> None:
        self._postpone_election()
        threading.Thread(target=self._run_election, args=(self.current_term + 1,), daemon=True).start()

    def _run_election(self, term: int) -> None:
        with self._lock:
            self.current_term = term - 1
            super()._stand_for_election()
            self._request_votes()
