"""A leader counts its majority after a command and after a reply, but not after a change.

Written by somebody who expects a reply to each configuration. A leader that is the last voter gets none.
"""
# breaks: liveness | thesis §4.1: a configuration takes effect as soon as it is in the log
# caught: library 1 TestLastVoterMembers

from complete import MEMBERS, Entry
from complete import Raft as Complete


class Raft(Complete):
    def _propose(self, entry: Entry) -> None:
        if entry.kind != MEMBERS:
            super()._propose(entry)
            return
        self.log.append([entry])
        self._save()
        self._send_heartbeats()
