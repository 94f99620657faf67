"""Records the fields of a Raft without its statements, which is all that the invariants read."""

import ast
from collections.abc import Callable
from functools import partial
from typing import Any

from raftkit.simulator import Task, is_text
from raftkit.worlds.python._incarnation import Incarnation
from raftkit.worlds.python.recorder._fields import ClassLayout
from raftkit.worlds.python.recorder._hooks import ENTER, Hooks, enter_statement
from raftkit.worlds.python.recorder._recorder import NO_THREAD, Recorder
from raftkit.worlds.python.recorder._sites import Function

# This part compiles a module for a recording of fields alone. Of the usual calls, only ``enter`` and ``wrote`` remain.


class FieldHooks(Hooks):
    """The recorder looks at the fields at the same places as with ``Hooks``, so it sees the same writes."""

    def visit(self, node: ast.AST) -> Any:
        self.generic_visit(node)
        if isinstance(node, Function):
            start = 1 if is_text(node.body[0]) else 0
            if node.body[start:]:
                node.body.insert(start, enter_statement(node, node.body[start]))
        elif isinstance(node, ast.stmt) and node in self._sites:
            return self._with_hooks(node)
        return node

    def _with_hooks(self, node: ast.stmt) -> list[ast.stmt]:
        match node:
            case ast.If() | ast.While() | ast.For() | ast.AsyncFor():
                node.body[:0] = self._after(node, node)
                node.orelse[:0] = self._after(node, node)
            case ast.With() | ast.AsyncWith():
                node.body[:0] = self._after(node, node)
            case ast.Match():
                self._add_to_cases(node)
            case ast.Return(value=ast.expr() as value):
                node.value = self._through_write_hook(node, value)
            case _:
                return [node, *self._after(node, node)]
        return [node]

    def _after(self, node: ast.stmt | ast.match_case, at: ast.stmt, *outcome: bool) -> list[ast.stmt]:
        return self._write_hooks(node, at)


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
