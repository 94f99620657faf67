"""A leader sends entries only to voters, so a learner never catches up.

Written by somebody who uses one list of peers for elections and for replication.
"""
# breaks: liveness | thesis §4.2.1: a learner gets the log
# caught: library 1 TestLearnersDoNotCountMembers

from complete import Raft as Complete


class Raft(Complete):
    def _followers(self) -> list[int]:
        return self._other_voters()
