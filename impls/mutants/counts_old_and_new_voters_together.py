"""In a joint configuration, a majority of all old and new voters together is enough.

Written by somebody who reads "old and new" as the union of both sets.
"""
# breaks: safety | thesis §4.3: a majority of the old voters, and one of the new
# caught: library 1 TestSeveralAtOnceMembers

from collections.abc import Collection

from joint import Raft as Joint


class Raft(Joint):
    def _is_majority(self, servers: Collection[int]) -> bool:
        voters = {*self._members().voters, *self._members().old_voters}
        return 2 * len(voters.intersection(servers)) > len(voters)
