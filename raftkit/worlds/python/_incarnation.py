"""One life of a server, as far as its folder and the recorder need to know it."""

import errno
from collections.abc import Callable
from typing import Any

from raftkit.contract import Location
from raftkit.simulator import Kernel, ModuleSpace
from raftkit.worlds.messages import SaveRefused


class DiskError(OSError):
    """Raised by a save or a read that the test makes fail."""


class Incarnation:
    """A server from its start to its crash: which one it is, which code it runs, and how its disk fails.

    Attributes:
        emit: Queues an output for the harness.
        cut: Set when the server has crashed: nothing that its threads still do has an effect outside
            it.
        loop: The event loop in which everything runs, for implementations in asyncio style.
        saves_left: How many more saves succeed; if negative, all do.
        fails_partly: Whether a failing write to a file first writes a part of its data.
    """

    __slots__ = (
        "cls", "cut", "emit", "fails_partly", "fails_reads", "group", "incarnation", "instance", "kernel", "location",
        "loop", "name", "number", "saves_left", "space",
    )  # fmt: skip
    space: ModuleSpace

    def __init__(
        self, kernel: Kernel, location: Location, emit: Callable[[Any], None], number: int, incarnation: int
    ) -> None:
        self.kernel = kernel
        self.location = location
        self.emit = emit
        self.number = number
        self.name = f"server {number}"
        self.incarnation = incarnation
        self.group = (number, incarnation)
        self.cut = False
        self.cls: type | None = None
        self.instance: Any = None
        self.loop: Any = None
        self.saves_left = -1
        self.fails_partly = False
        self.fails_reads = False

    def end_slowness(self) -> None:
        """Hold no further thread of this incarnation at a pause site."""
        if (places := self.kernel.pause_injector) is not None:
            places.groups.pop(self.group, None)

    def take_time_to_save(self) -> None:
        """Pause before a save reaches the disk, if the seed says so."""
        kernel = self.kernel
        if kernel.pauses is not None:
            kernel.hold_up(kernel.pauses.at_save())

    def reach_disk(self) -> None:
        """Raise ``DiskError`` if this is the save that the test makes fail."""
        if self.saves_left < 0 or self.cut:
            return
        self.saves_left -= 1
        if self.saves_left < 0:
            self.emit(SaveRefused(self.number, self.incarnation))
            raise self.disk_error("the disk has not taken this save")

    def disk_error(self, text: str) -> DiskError:
        """Return the error, and let nothing delay it.

        A Raft need not catch it, and is then crashed at once. If its thread were held on the way out of ``with lock``,
        the others would go on, and acknowledge what was never saved.
        """
        self.end_slowness()
        return DiskError(errno.EIO, text)
