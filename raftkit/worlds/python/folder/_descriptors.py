"""Open files: descriptors, and the file objects that ``open`` returns."""

import errno
import fcntl
import io
import os
from typing import Any
from weakref import WeakValueDictionary

from raftkit.model.files import CallSite, FolderOperation, is_folder
from raftkit.simulator import Task, Wait
from raftkit.worlds.python.folder._file_system import Elsewhere, FileSystem, fail

FIRST_DESCRIPTOR = 1 << 30
"""No real descriptor is as high. So a function that raftkit has not replaced fails, and touches no other file."""
BUFFER_BYTES = 4096
"""Python's own choice differs between its versions, and between file systems."""
_SYNCING = os.O_SYNC | os.O_DSYNC
ONLY_PATH = getattr(os, "O_PATH", 0)
_FLAGS = {"r": 0, "w": os.O_CREAT | os.O_TRUNC, "a": os.O_CREAT | os.O_APPEND, "x": os.O_CREAT | os.O_EXCL}


class OpenNode:
    """A file or a folder that is open, with its position, and the kind of lock that it has from ``flock``."""

    def __init__(self, files: FileSystem, node: int, flags: int) -> None:
        self.files, self.node, self.flags = files, node, flags
        self.can_read = flags & os.O_ACCMODE != os.O_WRONLY
        self.can_write = flags & os.O_ACCMODE != os.O_RDONLY
        self.position = 0
        self.lock = 0

    def read(self, size: int, offset: int | None = None) -> bytes:
        """Read at an offset, or else from the position on."""
        start = self.position if offset is None else offset
        if start < 0 or size < 0:
            fail(errno.EINVAL)
        if not self.can_read or is_folder(self.node):
            fail(errno.EISDIR if self.can_read else errno.EBADF)
        data = bytes(self.files.data(self.node)[start : start + size])
        self.position += len(data) if offset is None else 0
        return data

    def write(self, buffer: Any, offset: int | None = None, site: CallSite | None = None) -> int:
        """Write at an offset, or else from the position on. With ``O_APPEND``, Linux appends in either case."""
        data = bytes(memoryview(buffer))
        start = self.position if offset is None else offset
        if not self.can_write or start < 0:
            fail(errno.EINVAL if start < 0 else errno.EBADF)
        if self.flags & os.O_APPEND and data:
            start = len(self.files.data(self.node))
        # A buffer writes the rest itself, so a short write would be no fault there.
        size = self.files.write(self.node, start, data, site, may_be_short=site is None)
        if self.flags & _SYNCING:
            self.files.sync(self.node)
        if offset is None:
            self.position = start + size
        return size

    def seek(self, offset: int, whence: int) -> int:
        """Move the position. As lseek(2) allows, a file's only hole is at its end."""
        size = len(self.files.data(self.node))
        if whence in (os.SEEK_DATA, os.SEEK_HOLE):
            if not 0 <= offset < size:
                fail(errno.ENXIO)
            offset, whence = offset if whence == os.SEEK_DATA else size, os.SEEK_SET
        starts = (0, self.position, size)
        if whence not in range(len(starts)) or starts[whence] + offset < 0:
            fail(errno.EINVAL)
        self.position = starts[whence] + offset
        return self.position

    def resize(self, size: int) -> None:
        """Cut the file, or extend it."""
        if not self.can_write:
            fail(errno.EINVAL)
        self.files.resize(self.node, size)


