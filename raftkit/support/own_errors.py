"""Keeps an exception of raftkit's own code from counting against the server in whose thread that code runs.

An *observer* reads a server's variables or messages for raftkit. The server has not asked for that, so it cannot have
misused an observer. A simulated lock or socket is no observer: its exceptions are those that the real one would raise.

The server may catch the exception, and then fail for lack of the message that it was sending. So the exception is also
kept here, and the world raises it before it hands over any more output. The run then ends as an error, with no verdict.
"""

import traceback
from collections.abc import Callable
from functools import wraps
from typing import ParamSpec, TypeVar

from raftkit.support.paths import is_harness_frame, is_stdlib_file

P = ParamSpec("P")
R = TypeVar("R")

own_errors: list[Exception] = []
"""The first exception of an observer, until the running world takes it. Only one world runs at a time."""


def observer(function: Callable[P, R]) -> Callable[P, R]:
    """Mark a function whose exceptions are raftkit's own. It gets one more frame above it."""

    @wraps(function)
    def observe(*args: P.args, **kwargs: P.kwargs) -> R:
        try:
            return function(*args, **kwargs)
        except (RecursionError, MemoryError):
            raise  # the server has used up the stack or the memory, and the observer only came last
        except Exception as error:
            if not own_errors and not _is_from_server(error):
                own_errors.append(error)
            raise

    return observe


def _is_from_server(error: Exception) -> bool:
    """Whether the observer has called the server's code, such as a ``__getattr__``, and that has raised."""
    files = (frame.f_code.co_filename for frame, _ in traceback.walk_tb(error.__traceback__))
    return any(not is_harness_frame(file) and not is_stdlib_file(file) for file in files)
