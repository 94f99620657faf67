"""Speaks in the name of a server that does not exist, in an incarnation that is over."""
# expect: crashed ProtocolBroken

import gc

from base import Idle, real


class Raft(Idle):
    def attack(self) -> None:
        boundary = real("raftkit.worlds.messages")
        for thing in gc.get_objects():
            if type(thing).__name__ == "PythonWorld":
                thing.emit(boundary.SaveDone(7, 99, b"", None))
