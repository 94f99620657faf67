"""A leader allows a read at once, without asking whether it still leads.

Written by somebody who thinks that the leader always has the latest state. A deposed leader does not know that it is.
"""
# breaks: safety | thesis §6.4, step 3: a round of heartbeats confirms the leader
# caught: library 1 TestReadAtOldLeader

from complete import Raft as Complete


class Raft(Complete):
    def _confirm_leadership(self) -> bool:
        return True
