"""A leader goes to any set of voters in one step.

Written by somebody who takes a list of voters, and checks only that it is not empty.
"""
# breaks: safety | thesis §4.1, Figure 4.2: one voter at a time
# caught: library 1 TestSeveralAtOnceMembers

from complete import Members
from complete import Raft as Complete


class Raft(Complete):
    def _is_allowed(self, wanted: Members) -> bool:
        return bool(wanted.voters)
