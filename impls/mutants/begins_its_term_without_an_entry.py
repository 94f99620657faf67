"""A new leader appends no no-op, so its reads wait for a client's command.

Written by somebody who added reads to the lab's Raft, and tested them only together with writes.
"""
# breaks: liveness | thesis §6.4, step 1: a no-op at the start of each term
# caught: library 1 TestReadWithoutWrites

from complete import Raft as Complete


class Raft(Complete):
    def _open_term(self) -> None:
        pass
