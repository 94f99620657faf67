"""Lines of a trace that are not in its file yet.

A process that runs tests may be killed at any moment, and the last events say where it was. But writing each line by
itself costs a tenth of a run. So the lines wait in memory that the parent process shares. The parent adds them to
the file while it waits for the child, and after the child has died.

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

    Attributes:
        add: Takes a line. Raises ValueError if there is no room for it.
    """

    def __init__(self, *, for_file: bool) -> None:
        if not for_file:
            self._memory = mmap.mmap(-1, SIZE)
        elif _shared is not None:
            self._memory = _shared
        else:  # no parent would write the lines, so there is no room for any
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

    def write_to(self, trace_file: str) -> None:
        """Write the complete lines to the child's trace file. The child may still be running."""
        with contextlib.suppress(OSError, struct.error), open(trace_file, "r+b") as file:
            place = self._place()
            lines, end, _ = os.pread(self.descriptor, SIZE, _PLACE.size).partition(b"\0")[0].rpartition(b"\n")
            has_moved_on = place != self._place()  # then these may be later lines
            if not has_moved_on and place <= os.fstat(file.fileno()).st_size:
                file.seek(place)
                file.write(lines + end)

    def _place(self) -> int:
        return int(_PLACE.unpack(os.pread(self.descriptor, _PLACE.size, 0))[0])

    def close(self) -> None:
        """Give the memory back."""
        self._file.close()
