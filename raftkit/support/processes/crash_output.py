"""What a world's process left behind: its Python stack, and the end of what it printed.

The stack is what Python's fault handler has written. The implementation controls both files. They are read up to a
bound, as text, and a source line is shown only of the implementation's own files: a forged stack must not make the
judge read others.
"""

import linecache
import os
import re
from collections.abc import Iterator
from itertools import dropwhile, groupby, takewhile
from pathlib import Path
from typing import IO

import msgspec

import raftkit
from raftkit.support.paths import is_harness_frame, is_implementation_file, split_class_name
from raftkit.support.processes import fork

_FRAME = re.compile(r'^  File "(?P<file>.*)", line (?P<line>\d{1,7}) in (?P<function>.*)$', re.MULTILINE)
_ESCAPE = re.compile(r"\\(?:x[0-9a-f]{2}|u[0-9a-f]{4}|U000[0-9a-f]{5})")
_THREAD = re.compile(r"^(?:Current t|T)hread .*$", re.MULTILINE)
_PULSE = str(Path(raftkit.__file__).parent / "runner" / "child" / "heartbeat.py")

DumpedFrame = tuple[str, int, str]
"""File, line and function."""
READ_BYTES = 64 * 1024
SHOWN_BYTES = 8 * 1024
MOST_FRAMES = 40
LAST_OUTPUT = "last output"
_FATAL = re.compile(r"^Fatal Python error: (?P<what>.{1,100})$", re.MULTILINE)


def folder_of(implementation: str) -> str:
    """The folder of an implementation's file, from its absolute spec; empty for a module."""
    file, _ = split_class_name(implementation)
    return os.path.dirname(file)


def python_stacks(dump: str, implementation: str = "") -> str:
    """Return what a ``faulthandler`` dump says about the implementation, innermost frame last.

    A stack begins with the first frame in the implementation's folder; what led there is the harness
    and the standard library. Stacks that never come there are shown only when none does.
    """
    folder = folder_of(implementation)
    stacks = [stack for stack in map(_since_fork, dumped_stacks(dump)) if not _is_pulse(stack)]
    theirs = [from_implementation(stack, (folder,)) for stack in stacks] if folder else []
    shown = [stack for stack in theirs if stack] or [_without_ours(stack) for stack in stacks]
    return "\n".join("\n".join(_frame_lines(stack)) for stack in shown if stack)


def _frame_lines(stack: list[DumpedFrame]) -> Iterator[str]:
    """Format a stack frame by frame; a frame that repeats is shown once."""
    for frame, repeated in groupby(stack):
        yield _stack_text(*frame)
        if (times := sum(1 for _ in repeated)) > 1:
            yield f"    ({times} times: recursion)"


def dumped_stacks(dump: str) -> list[list[DumpedFrame]]:
    """Return the stack of each thread in a ``faulthandler`` dump, innermost frame last."""
    stacks = []
    for block in _THREAD.split(dump)[1:]:
        frames = [
            (_unescaped_path(frame["file"]), int(frame["line"]), frame["function"])
            for frame in _FRAME.finditer(block)
        ]
        stacks.append(frames[::-1])
    return stacks


def _unescaped_path(dumped: str) -> str:
    r"""Undo the escapes of ``faulthandler``, which writes only ASCII: ``caf\xe9/raft.py`` for ``café/raft.py``.

    It does not escape a backslash, so only the file system can tell whether one belongs to the name.
    """
    unescaped = _ESCAPE.sub(lambda escape: chr(int(escape[0][2:], 16)), dumped)
    return unescaped if unescaped != dumped and os.path.exists(unescaped) else dumped


def _since_fork(stack: list[DumpedFrame]) -> list[DumpedFrame]:
    """The frames before the fork are the parent's."""
    return list(takewhile(lambda frame: frame[0] != fork.__file__, reversed(stack)))[::-1]


def _is_pulse(stack: list[DumpedFrame]) -> bool:
    """Whether it is the thread that only watches."""
    return any(file == _PULSE and function == "_watch" for file, _, function in stack)


def from_implementation(stack: list[DumpedFrame], folders: tuple[str, ...]) -> list[DumpedFrame]:
    """Return a stack from its first frame in the implementation's folders on; nothing if it has none."""
    return list(dropwhile(lambda frame: not is_implementation_file(frame[0], folders), stack))


def _without_ours(stack: list[DumpedFrame]) -> list[DumpedFrame]:
    return [frame for frame in stack if not is_harness_frame(frame[0])] or stack


def _stack_text(file: str, line: int, function: str) -> str:
    source = linecache.getline(file, line).strip()
    where = f"{file}:{line} in {function}"
    return f"{where}\n    {source}" if source else where


class CrashOutput(msgspec.Struct, frozen=True):
    """Untrusted text.

    Attributes:
        fatal: What Python's fault handler called it, as ``Segmentation fault``; or empty.
        stack: The implementation's frames, innermost last.
        output: The end of what was printed past Python's own streams.
    """

    fatal: str
    stack: str
    output: str

    @property
    def details(self) -> str:
        """The stack and the output, for display."""
        return titled_sections(("stack when the process ended", self.stack), (LAST_OUTPUT, self.output))


def titled_sections(*sections: tuple[str, str]) -> str:
    """Return each text that is not empty, indented below its title."""
    return "\n".join(
        f"{title}:\n" + "\n".join(f"  {line}" for line in text.splitlines())
        for title, text in sections
        if text
    )


def last_output_in(details: str) -> list[str]:
    """Return the lines of the section ``LAST_OUTPUT`` in a text that ``titled_sections`` has written."""
    below = f"\n{details}".partition(f"\n{LAST_OUTPUT}:\n")[2].splitlines()
    return [line[2:] for line in takewhile(lambda line: line.startswith("  "), below)]


def read_crash_output(faults: IO[bytes], output: IO[bytes], roots: list[str]) -> CrashOutput:
    """Read what is left."""
    dump = _read(faults, READ_BYTES, from_end=False)
    fatal = _FATAL.search(dump)
    stack = _stack(dump, tuple(f"{root}/" for root in roots))
    return CrashOutput(
        fatal["what"] if fatal else "", stack, _read(output, SHOWN_BYTES, from_end=True).strip()
    )


def _read(file: IO[bytes], most: int, *, from_end: bool) -> str:
    size = file.seek(0, 2)
    file.seek(max(0, size - most) if from_end else 0)
    return file.read(most).decode("utf-8", "replace")


def _stack(dump: str, roots: tuple[str, ...]) -> str:
    """The first stack that comes into the implementation's folder, from there on; else the first of all."""
    stacks = dumped_stacks(dump) or [[]]
    own = next(filter(None, (from_implementation(stack, roots) for stack in stacks)), None)
    return _text(own or [frame for frame in stacks[0] if not is_harness_frame(frame[0])], roots)


def _text(stack: list[DumpedFrame], roots: tuple[str, ...]) -> str:
    lines = []
    for file, line, function in stack[-MOST_FRAMES:]:
        lines.append(f"{file}:{line} in {function}")
        source = linecache.getline(file, line).strip() if _is_inside(file, roots) else ""
        if source:
            lines.append(f"    {source[:200]}")
    return "\n".join(lines)


def _is_inside(file: str, roots: tuple[str, ...]) -> bool:
    try:
        return file.endswith(".py") and str(Path(file).resolve()).startswith(roots)
    except (OSError, ValueError, RuntimeError):
        return False
