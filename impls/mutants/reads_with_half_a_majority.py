"""A read needs answers from half of the voters, rounded down, the leader among them.

Written by somebody who needs n // 2 followers, and then counts the leader as one of them.
"""
# breaks: safety | thesis §6.4, step 3: answers from a majority
# caught: library 1 TestReadInMinority

from complete import Raft as Complete


class Raft(Complete):
    def _is_confirmed(self, wanted: int) -> bool:
        voters = self._members().voters
        return len(self._have_answered(wanted).intersection(voters)) >= max(
            len(voters) // 2, min(len(voters), 2)
        )
