"""Learners count for a majority like voters.

Written by somebody who counts the servers that get entries.
"""
# breaks: safety | thesis §4.2.1: a learner counts for no majority
# caught: library 1 TestLearnersDoNotCountMembers

from collections.abc import Collection

from complete import Raft as Complete


class Raft(Complete):
    def _is_majority(self, servers: Collection[int]) -> bool:
        members = {*self._members().voters, *self._members().learners}
        return 2 * len(members.intersection(servers)) > len(members)
