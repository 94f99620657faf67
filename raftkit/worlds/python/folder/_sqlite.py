"""``sqlite3`` on a server's folder, by sqlite's own interface for file systems (sqlite.org/vfs.html).

So raftkit sees each write and each sync of sqlite, as it sees those of Python. While a server uses sqlite, sqlite knows
no other file system: neither ``ATTACH`` nor ``?vfs=unix`` leads out of the folder.
"""

import _sqlite3
import ctypes
import os
from collections.abc import Callable
from ctypes import CFUNCTYPE, POINTER, c_char_p, c_double, c_int, c_int64, c_void_p
from dataclasses import dataclass, field
from typing import Any

from raftkit.model.files import FolderOperation, is_folder
from raftkit.worlds.python.folder._file_system import Elsewhere, FileSystem

BY = "sqlite"
_OK, _BUSY, _IOERR, _NOTFOUND, _CANTOPEN, _SHORT_READ, _DELETE_NOENT = 0, 5, 10, 12, 14, 522, 5898
_SHARED, _RESERVED, _PENDING, _EXCLUSIVE = 1, 2, 3, 4
_SHM_UNLOCK, _SHM_EXCLUSIVE = 1, 8
_OPEN_CREATE, _OPEN_JOURNALS = 0x4, 0x800 | 0x4000 | 0x80000
_POWERSAFE_OVERWRITE = 0x1000
_LONGEST_PATH = 512
_VERSIONS_AT, _WAL_VERSIONS = 18, b"\2\2"
"""In the header of a database (sqlite.org/fileformat2.html)."""
_UNIX_EPOCH_MS = 210_866_760_000_000
"""In sqlite's count of days."""


@dataclass(eq=False, slots=True)
class _Database:
    """What the connections of one server share of a file: its users, and the memory of its WAL index."""

    users: list["_File"] = field(default_factory=list)
    regions: dict[int, Any] = field(default_factory=dict)


@dataclass(eq=False, slots=True)
class _File:
    """A file that sqlite has opened. ``unsynced_folder`` is that of a new journal: its first sync includes that."""

    files: FileSystem
    node: int
    shared: _Database
    unsynced_folder: int
    lock: int = 0
    index_locks: dict[int, int] | None = None

    @property
    def others(self) -> list["_File"]:
        return [user for user in self.shared.users if user is not self]


_open: dict[int, _File] = {}
"""By the address of sqlite's own structure."""
_synced: dict[FileSystem, set[int]] = {}
"""For each folder that uses sqlite: the journals that sqlite has synced."""
_hidden: list[int] = []
_running: Callable[[], FileSystem]


def _x_open(vfs: int, name: bytes | None, address: int, flags: int, flags_out: Any) -> int:
    files, methods = _running(), c_void_p.from_address(address)
    methods.value = None
    folder, last, node = _find(name) if name else (0, "", files.new_node())
    if is_folder(node) or not (node or flags & _OPEN_CREATE):
        return _CANTOPEN
    if not node:
        files.name(node := files.new_node(), None, (folder, last), BY)
    shared = next(
        (each.shared for each in _open.values() if each.files is files and each.node == node), _Database()
    )
    is_new_journal = flags & _OPEN_CREATE and flags & _OPEN_JOURNALS
    _open[address] = _File(files, node, shared, folder if is_new_journal else 0)
    shared.users.append(_open[address])
    files.opens[node] += 1
    methods.value = ctypes.addressof(_METHODS)
    if flags_out:
        flags_out[0] = flags
    return _OK


def _x_delete(vfs: int, name: bytes, syncs_folder: int) -> int:
    files, (folder, last, node) = _running(), _find(name)
    if not node or is_folder(node):
        return _DELETE_NOENT
    files.name(node, (folder, last), None, BY)
    if syncs_folder:
        files.sync(folder, by=BY)
    elif node in _synced[files] and last.endswith("-journal"):
        # This removal commits a transaction, and only synchronous=EXTRA syncs it. The harness warns instead.
        # The change to WAL mode is such a transaction, too, and the last one.
        database = _find(name.removesuffix(b"-journal"))[2]
        is_wal = files.data(database).startswith(_WAL_VERSIONS, _VERSIONS_AT)
        files.report(FolderOperation.ASSUMED_SYNC, folder, files.path_of(database), by=BY, is_wal=is_wal)
    _synced[files].discard(node)
    return _OK


def _x_access(vfs: int, name: bytes, flags: int, exists: Any) -> int:
    exists[0] = 0
    if node := _find(name)[2]:
        exists[0] = bool(flags or _running().data(node))  # for sqlite, an empty file does not exist
    return _OK


