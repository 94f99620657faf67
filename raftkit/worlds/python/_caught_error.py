"""Sees the errors that leave an adapter's file. Libraries catch those of their network class, and go on."""

import dis
import sys
import traceback
from collections.abc import Callable
from itertools import count
from types import FrameType, TracebackType
from typing import Any

from raftkit.model import Code, CodeBasis, SourceLine
from raftkit.support.paths import is_harness_frame, is_stdlib_file
from raftkit.worlds.python._tracebacks import describe_error, presentable

MOST_CALLS = 1_000_000  # tracing is slow, and the first error of an adapter comes early


def first_error(file: str, run: Callable[[], object]) -> tuple[str, Code] | None:
    """Return the text and the line of the first unintended error that leaves a file during ``run``."""
    found: list[tuple[str, Code]] = []
    calls, before = count(), sys.gettrace()

    def trace(frame: FrameType, event: str, raised: Any) -> Any:
        frame.f_trace_lines = False
        if found or (event == "call" and next(calls) > MOST_CALLS):
            sys.settrace(None)
        elif event == "exception" and raised[2] and _is_mistake(file, *raised[1:]):
            *_, last = (each for each in traceback.extract_tb(raised[2]) if each.filename == file)
            place: Any = {"file": file.rpartition("/")[2], "line": last.lineno or 0, "function": last.name}
            line = SourceLine(**place, text=presentable(last.line or "", 200))
            found.append((describe_error(raised[1])[0], Code(**place, lines=(line,), basis=CodeBasis.CRASH)))
        return trace

    sys.settrace(trace)
    try:
        run()
    finally:
        sys.settrace(before)
    return found[0] if found else None


def _is_mistake(file: str, error: BaseException, place: TracebackType) -> bool:
    """Not a ``raise``, as for a lost call; not the KeyError of a store's ``get``; nor an error of ``__getattr__``."""
    caller, *frames = (frame for frame, _ in traceback.walk_tb(place))
    while frames and (is_harness_frame(name := frames[-1].f_code.co_filename) or is_stdlib_file(name)):
        frames.pop()
    if not frames or (code := frames[-1].f_code).co_filename != file or caller.f_code.co_filename == file:
        return False
    while place.tb_next and place.tb_frame is not frames[-1]:
        place = place.tb_next
    if dis.opname[code.co_code[place.tb_lasti]] == "RAISE_VARARGS" or code.co_name.startswith("__"):
        return False
    if issubclass(type(error), LookupError | ValueError):
        return not {"send", "call", "apply"}.isdisjoint(code.co_names)
    return issubclass(type(error), AttributeError | NameError | TypeError)
