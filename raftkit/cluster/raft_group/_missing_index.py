"""What becomes of an index that a service has not got: it comes a moment later, or never.

It is looked for after the failure to which it led: the servers run on for a moment, without the network, and nothing of
that is recorded or judged.
"""

from collections.abc import Sequence

import msgspec

from raftkit.errors import RunFailed
from raftkit.model import LATE_INDEX_NS
from raftkit.model.evidence import LateIndex
from raftkit.worlds.messages import ApplyMessage, TakeApply, World


class MissingIndex(msgspec.Struct, frozen=True):
    """An index that a service should have got next.

    Attributes:
        waiting: What the service has not taken yet.
    """

    server: int
    index: int
    at_ns: int
    waiting: Sequence[ApplyMessage]

    def fate(self, world: World) -> LateIndex | None:
        """Find out whether it comes; None if the world ends before that is known."""
        try:
            came_ns = self._look(world)
        except (RunFailed, MemoryError):
            return None
        return LateIndex(None if came_ns is None else came_ns - self.at_ns)

    def _look(self, world: World) -> int | None:
        now_ns, end_ns = self.at_ns, self.at_ns + LATE_INDEX_NS
        messages = list(self.waiting)
        while True:
            for message in messages:
                if message.index == self.index and message.command is not None:
                    return now_ns
                world.send(TakeApply(self.server))
            if now_ns >= end_ns:
                return None
            idle = world.run_until(end_ns)
            now_ns = idle.now_ns
            messages = [
                each for each in idle.outputs if type(each) is ApplyMessage and each.server == self.server
            ]
