"""Reads the stacks in the details of a failure.

Stacks are text, because they come from tracebacks, from Go's runtime, from other programs and from stored results.
"""

import re
from collections.abc import Collection, Iterator
from dataclasses import dataclass
from itertools import takewhile

_FRAME = re.compile(r"\s*(?P<file>\S.*?):(?P<line>\d+) in (?P<function>\S+)$")
_GO_FUNCTION = re.compile(r"(?:[^(]*/)?[^.]*\.(?P<name>.*?)(?:\([^()]*\))?")
_GO_FRAME = re.compile(r"\s+(?P<file>\S.*\.go):(?P<line>\d+)$")
_LISTED_GO_FRAME = re.compile(r" {4}(?P<file>\S.*\.go):(?P<line>\d+)  \S+$")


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


def stack_frames(details: str, thread_lines: Collection[int] = ()) -> Iterator[StackFrame]:
    """Yield the frames of all stacks, in the order of the text; ``thread_lines`` are those of a ``Failure``."""
    thread, is_caller = 0, True
    for number, line in enumerate(details.splitlines()):
        if number in thread_lines:
            thread += 1
        elif line.lstrip().startswith("created by "):
            is_caller = False
        elif frame := _FRAME.match(line):
            yield StackFrame(thread, frame["file"], frame["line"], frame["function"], is_caller)
        elif frame := _GO_FRAME.match(line):
            yield StackFrame(thread, frame["file"], frame["line"], "", is_caller)


def first_stack(details: str, thread_lines: Collection[int] = ()) -> list[StackFrame]:
    """Return the frames of the first stack, the innermost first."""
    frames = [
        *takewhile(lambda each: each.thread <= 1 and each.is_caller, stack_frames(details, thread_lines))
    ]
    return frames[::-1] if frames and frames[0].function else frames


def crash_stack(details: str, thread_lines: Collection[int] = ()) -> list[StackFrame]:
    """The same for a crash. Until ``gotest`` has explained a panic, its frames are like ``raft/raft.go:7  Raft.at``."""
    listed = filter(None, map(_LISTED_GO_FRAME.match, details.splitlines()))
    return first_stack(details, thread_lines) or [
        StackFrame(0, each["file"], each["line"], "", True) for each in listed
    ]


def outermost_frame(stack: str) -> StackFrame | None:
    """Return the frame in the first line of a Python stack, if there is one."""
    return next(stack_frames(stack.partition("\n")[0]), None)


def go_function(line: str) -> str:
    """Return ``Clerk.Get`` for ``6.824/kvraft.(*Clerk).Get(0xc0001, {0x5, 0x1})``."""
    found = _GO_FUNCTION.fullmatch(line[:500])
    return re.sub(r"[(*)]", "", found["name"]) if found else line[:500]
