"""Records the fields of a Raft without its statements, which is all that the invariants read."""

from collections.abc import Callable
from functools import partial
from typing import Any

from raftkit.simulator import Task
from raftkit.worlds.python._incarnation import Incarnation
from raftkit.worlds.python.recorder._field_hooks import FieldHooks
from raftkit.worlds.python.recorder._fields import ClassLayout
from raftkit.worlds.python.recorder._hooks import ENTER
from raftkit.worlds.python.recorder._recorder import NO_THREAD, Recorder


class FieldRecorder(Recorder):
    """Leaves out statements, locks, caught errors and blocked event loops."""

    _hooks = FieldHooks

    def _follow(self, server: Incarnation, layout_of: Callable[[type], ClassLayout]) -> None:
        server.space.on_spawn = partial(self._on_spawn, server)
        server.space.builtins[ENTER] = self._scan(server, layout_of).enter

    def _follow_locks(self, locks: Any) -> None:
        """Leave the locks as they are."""

    def _begin_step(self, task: Task) -> None:
        self.thread = NO_THREAD
