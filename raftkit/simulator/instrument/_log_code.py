"""Finds and marks the code of a module that only logs: statements, functions, and the locks of these.

Adding a print to a function of the Raft must not make that function a logger, or its lock a logger's. So printing alone
is never enough: a logger has a logger's name, or does nothing else. A wrong guess costs only some interruptions and
pauses.
"""

import ast
import re
from collections.abc import Container, Iterator
from typing import TypeGuard

from raftkit.model.logger_names import is_logger_name
from raftkit.simulator.instrument._preemption_points import POINT

_LIBRARIES = frozenset({"logging", "loguru", "pprint", "structlog"})
_LEVELS = frozenset({"debug", "info", "warn", "warning", "error", "exception", "critical", "fatal"})
_LOG_FUNCTION_NAME = re.compile(r"(?i)_*(logf?|log_(line|message|msg|event)|info|warn|warning|error)")
_LOG_PATH = re.compile(r"(?i)\blogs\b|\.log\b|log_?(dir|file|path)")
_LIST_METHODS = frozenset({"append", "clear", "extend", "insert", "pop"})
"""A function may call its entries ``log``, although its module has a logger of that name."""
_FILE_CALLS = frozenset({"open", "makedirs", "mkdir"})
_HARMLESS_CALLS = frozenset({
    "current_thread", "dict", "dumps", "enumerate", "float", "format", "get", "get_ident", "getenv", "int",
    "isinstance", "isoformat", "items", "join", "keys", "len", "list", "ljust", "lower", "map", "max",
    "min", "monotonic", "now", "perf_counter", "range", "repr", "rjust", "round", "sorted", "str", "strftime",
    "sum", "time", "total_seconds", "upper", "values", "zip", "raft_state_size", "snapshot_size",
})  # fmt: skip
_CLOCKS = frozenset(
    {"monotonic", "monotonic_ns", "now", "perf_counter", "perf_counter_ns", "time", "time_ns", "utcnow"}
)
_WAITS = (ast.Await, ast.Yield, ast.YieldFrom)


def dotted(node: ast.AST) -> str:
    """Return ``self.log.bind.info`` for ``self.log.bind(a=1).info``; empty for what does not begin with a name."""
    match node:
        case ast.Name(id=name):
            return name
        case ast.Attribute(value=owner, attr=name):
            return f"{dotted(owner)}.{name}"
        case ast.Call(func=function):
            return dotted(function)
    return ""


def _last_name(node: ast.AST) -> str:
    return dotted(node).rpartition(".")[2]


def _has_logger_name(function: str) -> bool:
    return bool(is_logger_name(function) or _LOG_FUNCTION_NAME.fullmatch(function))


