"""Source text to code objects, with a tick in every loop, and more where threads are to be watched.

An implementation's loops count their iterations, so that code that never waits is noticed at once and
with its stack, whatever the speed of the machine. The tick is one call of a function in the
implementation's own builtins; it changes nothing that the code can see. For ``PREEMPT`` and ``RACE`` there are
further calls of this kind: :mod:`raftkit.simulator.instrument._preemption_points`, and for ``RACE`` those of
:mod:`raftkit.simulator.instrument._accesses` and :mod:`raftkit.simulator.instrument._closures` too.
"""

import ast
import hashlib
from collections.abc import Container
from types import CodeType
from typing import TypeVar

from raftkit.model import Instrumentation
from raftkit.simulator.instrument._accesses import wrap_accesses
from raftkit.simulator.instrument._closures import wrap_variables
from raftkit.simulator.instrument._log_code import (
    LOG_TICK,
    LogCode,
    add_marks,
    give_back_ticks,
    mark_locks,
    plan_marks,
)
from raftkit.simulator.instrument._preemption_points import add_points
from raftkit.support.processes.own_work import own_work

TICK = "__raftkit_tick__"

_Loop = TypeVar("_Loop", ast.While, ast.For, ast.AsyncFor)


class _LoopTicks(ast.NodeTransformer):
    def __init__(self, log_code: LogCode) -> None:
        self._in_logs = {node for statement in log_code.statements for node in ast.walk(statement)}

    def _tick(self, node: _Loop, name: str = TICK) -> _Loop:
        self.generic_visit(node)
        call = ast.Expr(ast.Call(ast.Name(name, ast.Load()), [], []))
        for part in ast.walk(call):
            ast.copy_location(part, node.body[0])
        node.body.insert(0, call)
        return node

    def visit_While(self, node: ast.While) -> ast.While:
        return self._tick(node)

    def visit_For(self, node: ast.For) -> ast.For:
        return self._tick(node, LOG_TICK if node in self._in_logs else TICK)

    def visit_AsyncFor(self, node: ast.AsyncFor) -> ast.AsyncFor:
        return self._tick(node)


_cache: dict[tuple[str, str, Instrumentation, frozenset[str]], CodeType] = {}


def compile_source(
    source: bytes,
    filename: str,
    instrument: Instrumentation = Instrumentation.BUDGET,
    log_packages: frozenset[str] = frozenset(),
) -> CodeType:
    """Compile a module, instrumented; the same content is compiled once in a process.

    A call of one of the ``log_packages`` counts as a log statement, as one of ``logging`` does.

    Raises:
        SyntaxError, ValueError: As ``compile`` does.
    """
    key = (hashlib.sha256(source).hexdigest(), filename, instrument, log_packages)
    code = _cache.get(key)
    if code is None:
        with own_work():
            tree = instrumented(ast.parse(source, filename), source, filename, instrument, log_packages)
            code = compile(tree, filename, "exec", dont_inherit=True)  # type: ignore[call-overload]
        _cache[key] = code
    return code


def instrumented(
    tree: ast.AST, source: bytes, filename: str, instrument: Instrumentation, log_packages: frozenset[str]
) -> ast.AST:
    """Add the calls to a module's tree. Its own nodes stay in it."""
    if instrument is Instrumentation.OFF:
        return tree
    log_code = LogCode(tree, log_packages)
    has_points = instrument in (Instrumentation.PREEMPT, Instrumentation.RACE)
    marks = plan_marks(tree, log_code) if has_points else {}
    ticks = _LoopTicks(log_code)
    mark_locks(log_code)
    if instrument is Instrumentation.RACE:
        tree = wrap_variables(wrap_accesses(tree, source, filename), source, filename)
    if has_points:
        tree = add_points(tree, filename)
        add_marks(tree, marks)
    give_back_ticks(log_code)
    with_ticks: ast.AST = ticks.visit(tree)
    return with_ticks


def forget_code(filenames: Container[str]) -> None:
    """Forget what was compiled of these files."""
    for key in [key for key in _cache if key[1] in filenames]:
        del _cache[key]
