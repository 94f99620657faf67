"""``mmap`` on a server's folder: a real map of anonymous memory, which is kept equal to the file.

A store by a method of the map, or by ``struct``, is reported at once, and costs only as much as its bytes. Code that
has got the map's memory, as by ``memoryview``, can store without a call. From then on, the map is compared with its
file before the server uses a file or sends a message. All bytes that differ are one change, because their order is
unknown.
"""

import ctypes
import errno
import mmap
import struct
import sys
import weakref
from bisect import bisect_left
from collections.abc import Callable
from ctypes import POINTER, PYFUNCTYPE, c_char_p, c_int, c_uint, c_void_p, py_object
from types import ModuleType
from typing import Any

from raftkit.model.files import PAGE, WRITES, FileChange, FolderOperation
from raftkit.worlds.python.folder._descriptors import OpenNode
from raftkit.worlds.python.folder._file_system import fail

PART = 16 * PAGE
"""The search for a store begins with parts of this size."""
_REAL = mmap.mmap

# A map that notes when other code gets its memory to write to, as ``memoryview`` and ``readinto`` do.
#
# A class in Python can see that only from Python 3.12 on. So this class is made by Python's stable interface for C.

_GET_BUFFER_SLOT, _MAY_BE_BASE = 1, 1 << 10
"""``Py_bf_getbuffer`` and ``Py_TPFLAGS_BASETYPE``."""
_GetBuffer = PYFUNCTYPE(c_int, py_object, c_void_p, c_int)


class _TypeSlot(ctypes.Structure):
    _fields_ = (("slot", c_int), ("function", _GetBuffer))


class _TypeSpec(ctypes.Structure):
    _fields_ = (("name", c_char_p), ("sizes", c_int * 2), ("flags", c_uint), ("slots", POINTER(_TypeSlot)))


_get_slot = PYFUNCTYPE(c_void_p, py_object, c_int)(("PyType_GetSlot", ctypes.pythonapi))
_make_type = PYFUNCTYPE(py_object, POINTER(_TypeSpec), py_object)(
    ("PyType_FromSpecWithBases", ctypes.pythonapi)
)
_real_get_buffer = _GetBuffer(_get_slot(mmap.mmap, _GET_BUFFER_SLOT))


def _get_buffer(lender: Any, view: int, flags: int) -> int:
    try:
        # Functions that only read, such as crc32 and unpack_from, ask with PyBUF_SIMPLE, which is 0.
        if flags:
            lender.was_lent = True
        return int(_real_get_buffer(lender, view, flags))
    except BaseException:  # no exception can pass through C; the caller raises its own
        return -1


_SLOTS = (_TypeSlot * 2)(_TypeSlot(_GET_BUFFER_SLOT, _GetBuffer(_get_buffer)))
_SPEC = _TypeSpec(b"mmap.mmap", (0, 0), _MAY_BE_BASE, _SLOTS)
ctypes.pythonapi.Py_IncRef(
    py_object(_SPEC)
)  # Python closes maps while it exits, and may have freed this module
LendingMap: Any = _make_type(_SPEC, mmap.mmap)
"""A subclass of ``mmap.mmap`` that sets the attribute ``was_lent``."""


def _storing(store: Callable[..., Any], places: Callable[..., range]) -> Callable[..., Any]:
    """Wrap a method that stores. After it, ``places`` gets its arguments, and returns where it has stored."""

    def call(self: "FileMap", *args: Any) -> Any:
        if self._access == mmap.ACCESS_READ:
            raise TypeError("mmap can't modify a readonly memory map.")
        self._files.catch_up()
        result = store(self, *args)
        if stored := places(self, *args):
            self._report_stores(min(stored[0], stored[-1]), max(stored[0], stored[-1]) + 1)
        return result

    return call


def _items(self: "FileMap", key: Any, _: Any) -> range:
    places = range(len(self))[key]
    return places if isinstance(places, range) else range(places, places + 1)