class LogCode:
    """The analysis of one module.

    Args:
        log_packages: The installed packages that it imports, and that only log or print.

    Attributes:
        functions: Its loggers.
        statements: The outermost statements that only log, including all those of its loggers.
        calls: The statements whose values only serve logging: the calls of loggers, the assignments in loggers, and
            those that note when the module was loaded.
        lock_makers: The calls that make a logger's lock.
        imported: The names that it takes from other modules. Only a run can tell whether one of them is a logger.
    """

    def __init__(self, tree: ast.AST, log_packages: frozenset[str] = frozenset()) -> None:
        self._libraries = _LIBRARIES | log_packages
        self._nodes = list(_statements_in(tree))
        self._loggers = {"print"}
        """Dotted names of functions, loggers, handlers and files. To call them or their methods is logging."""
        self.imported: set[str] = set()
        self.functions: set[ast.FunctionDef] = set()
        self._read_imports()
        while self._find_more_loggers():
            pass
        self.statements = set(self._log_statements(tree))
        parts = (part for statement in self.statements for part in (statement, *_statements_in(statement)))
        self.calls: list[ast.Expr | ast.Assign] = [part for part in parts if self._serves_logging(part)]
        self.calls += self._calls_of_imported_loggers()
        self.calls += _start_times(tree)
        self.lock_makers = set(self._find_lock_makers(tree))

    def _serves_logging(self, part: ast.stmt) -> TypeGuard[ast.Expr | ast.Assign]:
        """Tell that of a part of a log statement, such as ``now = time.time() - START`` in a logger."""
        if isinstance(part, ast.Assign):
            return any(_last_name(node) in _CLOCKS for node in ast.walk(part.value))
        return isinstance(part, ast.Expr) and self._is_log_call(part.value)

    def _calls_of_imported_loggers(self) -> Iterator[ast.Expr]:
        """Only their names show that they log, as in ``from util import dprint``."""
        for node in self._nodes:
            if isinstance(node, ast.Expr) and isinstance(node.value, ast.Call):
                path = dotted(node.value).split(".")
                is_imported = path[0] in self.imported and len(path) <= 2
                if is_imported and _has_logger_name(path[-1]) and not self._is_log_call(node.value):
                    yield node

    def _read_imports(self) -> None:
        for node in self._nodes:
            if not isinstance(node, ast.Import | ast.ImportFrom):
                continue
            for alias in node.names:
                module = (node.module or "") if isinstance(node, ast.ImportFrom) else alias.name
                name = alias.asname or alias.name.partition(".")[0]
                is_ours = module == "raftkit.contract" and alias.name == "log"
                is_library = module.partition(".")[0] in self._libraries
                (self._loggers if is_ours or is_library else self.imported).add(name)

    def _find_more_loggers(self) -> bool:
        known = len(self._loggers), len(self.functions)
        for node in self._nodes:
            if isinstance(node, ast.Assign) and self._is_log_call(node.value):
                self._loggers.update(filter(None, map(dotted, node.targets)))
            elif isinstance(node, ast.AnnAssign) and node.value and self._is_log_call(node.value):
                self._loggers.add(dotted(node.target))
            elif isinstance(node, ast.With):
                opened = [item.optional_vars for item in node.items if self._is_log_call(item.context_expr)]
                self._loggers.update(dotted(variable) for variable in opened if variable)
            elif isinstance(node, ast.FunctionDef) and self._is_logger(node):
                self.functions.add(node)
        self._loggers.discard("")
        return known != (len(self._loggers), len(self.functions))

    def _is_log_call(self, node: ast.AST) -> bool:
        if not isinstance(node, ast.Call):
            return False
        path = dotted(node).split(".")
        if path[-1] in _LIST_METHODS:
            return False
        if any(".".join(path[:length]) in self._loggers for length in range(1, len(path) + 1)):
            return True
        if path[-1] in _FILE_CALLS:
            return bool(_LOG_PATH.search(ast.unparse(node)))
        if path[-1] in _LEVELS and node.args:
            return True
        if len(path) > 1 and is_logger_name(path[-2]):  # sys.stderr.write, or a logger from elsewhere
            return True
        return any(function.name == path[-1] for function in self.functions)

    def _is_logger(self, function: ast.FunctionDef) -> bool:
        has_name = _has_logger_name(function.name)
        if not has_name and not all(
            self._only_logs(statement, in_logger=True) for statement in function.body
        ):
            return False
        parts = [part for statement in function.body for part in ast.walk(statement)]
        gives_result = any(isinstance(part, ast.Return) and part.value is not None for part in parts)
        if gives_result or function.name.startswith("__") or any(isinstance(part, _WAITS) for part in parts):
            return False
        return any(self._is_log_call(part) or _last_name(part) == "write" for part in parts)

    def _only_logs(self, statement: ast.stmt, *, in_logger: bool) -> bool:
        """In a logger, a statement may also set a local variable, take a lock, or return."""
        match statement:
            case ast.Expr(value=ast.Constant()) | ast.Pass():
                return True
            case ast.Expr(value=value):
                is_locking = _last_name(value) in ("acquire", "release") and not dotted(value).startswith(
                    "self."
                )
                return self._is_log_call(value) or (in_logger and is_locking)
            case ast.Assign(value=value) | ast.AnnAssign(value=ast.expr() as value) if self._is_log_call(
                value
            ):
                return True
            case ast.Assign(targets=[target], value=value) if _makes_lock(value):
                return is_logger_name(_last_name(target))
            case (
                ast.Assign(targets=[ast.Name()], value=value) | ast.AugAssign(target=ast.Name(), value=value)
            ):
                return in_logger and self._is_harmless(value)
            case ast.Return(value=None):
                return in_logger
            case ast.If(test=head) | ast.For(iter=head):
                heads, body = [head], [*statement.body, *statement.orelse]
            case ast.With(items=items):
                heads, body = [item.context_expr for item in items], statement.body
                if all(is_logger_name(_last_name(head)) and not isinstance(head, ast.Call) for head in heads):
                    return True  # with print_lock
            case ast.Try(handlers=[]):
                heads, body = [], [*statement.body, *statement.finalbody]
            case _:
                return False
        return all(map(self._is_harmless, heads)) and all(
            self._only_logs(inner, in_logger=in_logger) for inner in body
        )

    def _is_harmless(self, expression: ast.expr) -> bool:
        for part in ast.walk(expression):
            if isinstance(part, (*_WAITS, ast.NamedExpr)):
                return False
            if isinstance(part, ast.Call) and not (
                _last_name(part) in _HARMLESS_CALLS or self._is_log_call(part)
            ):
                return False
        return True

    def _log_statements(self, node: ast.AST) -> Iterator[ast.stmt]:
        for child in _inner_statements(node):
            if isinstance(child, ast.FunctionDef) and child in self.functions:
                yield from child.body
            elif self._is_log_statement(child):
                yield child
            else:
                yield from self._log_statements(child)

    def _is_log_statement(self, statement: ast.stmt) -> bool:
        if not self._only_logs(statement, in_logger=False):
            return False
        parts = list(ast.walk(statement))
        logs = any(self._is_log_call(part) or _makes_lock(part) for part in parts)
        return logs and not any(isinstance(part, _WAITS) for part in parts)

    def _find_lock_makers(self, tree: ast.AST) -> Iterator[ast.Call]:
        """A lock is a logger's by its name or that of its class, or if only log statements use it."""
        classes = [node for node in self._nodes if isinstance(node, ast.ClassDef)]
        of_loggers = {node for cls in classes if is_logger_name(cls.name) for node in _statements_in(cls)}
        in_logs = {part for statement in self.statements for part in ast.walk(statement)}
        names_in_logs = set(map(_last_name, in_logs))
        for node in self._nodes:
            if not isinstance(node, ast.Assign | ast.AnnAssign) or not isinstance(node.value, ast.Call):
                continue
            if not _makes_lock(node.value):
                continue
            name = _last_name(node.targets[0] if isinstance(node, ast.Assign) else node.target)
            serves_only_logs = name in names_in_logs and in_logs.issuperset(_uses(name, tree))
            if node in of_loggers or is_logger_name(name) or serves_only_logs:
                yield node.value


