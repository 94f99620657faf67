"""A read looks at its quorum only when an answer comes. If a change leaves one voter, no answer comes any more."""

from complete import Raft as Complete


class Raft(Complete):
    _confirmed = 0

    def _confirm_leadership(self):
        wanted = self._begin_round()
        return self._is_confirmed(wanted) or self._wait_as_leader(lambda: self._confirmed >= wanted)

    def _note_answer(self, peer, sent_in_round):
        super()._note_answer(peer, sent_in_round)
        if self._is_confirmed(sent_in_round):
            self._confirmed = max(self._confirmed, sent_in_round)
