"""Records the fields of a Raft without its statements, which is all that the rules on fields read."""

from collections.abc import Callable
from functools import partial
from typing import Any

from raftkit.contract import Location
from raftkit.simulator import Kernel, Task
from raftkit.worlds.inline._incarnation import Incarnation
from raftkit.worlds.inline.recorder._field_hooks import FieldHooks
from raftkit.worlds.inline.recorder._fields import ClassLayout
from raftkit.worlds.inline.recorder._hooks import ENTER
from raftkit.worlds.inline.recorder._recorder import NO_THREAD, Recorder
from raftkit.worlds.inline.recorder._sources import SourceCompiler


class FieldRecorder(Recorder):
    """Leaves out statements, locks, caught errors and blocked event loops."""

    def __init__(self, kernel: Kernel, locks: Any, location: Location) -> None:
        super().__init__(kernel, locks, location)
        self.sources = SourceCompiler(location, hooks=FieldHooks)

    def _follow(self, server: Incarnation, layout_of: Callable[[type], ClassLayout]) -> None:
        server.space.on_spawn = partial(self._on_spawn, server)
        server.space.builtins[ENTER] = self._scan(server, layout_of).enter

    def _follow_locks(self, locks: Any) -> None:
        """Leave the locks as they are."""

    def _begin_step(self, task: Task) -> None:
        self.thread = NO_THREAD
