"""Finds the code of a Go lab that only logs: its loggers, their locks, and the statements that call them.

Adding a print to a function of the Raft must not make that function a logger, or its lock a logger's. So printing alone
is never enough. There are no types here, and a function is known by its last name.
"""

import re
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path
from typing import NamedTuple

from raftkit.course.go.syntax import GoDeclaration, GoFile, GoName
from raftkit.course.syntax_tree import Form
from raftkit.model.logger_names import is_logger_name

_PRINTS = re.compile(
    r"(F?[pP]rint|Fatal|Panic)(f|ln)?|(Debug|Info|Warn|Trace|Msg|Log)(f|w|ln|Context|Attrs)?|Output"
)
"""The last names of the functions of ``fmt``, ``log``, ``slog`` and similar libraries."""
_WRITES = frozenset({"Write", "WriteString", "Error", "Errorf", "Encode"})
"""These print only in a function that looks like a logger for another reason."""
_LOG_FUNCTION_NAME = re.compile(r"(?i)(log|info|warn|error)(f|ln)?")
_HARMLESS_PACKAGES = frozenset({"filepath", "fmt", "log", "os", "runtime", "slog", "strconv", "strings"})
_HARMLESS_CALLS = re.compile(r"time\.(Now|Since)|len|u?int(32|64)?|float64|string|\.\w+")
"""The last form is a method of a result, as in ``time.Since(start).Milliseconds()``."""
_ANY_VALUES = re.compile(r"\.\.\.\s*(any|interface\s*\{\s*\})")
_UNLOCKS = {"Lock": "Unlock", "RLock": "RUnlock"}


class LineRange(NamedTuple):
    """Lines of a file, both ends included."""

    path: Path
    first: int
    last: int


class GoLogCode(NamedTuple):
    """Where a lab logs.

    Attributes:
        code: Its loggers, and each statement that prints or calls one.
        locks: The lines that take a logger's lock.
    """

    code: list[LineRange]
    locks: list[LineRange]


@dataclass(frozen=True)
class _Function:
    file: GoFile
    declaration: GoDeclaration

    @cached_property
    def names(self) -> list[GoName]:
        return self.file.names_in(self.declaration.body, self.declaration.end)

    @cached_property
    def calls(self) -> list[GoName]:
        return [name for name in self.names if name.is_called]

    @property
    def last_name(self) -> str:
        return self.declaration.name.rpartition(".")[2]

    @property
    def gives_result(self) -> bool:
        """The course's DPrintf returns ``(n int, err error)``, which tells its caller nothing."""
        types = [result.type for result in self.declaration.results]
        return types not in ([], ["error"], ["int", "error"])

    def lines(self, start: int, end: int) -> LineRange:
        return LineRange(self.file.path, self.file.line_at(start), self.file.line_at(end))


class _Section(NamedTuple):
    """What a function does from a ``Lock`` to its ``Unlock``. ``end`` is None if the function keeps the lock."""

    function: _Function
    lock: GoName
    end: int | None


def find_log_code(files: list[GoFile]) -> GoLogCode:
    """Read the files of a program."""
    functions = [_Function(file, declaration) for file in files for declaration in file.functions]
    loggers = _find_loggers(functions)
    logger_names = {logger.last_name for logger in loggers}
    code = [logger.lines(logger.declaration.start, logger.declaration.end) for logger in loggers]
    for file in files:
        code += _log_statements(file, logger_names)
    locks = []
    for lock, sections in _sections_by_lock(functions).items():
        if _is_log_lock(lock, sections, logger_names):
            locks += [function.lines(call.end, call.end) for function, call, _ in sections]
            code += [function.lines(call.end, end) for function, call, end in sections if end]
    return GoLogCode(code, locks)


def _prints(last_name: str, logger_names: set[str]) -> bool:
    return last_name in logger_names or bool(_PRINTS.fullmatch(last_name))


def _find_loggers(functions: list[_Function]) -> list[_Function]:
    """One logger may call another, so the search is repeated until it finds no more."""
    loggers: list[_Function] = []
    while True:
        names = {logger.last_name for logger in loggers}
        found = [function for function in functions if _is_logger(function, names)]
        if len(found) == len(loggers):
            return loggers
        loggers = found


def _is_logger(function: _Function, logger_names: set[str]) -> bool:
    if function.gives_result:
        return False
    prints = any(_prints(call.last, logger_names) for call in function.calls)
    if _looks_like_logger(function):
        return prints or any(call.last in _WRITES for call in function.calls)
    return prints and _does_nothing_else(function, logger_names)


