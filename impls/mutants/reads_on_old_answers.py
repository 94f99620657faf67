"""Every answer that arrives after a read confirms the read, whenever its request was sent.

Written by somebody who counts answers to heartbeats, and has no number that ties an answer to its request.
"""
# breaks: safety | thesis §6.4, step 3: a new round of heartbeats
# caught: library 1 TestReadAfterOldAnswers

from complete import Raft as Complete


class Raft(Complete):
    def _note_answer(self, peer: int, sent_in_round: int) -> None:
        super()._note_answer(peer, self._round)
