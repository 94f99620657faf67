"""Places in an implementation's code, by number: what instrumented code says when it calls us."""

from types import CodeType, FrameType

import msgspec

from raftkit.support.paths import is_raftkit_file


class CodeLocation(msgspec.Struct, frozen=True):
    """A place.

    Attributes:
        filename: The file, as it was compiled.
        line: From 1.
        function: Qualified name of the function.
        text: The expression that is looked at, as it is written; empty for a whole statement.
    """

    filename: str
    line: int
    function: str
    text: str = ""


SITES: list[CodeLocation] = []
"""All of this process, in the order in which code was compiled: nothing may depend on a number's value."""


_running: dict[tuple[CodeType, int], int] = {}


def running(frame: FrameType) -> int:
    """The number of the place that is running, in the innermost frame that is not of this package.

    A thread of an adapter may have no such frame. Then it is the outermost frame.
    """
    while frame.f_back is not None and is_raftkit_file(frame.f_code.co_filename):
        frame = frame.f_back
    key = (frame.f_code, frame.f_lineno)
    if key not in _running:
        _running[key] = number(
            CodeLocation(frame.f_code.co_filename, frame.f_lineno, frame.f_code.co_qualname)
        )
    return _running[key]


def number(site: CodeLocation) -> int:
    """Give a place a number."""
    SITES.append(site)
    return len(SITES) - 1
