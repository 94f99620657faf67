"""A leader steps down for any candidate with a later term, also for one that was removed.

Written by somebody who follows Figure 2, which has no removed servers.
"""
# breaks: liveness | thesis §4.2.3: ignore RequestVote while a leader is heard
# caught: library 1 TestRemovedServerDisturbsMembers

from complete import Raft as Complete


class Raft(Complete):
    def _ignores_candidates(self) -> bool:
        return False