class Descriptors:
    """The open nodes of one incarnation, by their numbers.

    Attributes:
        buffered: The file objects that have a buffer for writing.
        unflushed: The descriptors whose buffers have bytes.
    """

    def __init__(self, files: FileSystem) -> None:
        self.files = files
        self.buffered: WeakValueDictionary[int, Any] = WeakValueDictionary()
        self.unflushed = set[int]()
        self._open: dict[int, OpenNode] = {}
        self._waiting: list[Task] = []
        # A finalizer of a crashed server may close a descriptor while another server runs.
        self._last = FIRST_DESCRIPTOR + (files.server.incarnation % 32 * 32 + files.server.number % 32 << 20)

    def add(self, opened: OpenNode) -> int:
        """Return a new descriptor."""
        self._last += 1
        self._open[self._last] = opened
        self.files.opens[opened.node] += 1
        return self._last

    def get(self, descriptor: Any, *, may_be_path: bool = False) -> OpenNode:
        """Return what a descriptor, or an object with ``fileno``, stands for. Few calls take one with ``O_PATH``."""
        number = descriptor.fileno() if hasattr(descriptor, "fileno") else descriptor
        if not isinstance(number, int) or number < FIRST_DESCRIPTOR:
            raise Elsewhere
        opened = self._open.get(number)
        return opened if opened and (may_be_path or not opened.flags & ONLY_PATH) else fail(errno.EBADF)

    def close(self, descriptor: int) -> None:
        """Give a descriptor up."""
        opened = self.get(descriptor, may_be_path=True)
        self.files.release(opened.node)
        del self._open[descriptor]
        self.unflushed.discard(descriptor)
        if opened.lock and opened not in self._open.values():
            self._unlock(opened)

    def flock(self, descriptor: Any, operation: int) -> None:
        """Lock a file as flock(2) does: each opening of it is a holder of its own, also in one process."""
        opened, kind = self.get(descriptor), operation & ~fcntl.LOCK_NB
        if kind not in (fcntl.LOCK_SH, fcntl.LOCK_EX, fcntl.LOCK_UN):
            fail(errno.EINVAL)
        self._unlock(opened)
        if kind == fcntl.LOCK_UN:
            return
        kernel = self.files.server.kernel
        while any(
            other.node == opened.node and other.lock and fcntl.LOCK_EX in (kind, other.lock)
            for other in self._open.values()
        ):
            if operation & fcntl.LOCK_NB or kernel.current is None:
                fail(errno.EWOULDBLOCK)
            self._waiting.append(kernel.current)
            kernel.park(Wait(f"a lock on the file {self.files.path_of(opened.node)!r}"))
        opened.lock = kind

    def lockf(self, descriptor: Any, operation: int, *_: int) -> None:
        """Such a lock belongs to the process, so it is always free."""
        opened, kind = self.get(descriptor), operation & ~fcntl.LOCK_NB
        if not {fcntl.LOCK_SH: opened.can_read, fcntl.LOCK_EX: opened.can_write}.get(kind, True):
            fail(errno.EBADF)

    def _unlock(self, opened: OpenNode) -> None:
        opened.lock = 0
        while self._waiting:
            self.files.server.kernel.wake(self._waiting.pop(0))

    def report_buffers(self, flushed: tuple[str, int] | None) -> None:
        """Report bytes that are still in buffers. Those from the line ``flushed`` are flushed and synced instead."""
        for file in filter(None, map(self.buffered.get, sorted(self.unflushed))):
            raw, node = file.unbuffered, file.unbuffered.opened.node
            if raw.site is None or raw.closed:
                continue
            if raw.site.place == flushed:
                self.files.is_trial = True
                try:
                    file.flush()
                    self.files.sync(node)
                finally:
                    self.files.is_trial = False
            elif not raw.is_reported:
                raw.is_reported = True
                self.files.report(FolderOperation.BUFFERED, node, site=raw.site)


