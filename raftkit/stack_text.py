"""Reads the stacks in the details of a failure.

Stacks are text, because they come from tracebacks, from Go's runtime, from other programs and from stored results.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass

_THREAD = re.compile(r"server \d+, thread ")
_FRAME = re.compile(r"\s*(?P<file>\S.*?):(?P<line>\d+) in (?P<function>\S+)$")
_GO_FRAME = re.compile(r"\s+(?P<file>\S.*\.go):(?P<line>\d+)$")
_VALUES = re.compile(r"^ +where (.*)\Z", re.MULTILINE | re.DOTALL)
_NUMBER = re.compile(r" = (\d+)\b")


@dataclass(frozen=True, slots=True)
class StackFrame:
    """A line of code in a stack.

    Attributes:
        thread: How many threads the text has named before this line.
        function: Empty for a frame in Go's format. Go lists the innermost frame first, and Python last.
        is_caller: False from Go's "created by" on: those lines started the goroutine, and did not call it.
    """

    thread: int
    file: str
    line: str
    function: str
    is_caller: bool


def stack_frames(details: str) -> Iterator[StackFrame]:
    """Yield the frames of all stacks, in the order of the text."""
    thread, is_caller = 0, True
    for line in details.splitlines():
        if _THREAD.match(line):
            thread += 1
        elif line.lstrip().startswith("created by "):
            is_caller = False
        elif frame := _FRAME.match(line):
            yield StackFrame(thread, frame["file"], frame["line"], frame["function"], is_caller)
        elif frame := _GO_FRAME.match(line):
            yield StackFrame(thread, frame["file"], frame["line"], "", is_caller)


def values_text(details: str) -> str:
    """Return the end of a traceback, which has the values in the line that raised: ``i = 7``; or nothing."""
    found = _VALUES.search(details)
    return found[1].removesuffix("\n") if found else ""


def numbers_in_line(details: str) -> set[int]:
    """Return the numbers among those values."""
    return {int(number) for number in _NUMBER.findall(values_text(details))}
