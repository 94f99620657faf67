"""A leader begins a change although the previous one is not committed.

Written by somebody who leaves it to the operator to wait for each change.
"""
# breaks: safety | thesis §4.1: one change at a time
# caught: library 1 TestCutOffLeaderMembers

from complete import Raft as Complete


class Raft(Complete):
    def _is_change_open(self) -> bool:
        return False
