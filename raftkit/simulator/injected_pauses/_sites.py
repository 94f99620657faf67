"""Finds the lines of the user's code that lead to an operation."""

import os
import queue
from enum import Enum, auto
from functools import cache
from types import FrameType
from typing import Any

from raftkit.model.injected_pauses import PlaceKind
from raftkit.simulator._network_packages import is_in_network_package
from raftkit.support.paths import is_harness_frame, is_stdlib_file

Lines = tuple[tuple[str, int], ...]
"""Files and line numbers, the innermost first. Unlike offsets, they are the same in an instrumented run."""
DEPTH = 3
"""A Raft may lock in ``self.lock()``, call that in ``self.term()``, and have its gap between two calls of that."""
_SIMULATOR = os.path.dirname(os.path.dirname(__file__)) + os.sep
_COMPREHENSIONS = frozenset({"<listcomp>", "<setcomp>", "<dictcomp>"})
_UNSAFE = frozenset({"<module>", "__del__"})
"""A half-imported module is unusable, and a finalizer may run anywhere."""


class _Source(Enum):
    USER = auto()
    SIMULATOR = auto()
    QUEUE = auto()
    CONTEXTLIB = auto()
    LIBRARY = auto()


@cache
def _source_of(file: str) -> _Source:
    if is_harness_frame(file):
        return _Source.SIMULATOR if file.startswith(_SIMULATOR) else _Source.LIBRARY
    if file == queue.__file__:
        return _Source.QUEUE
    if is_stdlib_file(file):
        return _Source.CONTEXTLIB if file.endswith("contextlib.py") else _Source.LIBRARY
    return _Source.USER


def site_of_thread(operation: PlaceKind, frame: FrameType | None) -> tuple[PlaceKind, Lines]:
    """Return what the user's code is doing, and where. There are no lines for a library's lock, such as a logger's."""
    while frame is not None:
        code = frame.f_code
        if (source := _source_of(code.co_filename)) is not _Source.SIMULATOR:
            return _site_of_queue(operation, frame) if source is _Source.QUEUE else (operation, _lines(frame))
        if code.co_name == "wait":
            if operation is PlaceKind.UNLOCK:
                break  # a Condition releases its lock and begins to wait in one step
            operation = PlaceKind.WAKE if operation is PlaceKind.LOCK else operation
        frame = frame.f_back
    return operation, ()


def site_of_call(frame: FrameType) -> str:
    """Return the line of a frame and those of its callers, as in ``raft.py:31/raft.py:88``; empty for a library's."""
    return joined(_lines(frame))


@cache
def joined(lines: Lines) -> str:
    """Return lines as the harness gets them."""
    return "/".join(f"{os.path.basename(file)}:{line}" for file, line in lines)


def lines_of_coroutine(coroutine: Any) -> Lines:
    """Return where a coroutine is suspended; nothing if it has not begun."""
    lines = []
    while getattr(coroutine, "cr_suspended", False):
        file = coroutine.cr_code.co_filename
        if _source_of(file) is _Source.USER and not is_in_network_package(coroutine.cr_frame):
            lines.append((file, coroutine.cr_frame.f_lineno))
        coroutine = coroutine.cr_await
    return tuple(reversed(lines[-DEPTH:]))


def _site_of_queue(operation: PlaceKind, frame: FrameType | None) -> tuple[PlaceKind, Lines]:
    if operation not in (PlaceKind.LOCK, PlaceKind.QUEUE):
        return operation, ()  # each method of a queue begins with its lock, and one place is enough
    while frame is not None and _source_of(frame.f_code.co_filename) is _Source.QUEUE:
        frame = frame.f_back
    return PlaceKind.QUEUE, _lines(frame)


def _lines(frame: FrameType | None) -> Lines:
    """Return the line of a frame of the user's code, and those of its callers."""
    lines: list[tuple[str, int]] = []
    has_called_comprehension = False
    while frame is not None:
        code = frame.f_code  # only once: this runs at each lock, and each reading calls the audit hook
        # From Python 3.12 on, a comprehension and its function are one frame.
        if not has_called_comprehension:
            source = _source_of(code.co_filename)
            if source is _Source.USER:
                if code.co_name in _UNSAFE:
                    is_apps_main = (
                        code.co_name == "<module>" and frame.f_globals.get("__name__") == "__main__"
                    )
                    return tuple(lines) if is_apps_main else ()
                if is_in_network_package(frame):
                    break
                if len(lines) < DEPTH:
                    lines.append((code.co_filename, frame.f_lineno))
            elif source is not _Source.CONTEXTLIB:  # it stands between a helper for `with` and its caller
                break
        has_called_comprehension = code.co_name in _COMPREHENSIONS
        frame = frame.f_back
    return tuple(lines)
