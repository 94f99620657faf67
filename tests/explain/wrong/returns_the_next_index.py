"""start() tells where the next command will be, and not this one."""

from typing import Any

from reference import Raft as Reference


class Raft(Reference):
    def start(self, command: Any) -> tuple[int, int, bool]:
        index, term, leads = super().start(command)
        return index + leads, term, leads
