"""What a world's process left behind: its Python stack, and the end of what it printed.

The implementation controls both files. They are read up to a bound, as text, and a source line is shown
only of the implementation's own files: a forged stack must not make the judge read others.
"""

import linecache
import re
from itertools import takewhile
from pathlib import Path
from typing import IO

import msgspec

from raftkit.support.paths import is_harness_frame
from raftkit.support.processes.stacks import DumpedFrame, dumped_stacks, from_implementation

READ_BYTES = 64 * 1024
SHOWN_BYTES = 8 * 1024
MOST_FRAMES = 40
LAST_OUTPUT = "last output"
_FATAL = re.compile(r"^Fatal Python error: (?P<what>.{1,100})$", re.MULTILINE)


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
