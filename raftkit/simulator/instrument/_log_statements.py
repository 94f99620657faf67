"""Marks the code that only logs. The builtins give these a meaning::

    lock = threading.Lock()          lock = LOG_LOCK(threading.Lock)
    print(self.last_index())         with LOGGING: print(self.last_index())
    helpers.show(x)                  with IF_LOGGER(helpers.show): helpers.show(x)

The last two are needed only where threads are interrupted. They also cover the functions that an argument calls.

Such a function may also loop, as over a long log. So in every mode, the call itself gives back the ticks that it uses::

    print(self.describe())           RESTORE_TICKS(SAVE_TICKS(), print(self.describe()))

A reading of the clock between these two takes no time.
"""

import ast
from collections.abc import Container

from raftkit.simulator.instrument._log_code import LogCode, dotted
from raftkit.simulator.instrument._preemption_points import POINT

LOG_LOCK = "__raftkit_log_lock__"
"""Called with the class of a logger's lock; returns a lock."""
LOG_TICK = "__raftkit_log_tick__"
"""Called in each turn of a ``for`` loop that only logs."""
LOGGING = "__raftkit_logging__"
"""A context manager around a statement that only logs."""
IN_LOGGER = "__raftkit_in_logger__"
"""The same in a function that only logs. Its callers know it by this name among the names of its code."""
IF_LOGGER = "__raftkit_if_logger__"
"""Called with a function of another module; returns a context manager for the statement that calls it."""
SAVE_TICKS = "__raftkit_save_ticks__"
"""Called before a call that only logs."""
RESTORE_TICKS = "__raftkit_restore_ticks__"
"""Called with the result of ``SAVE_TICKS`` and that of the call."""


def give_back_ticks(code: LogCode) -> None:
    """Wrap the calls of loggers in place. A ``with`` would make a debugger stop twice at the line."""
    for statement in code.calls:
        saved = ast.Call(ast.Name(SAVE_TICKS, ast.Load()), [], [])
        wrapper = ast.Call(ast.Name(RESTORE_TICKS, ast.Load()), [saved], [])
        for part in ast.walk(wrapper):
            ast.copy_location(part, statement)
        wrapper.args.append(statement.value)
        statement.value = wrapper


def mark_locks(code: LogCode) -> None:
    """Change the calls that make a logger's lock."""
    for maker in code.lock_makers:
        maker.args = [maker.func]
        maker.func = ast.copy_location(ast.Name(LOG_LOCK, ast.Load()), maker.func)


def plan_marks(tree: ast.AST, code: LogCode) -> dict[ast.stmt, ast.expr]:
    """Return the context manager for each statement. This reads the tree as it was written."""
    marks: dict[ast.stmt, ast.expr] = {}
    for node in ast.walk(tree):
        if isinstance(node, ast.Expr) and isinstance(node.value, ast.Call):
            callee = _imported_callee(node.value, code.imported)
            if callee is not None:
                marks[node] = ast.Call(ast.Name(IF_LOGGER, ast.Load()), [callee], [])
    marks |= {statement: ast.Name(LOGGING, ast.Load()) for statement in code.statements}
    for function in code.functions:
        marks |= {statement: ast.Name(IN_LOGGER, ast.Load()) for statement in function.body}
    return marks


def _imported_callee(call: ast.Call, imported: Container[str]) -> ast.expr | None:
    """Return a copy of ``show`` or ``helpers.show``. To look up so short a name twice has no effect."""
    match call.func:
        case ast.Name(id=name) | ast.Attribute(value=ast.Name(id=name)) if name in imported:
            return ast.parse(dotted(call.func), mode="eval").body
    return None


def add_marks(tree: ast.AST, marks: dict[ast.stmt, ast.expr]) -> None:
    """Put each marked statement into its context manager, together with the point before it."""
    for node in list(ast.walk(tree)):
        for field in ("body", "orelse", "finalbody"):
            block = getattr(node, field, None)
            if isinstance(block, list):
                setattr(node, field, _marked_block(block, marks))


def _marked_block(block: list[ast.stmt], marks: dict[ast.stmt, ast.expr]) -> list[ast.stmt]:
    marked: list[ast.stmt] = []
    for statement in block:
        if statement in marks and marked and _is_point(marked[-1]):
            manager = marks[statement]
            for part in ast.walk(manager):
                ast.copy_location(part, statement)
            wrapper = ast.With([ast.withitem(manager)], [marked.pop(), statement])
            marked.append(ast.copy_location(wrapper, statement))
        else:
            marked.append(statement)
    return marked


def _is_point(statement: ast.stmt) -> bool:
    return (
        isinstance(statement, ast.Expr)
        and isinstance(statement.value, ast.Call)
        and dotted(statement.value.func) == POINT
    )