class FileMap(LendingMap):  # type: ignore[misc]
    """A map of a file in a server's folder."""

    was_lent = False

    def __new__(cls, opened: OpenNode, length: int, *_: Any, offset: int, **__: Any) -> "FileMap":
        size = len(opened.files.data(opened.node))
        if not size or offset >= size or offset + length > size:
            raise ValueError("mmap length is greater than file size" if size else "cannot mmap an empty file")
        return _REAL.__new__(cls, -1, length or size - offset, flags=mmap.MAP_PRIVATE)

    def __init__(self, opened: OpenNode, length: int, *, access: int, offset: int) -> None:
        files = self._files = opened.files
        self._node, self._access, self._offset = opened.node, access, offset
        if not opened.can_read or (access == mmap.ACCESS_WRITE and not opened.can_write) or offset % PAGE:
            fail(errno.EINVAL if offset % PAGE else errno.EACCES)
        _REAL.__setitem__(self, slice(None), files.data(self._node)[offset : offset + len(self)])
        if access == mmap.ACCESS_COPY:
            return
        me = weakref.ref(
            self
        )  # the collector clears this before it closes the map, and may flush a file between
        self._hooks = (
            lambda: None if (found := me()) is None else found._report_unseen(),
            lambda change: None if (found := me()) is None else found._follow(change),
        )
        files.opens[self._node] += 1
        files.before_use.append(self._hooks[0])
        files.after_write.append(self._hooks[1])

    __setitem__ = _storing(_REAL.__setitem__, _items)
    write = _storing(
        _REAL.write, lambda self, data: range(self.tell() - memoryview(data).nbytes, self.tell())
    )
    write_byte = _storing(_REAL.write_byte, lambda self, _: range(self.tell() - 1, self.tell()))
    move = _storing(_REAL.move, lambda self, to, _, count: range(to, to + count))

    def size(self) -> int:
        return len(self._files.data(self._node))

    def resize(self, newsize: int) -> None:
        if self._access != mmap.ACCESS_WRITE:
            raise TypeError("mmap can't resize a readonly or copy-on-write memory map.")
        self._files.resize(self._node, self._offset + newsize, "mmap")
        super().resize(newsize)
        _REAL.__setitem__(self, slice(None), self._files.contents.files[self._node][self._offset :])

    def flush(self, offset: int = 0, size: int = -1, /, **_: Any) -> None:
        size = len(self) - offset if size < 0 else size
        if offset < 0 or offset + size > len(self):
            raise ValueError("flush values out of range")
        if offset % PAGE:
            fail(errno.EINVAL)
        if self._access == mmap.ACCESS_WRITE and size:
            self._files.server.take_time_to_save()
            self._files.sync(self._node, self._offset + offset, size, "mmap")

    def madvise(self, option: int, start: int = 0, length: int = sys.maxsize >> 1, /) -> None:
        """Give no advice on the anonymous memory, which would lose its bytes by some."""
        super().madvise(mmap.MADV_NORMAL, start, length)  # it checks the range
        if option == getattr(mmap, "MADV_REMOVE", None):
            self._files.refuse("mmap.madvise(MADV_REMOVE)", "a hole in a file of its folder")
        if option == getattr(mmap, "MADV_FREE", None):  # Linux takes it only for anonymous memory
            fail(errno.EINVAL)
        if option == mmap.MADV_DONTNEED and self._access == mmap.ACCESS_COPY:  # the private changes are lost
            end = min(len(self), start + -(-length // PAGE) * PAGE)
            data = self._files.data(self._node)[self._offset + start : self._offset + end]
            _REAL.__setitem__(self, slice(start, end), data.ljust(end - start, b"\0"))

    def close(self) -> None:
        if hooks := self.__dict__.pop("_hooks", None):
            self._files.before_use.remove(hooks[0])
            self._report_unseen()
            self._files.after_write.remove(hooks[1])
            self._files.release(self._node)
        super().close()

    def __exit__(self, *_: object) -> None:
        self.close()

    __del__ = close

    def _report_unseen(self) -> None:
        file, start = self._files.contents.files.get(self._node, b""), self._offset
        if not self.was_lent or file.startswith(self, start):
            return
        with memoryview(self) as mine:
            parts = range(0, len(mine), PART)
            changed = [at for at in parts if not file.startswith(mine[at : at + PART], start + at)]
        self._report_stores(changed[0], changed[-1] + PART)

    def _report_stores(self, begin: int, end: int) -> None:
        """Report the bytes of this part that differ from the file."""
        if self._access != mmap.ACCESS_WRITE:
            return
        file, start = self._files.contents.files.get(self._node, b""), self._offset + begin
        mine = memoryview(self[begin:end])[: max(0, len(file) - start)]  # the file may have been cut
        places = range(len(mine))
        first = bisect_left(places, True, key=lambda at: not file.startswith(mine[: at + 1], start))
        last = bisect_left(places, True, first, key=lambda at: file.startswith(mine[at:], start + at))
        if data := bytes(mine[first:last]):
            self._files.report(
                FolderOperation.OVERWRITE, self._node, offset=start + first, data=data, by="mmap"
            )

    def _follow(self, change: FileChange) -> None:
        if change.node == self._node and change.operation in WRITES:
            first = max(0, change.offset - self._offset)
            end = min(len(self), change.end - self._offset) if change.data else len(self)
            if first < end:
                data = self._files.contents.files[self._node][self._offset + first : self._offset + end]
                _REAL.__setitem__(self, slice(first, end), data.ljust(end - first, b"\0"))


def map_file(
    opened: OpenNode,
    length: int,
    flags: int = mmap.MAP_SHARED,
    prot: int = mmap.PROT_READ | mmap.PROT_WRITE,
    access: int = mmap.ACCESS_DEFAULT,
    offset: int = 0,
    **_: Any,
) -> FileMap:
    """Return what ``mmap.mmap`` returns for these arguments."""
    writing = mmap.ACCESS_COPY if flags & mmap.MAP_PRIVATE else mmap.ACCESS_WRITE
    access = access or (writing if prot & mmap.PROT_WRITE else mmap.ACCESS_READ)
    return FileMap(opened, length, access=access, offset=offset)


class _Struct(struct.Struct):
    def pack_into(self, buffer: Any, offset: int, /, *values: Any) -> None:
        if type(buffer) is FileMap and 0 <= offset <= len(buffer) - self.size:
            buffer[offset : offset + self.size] = self.pack(*values)
        else:
            super().pack_into(buffer, offset, *values)


def make_struct() -> ModuleType:
    """Return a module ``struct`` that packs into a map by the map's own method."""
    module = ModuleType("struct")
    vars(module).update(
        vars(struct), Struct=_Struct, pack_into=lambda layout, *args: _Struct(layout).pack_into(*args)
    )
    return module
