"""A read joins the round of an earlier read, if that round is still under way.

Written by somebody who has read that one round may serve many reads. It may, if they all arrived before it began.
"""
# breaks: safety | thesis §6.4, step 3: a new round of heartbeats
# caught: library 1 TestReadAfterOldAnswers

from complete import Raft as Complete


class Raft(Complete):
    def _begin_round(self) -> int:
        is_open = self._round > 0 and not self._is_confirmed(self._round)
        return self._round if is_open else super()._begin_round()
