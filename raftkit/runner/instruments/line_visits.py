"""Notices each time that a Python implementation begins the statement in one line."""

import linecache
from collections.abc import Callable
from dataclasses import dataclass
from types import FrameType
from typing import Any, NamedTuple


@dataclass(frozen=True, slots=True)
class LineStop:
    """A line to stop at. ``visit`` counts its executions on all servers from 1; with 0, they are only counted."""

    file: str
    line: int
    visit: int = 0


class Visit(NamedTuple):
    """When and where a piece of the implementation ran."""

    at_ns: int
    server: int | None


def line_tracer(
    stop: LineStop, on_visit: Callable[[FrameType], None]
) -> Callable[[FrameType, str, Any], Any]:
    """Return a function for ``sys.settrace``. For the line of a ``def``, the function's first statement counts."""

    def on_call(frame: FrameType, event: str, argument: Any) -> Any:
        code = frame.f_code
        if not f"/{code.co_filename}".endswith(f"/{stop.file}") or code.co_name.startswith("<"):
            return None
        lines = [(offset, line) for offset, _, line in code.co_lines() if line and line > code.co_firstlineno]
        if not lines or not code.co_firstlineno <= stop.line <= max(line for _, line in lines):
            return None
        text = linecache.getline(code.co_filename, stop.line).lstrip()
        if text.startswith((f"def {code.co_name}(", f"async def {code.co_name}(")):
            offsets = [lines[0][0]]
        else:
            offsets = [offset for offset, line in lines if line == stop.line]
        # Python comes back to the first line of a long call or of a `with`. That is a new visit only for a loop.
        starts = offsets if text.startswith(("for ", "while ")) else offsets[:1]

        def on_line(frame: FrameType, event: str, argument: Any) -> Any:
            if event == "line" and frame.f_lasti in starts:
                on_visit(frame)
            return frame.f_trace  # pdb may have taken over

        return on_line

    return on_call