def _x_full_pathname(vfs: int, name: bytes, room: int, out: int) -> int:
    path = os.path.normpath(os.path.join(os.fsencode(_running().path), name)) + b"\0"
    ctypes.memmove(out, path, min(room, len(path)))
    return _OK if len(path) <= room else _CANTOPEN


def _x_randomness(vfs: int, size: int, out: int) -> int:
    ctypes.memmove(out, _running().server.space.random.randbytes(size), size)
    return size


def _x_sleep(vfs: int, microseconds: int) -> int:
    """Let the thread run that holds the lock for which this one waits."""
    kernel = _running().server.kernel
    if kernel.current is not None and not kernel.current.dying:
        kernel.sleep(microseconds * 1000)
    return microseconds


def _x_current_time(vfs: int, milliseconds: Any) -> int:
    milliseconds[0] = _UNIX_EPOCH_MS + _running().now_ns() // 10**6
    return _OK


def _x_close(address: int) -> int:
    file = _open.pop(address)
    file.shared.users.remove(file)
    file.files.release(file.node)
    return _OK


def _x_read(address: int, out: int, size: int, offset: int) -> int:
    file = _open[address]
    data = bytes(file.files.data(file.node)[offset : offset + size])
    ctypes.memmove(out, data.ljust(size, b"\0"), size)
    return _OK if len(data) == size else _SHORT_READ


def _x_write(address: int, data: int, size: int, offset: int) -> int:
    file = _open[address]
    if file.files.is_closed:  # a connection of a crashed server is being collected
        return _IOERR
    whole, written = ctypes.string_at(data, size), 0
    while written < size:  # sqlite's own unixWrite also goes on after a short write
        written += file.files.write(file.node, offset + written, whole[written:], by=BY)
    return _OK


def _x_truncate(address: int, size: int) -> int:
    _open[address].files.resize(_open[address].node, size, BY)
    return _OK


def _x_sync(address: int, flags: int) -> int:
    """Take no time: sqlite's mutexes would not keep another thread of the simulation out of this connection."""
    file = _open[address]
    file.files.sync(file.node, by=BY)
    _synced.get(file.files, set()).add(file.node)
    if file.unsynced_folder:
        file.files.sync(file.unsynced_folder, by=BY)
        file.unsynced_folder = 0
    return _OK


def _x_file_size(address: int, size: Any) -> int:
    size[0] = len(_open[address].files.data(_open[address].node))
    return _OK


def _x_lock(address: int, level: int) -> int:
    file = _open[address]
    highest = max((other.lock for other in file.others), default=0)
    if level > file.lock and highest >= (_PENDING if level == _SHARED else _RESERVED):
        return _BUSY
    must_wait = level == _EXCLUSIVE and highest > 0
    file.lock = max(file.lock, _PENDING if must_wait else level)
    return _BUSY if must_wait else _OK


def _x_unlock(address: int, level: int) -> int:
    _open[address].lock = min(_open[address].lock, level)
    return _OK


def _x_check_reserved_lock(address: int, is_held: Any) -> int:
    is_held[0] = any(user.lock >= _RESERVED for user in _open[address].shared.users)
    return _OK


def _x_shm_map(address: int, region: int, size: int, may_grow: int, out: Any) -> int:
    file = _open[address]
    file.index_locks = file.index_locks or {}
    if may_grow and region not in file.shared.regions:
        file.shared.regions[region] = ctypes.create_string_buffer(size)
    out[0] = ctypes.addressof(file.shared.regions[region]) if region in file.shared.regions else None
    return _OK


def _x_shm_lock(address: int, first: int, count: int, flags: int) -> int:
    file, slots = _open[address], range(first, first + count)
    if not flags & _SHM_UNLOCK:
        held = (other.index_locks.get(slot) for other in file.others if other.index_locks for slot in slots)
        if any(theirs and (theirs | flags) & _SHM_EXCLUSIVE for theirs in held):
            return _BUSY
    file.index_locks = (file.index_locks or {}) | dict.fromkeys(slots, 0 if flags & _SHM_UNLOCK else flags)
    return _OK


def _x_shm_unmap(address: int, deletes: int) -> int:
    file = _open[address]
    file.index_locks = None
    if all(other.index_locks is None for other in file.others):
        file.shared.regions.clear()
    return _OK


def _find(name: bytes) -> tuple[int, str, int]:
    files, path = _running(), os.fsdecode(name)
    try:
        if files.project is not None:
            return files.project.find_database(path)[:3]
        return files.find(path)[:3]
    except Elsewhere:
        files.refuse(f"sqlite3, for {path!r}", "a file to write to")


