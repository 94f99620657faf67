"""Python stacks as the fault handler writes them, made readable: whose frames, and their source."""

import linecache
import os
import re
from collections.abc import Iterator
from itertools import groupby, takewhile
from pathlib import Path

import raftkit
from raftkit.paths import is_harness_frame, is_implementation_file
from raftkit.processes import fork

_FRAME = re.compile(r'^  File "(?P<file>.*)", line (?P<line>\d+) in (?P<function>.*)$')
_THREAD = re.compile(r"^(?:Current t|T)hread .*$", re.MULTILINE)
_PULSE = str(Path(raftkit.__file__).parent / "runner" / "child" / "main.py")

_Frame = tuple[str, int, str]


def folder_of(implementation: str) -> str:
    """The folder of an implementation's file, from its absolute spec; empty for a module."""
    return os.path.dirname(implementation.partition(":")[0])


def python_stacks(dump: str, implementation: str = "") -> str:
    """Return what a ``faulthandler`` dump says about the implementation, innermost frame last.

    A stack begins with the first frame in the implementation's folder; what led there is the harness
    and the standard library. Stacks that never come there are shown only when none does.
    """
    folder = folder_of(implementation)
    stacks = [stack for block in _THREAD.split(dump)[1:] if not _is_pulse(stack := _stack(block))]
    theirs = [_from_folder(stack, folder) for stack in stacks] if folder else []
    shown = [stack for stack in theirs if stack] or [_without_ours(stack) for stack in stacks]
    return "\n".join("\n".join(_told(stack)) for stack in shown if stack)


def _told(stack: list[_Frame]) -> Iterator[str]:
    """Format a stack frame by frame; a frame that repeats is shown once."""
    for frame, repeated in groupby(stack):
        yield _text(*frame)
        if (times := sum(1 for _ in repeated)) > 1:
            yield f"    ({times} times: recursion)"


def _stack(block: str) -> list[_Frame]:
    matches = (_FRAME.match(line) for line in block.splitlines())
    frames = ((m["file"], int(m["line"]), m["function"]) for m in matches if m)
    return list(takewhile(lambda frame: frame[0] != fork.__file__, frames))[::-1]  # the rest is the parent's


def _is_pulse(stack: list[_Frame]) -> bool:
    """Whether it is the thread that only watches."""
    return any(file == _PULSE and function == "_watch" for file, _, function in stack)


def _from_folder(stack: list[_Frame], folder: str) -> list[_Frame]:
    first = next(
        (i for i, frame in enumerate(stack) if is_implementation_file(frame[0], (folder,))), len(stack)
    )
    return stack[first:]


def _without_ours(stack: list[_Frame]) -> list[_Frame]:
    return [frame for frame in stack if not is_harness_frame(frame[0])] or stack


def _text(file: str, line: int, function: str) -> str:
    source = linecache.getline(file, line).strip()
    where = f"{file}:{line} in {function}"
    return f"{where}\n    {source}" if source else where
