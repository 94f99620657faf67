"""The answers of learners count for a read.

Written by somebody who added learners later, and looked only at the places that count votes and copies.
"""
# breaks: safety | thesis §6.4, step 3, and §4.2.1: only voters count
# caught: library 1 TestReadWithLearners

from complete import Raft as Complete


class Raft(Complete):
    def _is_confirmed(self, wanted: int) -> bool:
        return 2 * len(self._have_answered(wanted)) > len(self._members().voters)