def _looks_like_logger(function: _Function) -> bool:
    has_name = is_logger_name(function.declaration.name) or _LOG_FUNCTION_NAME.fullmatch(function.last_name)
    return bool(has_name) or any(
        _ANY_VALUES.fullmatch(field.type) for field in function.declaration.parameters
    )


def _does_nothing_else(function: _Function, logger_names: set[str]) -> bool:
    if any(_changes_field(name) for name in function.names):
        return False
    if "<-" in function.file.code[function.declaration.body : function.declaration.end]:
        return False
    return all(_is_harmless(call, logger_names) for call in function.calls)


def _is_harmless(call: GoName, logger_names: set[str]) -> bool:
    return (
        _prints(call.last, logger_names)
        or call.name.partition(".")[0] in _HARMLESS_PACKAGES
        or bool(_HARMLESS_CALLS.fullmatch(call.name))
    )


def _changes_field(name: GoName) -> bool:
    return name.role in ("set", "change") and "." in name.name


def _log_statements(file: GoFile, logger_names: set[str]) -> Iterator[LineRange]:
    for statement in file.outline:
        call = statement.first if statement.form is Form.DEFER else statement
        if call.form is Form.CALL and _prints(call.callee, logger_names):
            yield LineRange(file.path, statement.line, statement.end)


def _sections_by_lock(functions: list[_Function]) -> dict[str, list[_Section]]:
    sections = defaultdict(list)
    for function in functions:
        for call in function.calls:
            if call.last in _UNLOCKS and call.role != "defer":
                sections[_lock_name(function, call)].append(_Section(function, call, _end(function, call)))
    return sections


def _lock_name(function: _Function, call: GoName) -> str:
    """Return ``Raft.mu`` for ``rf.mu.Lock``, if the type of ``rf`` is declared in the function's head."""
    variable, dot, fields = call.name.rpartition(".")[0].partition(".")
    for field in (*function.declaration.receiver, *function.declaration.parameters):
        if field.name == variable:
            return field.type.lstrip("*") + dot + fields
    return variable + dot + fields


def _end(function: _Function, lock: GoName) -> int | None:
    owner = lock.name.rpartition(".")[0]
    for call in function.calls:
        if call.start > lock.start and call.name == f"{owner}.{_UNLOCKS[lock.last]}":
            return function.declaration.end if call.role == "defer" else call.end
    return None


def _is_log_lock(lock: str, sections: list[_Section], logger_names: set[str]) -> bool:
    if all(section.end is None for section in sections):
        return False  # a helper such as rf.lock(), or a mutex that logs who takes it
    if is_logger_name(lock):
        return True
    if lock.count(".") > 1:
        return False  # rf.log.mu is Log.mu elsewhere
    if "." not in lock and any(section.function.last_name in logger_names for section in sections):
        sections = [section for section in sections if not _only_sets_globals(section)]
    return all(_only_logs(section, logger_names) for section in sections)


def _only_sets_globals(section: _Section) -> bool:
    """Whether it may set up a logger, as ``InitLog`` does. The Raft's work needs a receiver or a pointer."""
    function = section.function
    declaration = function.declaration
    if section.end is None or declaration.receiver or function.gives_result:
        return False
    if any(field.type.startswith("*") for field in declaration.parameters):
        return False
    uses_channel = "<-" in function.file.code[declaration.body : declaration.end]
    return not uses_channel and not any(_changes_field(name) for name in function.names)


def _only_logs(section: _Section, logger_names: set[str]) -> bool:
    function, lock, end = section
    if end is None:
        return False
    if function.last_name in logger_names or is_logger_name(function.last_name):
        return True  # also SetDebug and closeLogFile
    if _is_in_local_variable(section):
        return False  # rf.mu in Make is Raft.mu elsewhere
    names = [name for name in function.names if lock.end < name.start < end]
    returns_guarded_value = function.gives_result and end == function.declaration.end
    if returns_guarded_value or any(_changes_field(name) for name in names):
        return False
    calls = [name for name in names if name.is_called and name.last not in _UNLOCKS.values()]
    if (
        not any(_prints(call.last, logger_names) for call in calls)
        or "<-" in function.file.code[lock.end : end]
    ):
        return False
    prints = list(_log_statements(function.file, logger_names))
    others = [function.file.line_at(call.start) for call in calls if not _is_harmless(call, logger_names)]
    return all(any(each.first <= line <= each.last for each in prints) for line in others)


def _is_in_local_variable(section: _Section) -> bool:
    variable = section.lock.name.partition(".")[0]
    return not variable or any(
        name.name == variable and name.role == "set" for name in section.function.names
    )