def _start_times(module: ast.AST) -> Iterator[ast.Assign]:
    """Many loggers count from ``START = time.time()``."""
    for statement in _inner_statements(module):
        if isinstance(statement, ast.Assign) and _last_name(statement.value) in _CLOCKS:
            yield statement


def _inner_statements(node: ast.AST) -> Iterator[ast.stmt]:
    for field in ("body", "handlers", "cases", "orelse", "finalbody"):
        for child in getattr(node, field, ()):
            if isinstance(child, ast.stmt):
                yield child
            else:
                yield from child.body


def _statements_in(node: ast.AST) -> Iterator[ast.stmt]:
    """Each run reads its modules, and this is ten times as fast as to walk through the expressions, too."""
    for statement in _inner_statements(node):
        yield statement
        yield from _statements_in(statement)


def _makes_lock(node: ast.AST) -> bool:
    return (
        isinstance(node, ast.Call)
        and _last_name(node) in ("Lock", "RLock")
        and not (node.args or node.keywords)
    )


def _uses(name: str, scope: ast.AST) -> list[ast.AST]:
    return [
        node
        for node in ast.walk(scope)
        if isinstance(node, ast.Name | ast.Attribute)
        and isinstance(node.ctx, ast.Load)
        and _last_name(node) == name
    ]


# This part marks the code that only logs. The builtins give these a meaning::
#
#     lock = threading.Lock()          lock = LOG_LOCK(threading.Lock)
#     print(self.last_index())         with LOGGING: print(self.last_index())
#     helpers.show(x)                  with IF_LOGGER(helpers.show): helpers.show(x)
#
# The last two are needed only where threads are interrupted. They also cover the functions that an argument calls.
#
# Such a function may also loop, as over a long log. So in every mode, the call itself gives back the ticks that it
# uses::
#
#     print(self.describe())           RESTORE_TICKS(SAVE_TICKS(), print(self.describe()))
#
# A reading of the clock between these two takes no time.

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
