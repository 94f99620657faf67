"""A leader goes on leading after its removal is committed.

Written by somebody who expects the operator to shut a removed server down.
"""
# breaks: liveness | thesis §4.2.2: step down once the removal is committed
# caught: library 1 TestRemovedLeaderMembers

from complete import Raft as Complete


class Raft(Complete):
    def _after_commit(self) -> None:
        pass
