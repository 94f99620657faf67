"""A leader that has removed itself still counts itself.

Written by somebody who begins each count at one.
"""
# breaks: safety | thesis §4.2.2: a removed leader does not count itself
# caught: library 1 TestRemovedLeaderMembers

from collections.abc import Collection

from complete import Raft as Complete


class Raft(Complete):
    def _is_majority(self, servers: Collection[int]) -> bool:
        return 2 * (1 + sum(voter in servers for voter in self._other_voters())) > len(self._members().voters)