def _callback(function: Callable[..., int], *types: Any, on_error: int = _IOERR) -> Any:
    def call(*args: Any) -> int:
        try:
            return function(*args)
        except BaseException:  # no exception can pass through C; sqlite raises its own
            return on_error

    return CFUNCTYPE(c_int, c_void_p, *types)(call)


def _structure(*members: Any) -> Any:
    fields = [(f"member{number}", type(member)) for number, member in enumerate(members)]
    structure = type("Table", (ctypes.Structure,), {"_fields_": fields})(*members)
    structure.members = members
    return structure


_NOTHING = CFUNCTYPE(c_void_p)(lambda: None)
_METHODS = _structure(
    c_int(2),
    _callback(_x_close),
    _callback(_x_read, c_void_p, c_int, c_int64),
    _callback(_x_write, c_void_p, c_int, c_int64),
    _callback(_x_truncate, c_int64),
    _callback(_x_sync, c_int),
    _callback(_x_file_size, POINTER(c_int64)),
    _callback(_x_lock, c_int),
    _callback(_x_unlock, c_int),
    _callback(_x_check_reserved_lock, POINTER(c_int)),
    CFUNCTYPE(c_int)(lambda: _NOTFOUND),  # xFileControl
    CFUNCTYPE(c_int)(lambda: 4096),  # xSectorSize and xDeviceCharacteristics, as sqlite has them for Unix
    CFUNCTYPE(c_int)(lambda: _POWERSAFE_OVERWRITE),
    _callback(_x_shm_map, c_int, c_int, c_int, POINTER(c_void_p)),
    _callback(_x_shm_lock, c_int, c_int, c_int),
    _NOTHING,  # xShmBarrier
    _callback(_x_shm_unmap, c_int),
)
"""``sqlite3_io_methods``, version 2."""
_VFS = _structure(
    *(
        c_int(2),
        c_int(ctypes.sizeof(c_void_p)),
        c_int(_LONGEST_PATH),
        c_void_p(),
        c_char_p(b"raftkit"),
        c_void_p(),
    ),
    _callback(_x_open, c_char_p, c_void_p, c_int, POINTER(c_int), on_error=_CANTOPEN),
    _callback(_x_delete, c_char_p, c_int),
    _callback(_x_access, c_char_p, c_int, POINTER(c_int), on_error=_OK),
    _callback(_x_full_pathname, c_char_p, c_int, c_void_p),
    *[_NOTHING] * 4,  # no extension can be loaded
    _callback(_x_randomness, c_int, c_void_p),
    _callback(_x_sleep, c_int),
    _callback(lambda vfs, days: _IOERR, POINTER(c_double)),  # sqlite prefers the last function
    _NOTHING,  # xGetLastError
    _callback(_x_current_time, POINTER(c_int64)),
)
"""``sqlite3_vfs``, version 2."""


def _load() -> Any:
    """Return the library that Python's module uses; None if this build of Python hides its functions."""
    try:
        library = ctypes.PyDLL(getattr(_sqlite3, "__file__", None))
        library.sqlite3_vfs_find.restype = c_void_p
    except (OSError, AttributeError):
        return None
    return library


_LIBRARY = _load()
# Python closes the connections of crashed servers while it exits, and may have freed this module by then.
ctypes.pythonapi.Py_IncRef(ctypes.py_object((_METHODS, _VFS, _open)))


def lead_to_folders(running: Callable[[], FileSystem]) -> bool:
    """Let sqlite use the folder of whichever server runs, until ``leave``; return whether that is possible."""
    global _running
    if _LIBRARY is None:
        return False
    _running = running
    if not _synced:
        memory = _LIBRARY.sqlite3_vfs_find(b"memdb")
        while other := _LIBRARY.sqlite3_vfs_find(None):
            _hidden.append(other)
            _LIBRARY.sqlite3_vfs_unregister(c_void_p(other))
        _LIBRARY.sqlite3_vfs_register(ctypes.byref(_VFS), 1)
        if memory:
            _LIBRARY.sqlite3_vfs_register(c_void_p(memory), 0)
    if running() not in _synced:
        _synced[running()] = set()
        _LIBRARY.sqlite3_randomness(0, None)  # sqlite then seeds its random numbers anew, from the server's
    return True


def leave(files: FileSystem) -> None:
    """Forget a folder. After the last one, sqlite has its own file systems again."""
    if _synced.pop(files, None) is not None and not _synced:
        _LIBRARY.sqlite3_vfs_unregister(ctypes.byref(_VFS))
        while _hidden:
            _LIBRARY.sqlite3_vfs_register(c_void_p(_hidden.pop()), 1)
