"""What a task did to something that others may have, and two such deeds that nothing orders."""

import msgspec

from raftkit.simulator._code_locations import SITES, CodeLocation
from raftkit.simulator._kernel import Task
from raftkit.simulator.stdlib._locks import BaseLock


class Variables:
    """Stands for the variables of one call of a function, into which functions inside it store; or for all globals."""


class Access(msgspec.Struct):
    """One access of a task to memory. It is never changed; freezing it would double its cost.

    Attributes:
        slot: The task's slot in the vector clocks.
        now: The task's own clock value.
    """

    slot: int
    now: int
    site: int
    task: Task
    held: tuple[BaseLock, ...]
    at_ns: int

    @property
    def place(self) -> CodeLocation:
        """Where, in words."""
        return SITES[self.site]


class Race(msgspec.Struct, frozen=True):
    """Two accesses of which neither happens before the other.

    Attributes:
        obj: The object.
        attribute: Which of its attributes; empty for the contents of a container.
        earlier: The access that came first in this run.
        wrote_earlier: Whether that was a write.
        later: The other.
        wrote_later: Whether that is one.
    """

    obj: object
    attribute: str
    earlier: Access
    wrote_earlier: bool
    later: Access
    wrote_later: bool