class _RawFile(io.RawIOBase):
    """What ``io.FileIO`` is for a real file. ``site`` is the oldest ``write`` whose bytes are in a buffer above."""

    def __init__(self, descriptors: Descriptors, number: int, name: Any, flags: int, closefd: bool) -> None:
        self._descriptors, self._number, self.closefd = descriptors, number, False
        self.opened, self.name, self.closefd = descriptors.get(number), name, closefd
        self._access = flags & os.O_ACCMODE
        self.mode = ""
        self.site: CallSite | None = None
        self.is_reported = False

    def readable(self) -> bool:
        return self._access != os.O_WRONLY

    def writable(self) -> bool:
        return self._access != os.O_RDONLY

    def seekable(self) -> bool:
        return True

    def fileno(self) -> int:
        self._checked()
        return self._number

    def readinto(self, buffer: Any) -> int:
        view = memoryview(buffer).cast("B")
        data = self._checked("reading").read(len(view))
        view[: len(data)] = data
        return len(data)

    def readall(self) -> bytes:
        return self._checked().read(1 << 40)

    def write(self, buffer: Any) -> int:
        size = self._checked("writing").write(buffer, site=self.site)
        self.site, self.is_reported = None, False
        self._descriptors.unflushed.discard(self._number)
        return size

    def note_write(self) -> None:
        """Remember the line that is writing to the buffer above."""
        self.site = self.opened.files.site()
        self._descriptors.unflushed.add(self._number)

    def seek(self, offset: int, whence: int = 0) -> int:
        return self._checked().seek(offset, whence)

    def truncate(self, size: int | None = None) -> int:
        size = self.opened.position if size is None else size
        self._checked("writing").resize(size)
        return size

    def close(self) -> None:
        if not self.closed:
            super().close()
            if self.closefd:
                self._descriptors.close(self._number)

    def _checked(self, use: str = "") -> OpenNode:
        if self.closed:
            raise ValueError("I/O operation on closed file")
        if use and not (self.readable() if use == "reading" else self.writable()):
            raise io.UnsupportedOperation(f"File not open for {use}")
        return self._descriptors.get(self._number)


class _NotesWrites:
    """Remembers the line of a ``write``. Its bytes reach the file later, at another line."""

    unbuffered: _RawFile

    def write(self, data: Any, /) -> int:
        raw = self.unbuffered
        if raw.site is None and data:
            raw.note_write()
        return super().write(data)  # type: ignore[misc, no-any-return]


_TEXT, _WRITER, _RANDOM = (
    type(base.__name__, (_NotesWrites, base), {"__module__": base.__module__})
    for base in (io.TextIOWrapper, io.BufferedWriter, io.BufferedRandom)
)


def flags_of(mode: str) -> int:
    """Return the flags of ``os.open`` for a mode of ``open``."""
    kinds = [letter for letter in mode if letter in _FLAGS]
    if len(kinds) != 1 or set(mode) - set("rwaxbt+") or len(set(mode)) < len(mode) or set("bt") <= set(mode):
        raise ValueError(f"invalid mode: {mode!r}")
    return _FLAGS[kinds[0]] | (os.O_RDWR if "+" in mode else os.O_RDONLY if "r" in mode else os.O_WRONLY)


def file_object(
    descriptors: Descriptors, number: int, name: Any, mode: str, buffering: int, closefd: bool, *text: Any
) -> Any:
    """Return what ``open`` returns for a descriptor. ``text`` has the encoding, the errors and the newline."""
    raw = _RawFile(descriptors, number, name, flags_of(mode), closefd)
    raw.mode = f"{mode.strip('bt+')}b{'+' * ('+' in mode)}"
    if "a" in mode:
        raw.seek(0, os.SEEK_END)
    if buffering == 0:
        if "b" not in mode:
            raise ValueError("can't have unbuffered text I/O")
        return raw
    kind = _RANDOM if "+" in mode else io.BufferedReader if "r" in mode else _WRITER
    file: Any = kind(raw, buffering if buffering > 1 else BUFFER_BYTES)
    file.unbuffered = raw
    if "b" not in mode:
        encoding, errors, newline = text
        file = _TEXT(
            file, "utf-8" if encoding in (None, "locale") else encoding, errors, newline, buffering == 1
        )
        file.mode, file.unbuffered = mode, raw
    if raw.writable():
        descriptors.buffered[number] = file
    return file
