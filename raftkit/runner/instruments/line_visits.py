"""Notices each time that a Python implementation begins the statement in one line."""

import linecache
from collections.abc import Callable
from dataclasses import dataclass
from functools import cache, partial
from types import CodeType, FrameType
from typing import Any, NamedTuple


class Visit(NamedTuple):
    """When and where a piece of the implementation ran."""

    at_ns: int
    server: int | None

    def follows(self, other: "Visit") -> bool:
        """Whether it is later than another visit, and on its server, if that names one."""
        return self.at_ns > other.at_ns and other.server in (None, self.server)


@dataclass(frozen=True, slots=True)
class LineStop:
    """A line to stop at.

    Attributes:
        visit: Counts its executions on all servers from 1. With 0, they are only counted.
        sought: The counting ends with the first visit that follows this one.
    """

    file: str
    line: int
    visit: int = 0
    sought: Visit | None = None


def line_tracer(
    stop: LineStop, on_visit: Callable[[FrameType], None]
) -> Callable[[FrameType, str, Any], Any]:
    """Return a function for ``sys.settrace``."""
    ending, starts_in = f"/{stop.file}", cache(partial(_starts, stop.line))

    def on_call(frame: FrameType, event: str, argument: Any) -> Any:
        code = frame.f_code
        return on_line if f"/{code.co_filename}".endswith(ending) and starts_in(code) else None

    def on_line(frame: FrameType, event: str, argument: Any) -> Any:
        if event == "line" and frame.f_lasti in starts_in(frame.f_code):
            on_visit(frame)
        return frame.f_trace  # pdb may have taken over

    return on_call


def _starts(wanted: int, code: CodeType) -> list[int]:
    """Return the offsets at which a function begins a line. For the line of a ``def``, its first statement counts."""
    lines = [(offset, line) for offset, _, line in code.co_lines() if line and line > code.co_firstlineno]
    if not lines or code.co_name.startswith("<"):
        return []
    text = linecache.getline(code.co_filename, wanted).lstrip()
    is_inside = code.co_firstlineno <= wanted <= max(line for _, line in lines)
    if is_inside and text.startswith((f"def {code.co_name}(", f"async def {code.co_name}(")):
        return [lines[0][0]]
    offsets = [offset for offset, line in lines if line == wanted]
    # Python comes back to the first line of a long call or of a `with`. That is a new visit only for a loop.
    return offsets if text.startswith(("for ", "while ")) else offsets[:1]
