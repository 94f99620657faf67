"""Lines of a trace that are not in its file yet.

A process that runs tests may be killed at any moment, and the last events say where it was. But writing each line by
itself costs a tenth of a run. So the lines wait in memory that the parent process shares. If the child dies, the parent
adds them to the file.

The memory begins with the place of the lines in the file, so they may be written twice. Zeros follow the last line.
"""

import contextlib
import mmap
import os
import struct
import tempfile

SIZE = 1 << 16
_PLACE = struct.Struct("<Q")

_shared: mmap.mmap | None = None


class LineBuffer:
    """Lines in memory.

    Args:
        for_file: Whether they will go to a file. A process writes one trace file at a time.
        may_wait: Whether lines for a file may wait at all.

    Attributes:
        add: Takes a line. Raises ValueError if there is no room for it.
    """

    def __init__(self, *, for_file: bool, may_wait: bool) -> None:
        if not for_file:
            self._memory = mmap.mmap(-1, SIZE)
        elif may_wait and _shared is not None:  # else no parent would rescue them
            self._memory = _shared
        else:  # no room for any line
            self._memory = mmap.mmap(-1, _PLACE.size)
        self.add = self._memory.write
        self.clear(0)

    @property
    def lines(self) -> bytes:
        """What was added since it was last cleared."""
        return self._memory[_PLACE.size : self._memory.tell()]

    def clear(self, place: int) -> None:
        """Drop the lines. The next one belongs at this byte of the file."""
        used = self._memory.tell()
        self._memory[_PLACE.size : used] = bytes(max(0, used - _PLACE.size))
        self._memory.seek(0)
        self._memory.write(_PLACE.pack(place))


def share_with_parent(descriptor: int) -> None:
    """Let this process keep its lines in a :class:`ChildLines`, if this machine allows it."""
    global _shared
    with contextlib.suppress(OSError, ValueError):
        _shared = mmap.mmap(descriptor, SIZE)
    os.close(descriptor)


class ChildLines:
    """The parent's view of the lines that a child has not written yet."""

    def __init__(self) -> None:
        self._file = tempfile.TemporaryFile(buffering=0)  # noqa: SIM115 — closed in close()
        with contextlib.suppress(OSError):  # on a full disk it stays too short, and the child does not use it
            self._file.write(bytes(SIZE))
        self.descriptor = self._file.fileno()

    def rescue(self, trace_file: str) -> None:
        """Write the complete lines to the child's trace file. The child must have ended."""
        with contextlib.suppress(OSError, struct.error):
            memory = os.pread(self.descriptor, SIZE, 0)
            (place,) = _PLACE.unpack_from(memory)
            lines, end, _ = memory[_PLACE.size :].partition(b"\0")[0].rpartition(b"\n")
            if end and place <= os.path.getsize(trace_file):
                with open(trace_file, "r+b") as file:
                    file.seek(place)
                    file.write(lines + end)

    def close(self) -> None:
        """Give the memory back."""
        self._file.close()
