"""Leads Python's functions for files to the folder of the server that is running.

They are replaced once in a process, for all modules: ``pathlib``, ``shutil`` and most packages are shared by the
servers. Outside a server with a folder, and for other paths, each does what it did before.
"""

import builtins
import fcntl
import io
import mmap
import os
import shutil
import sys
import tempfile
from collections.abc import Callable, Iterator
from functools import cache, update_wrapper
from types import FunctionType, MethodType
from typing import Any, NoReturn

from raftkit.model.files import ROOT, FolderImage, FolderOperation
from raftkit.simulator import Kernel
from raftkit.worlds.python._incarnation import Incarnation
from raftkit.worlds.python._tracebacks import stems_from
from raftkit.worlds.python.folder._file_system import Elsewhere, FileSystem
from raftkit.worlds.python.folder._maps import FileMap, make_struct, map_file
from raftkit.worlds.python.folder._os_calls import _OsCalls

_BOUND_EARLY = ("bz2", "glob", "pathlib", "pathlib._os", "shutil", "tarfile", "tempfile")
"""Standard modules that keep such functions under names of their own, as ``tempfile`` keeps ``os.unlink``."""
_BY_OTHER_CALLS = ("shutil.rmtree", "tempfile.mkdtemp", "tempfile.mkstemp")
"""Events of the guard for functions that change files only by further calls, which the guard sees too."""
_folders: dict[Kernel, dict[object, "ServerFolder"]] = {}


class ServerFolder:
    """The folder of one incarnation of a server.

    Args:
        flushed: The line whose writes are flushed and synced before each message, in a run that tries a repair.
        reads_cwd: Whether relative paths lead to the real current folder as long as the server has used no file.
    """

    def __init__(
        self, server: Incarnation, image: FolderImage, flushed: tuple[str, int] | None, *, reads_cwd: bool
    ) -> None:
        self.files = FileSystem(server, image)
        self.calls = _OsCalls(self.files, reads_cwd=reads_cwd)
        self._flushed = flushed
        self._is_mapping = False
        self._changes_at_snapshot: int | None = None
        self._leave_sqlite: Callable[[FileSystem], None] = lambda files: None
        replaced = _install()
        for names in (server.space.builtins, getattr(server.space.modules.get("os"), "__dict__", {})):
            _rebind(names, replaced)
        if not reads_cwd:
            server.space.modules.setdefault("struct", make_struct())
        _folders.setdefault(server.kernel, {})[server.group] = self

    def before_message(self) -> None:
        """Report what the server has written, but what no call has brought to a file yet."""
        self.files.catch_up()
        if self.calls.descriptors.unflushed:
            self.calls.descriptors.report_buffers(self._flushed)
        if self._changes_at_snapshot not in (None, self.files.changes):
            self._changes_at_snapshot = None
            self.files.report(FolderOperation.SNAPSHOT_WRITTEN, ROOT)

    def expect_snapshot(self) -> None:
        """Note that the Raft gets a snapshot. Files do not show it, so it counts as saved with the next changes."""
        if self._changes_at_snapshot is None:
            self._changes_at_snapshot = self.files.changes

    def allows(self, event: str, arguments: tuple[Any, ...]) -> bool:
        """Whether something that the guard would refuse stays in this folder."""
        if event == "sqlite3.connect":
            return self._lead_sqlite(arguments[0])
        is_sync = event == "fcntl.fcntl" and len(arguments) > 1 and _is_full_sync(arguments[1])
        if is_sync or (event in ("fcntl.flock", "fcntl.lockf") and arguments):
            try:
                return bool(self.calls.descriptors.get(arguments[0]))
            except Elsewhere:
                return False
        path = os.path.normpath(arguments[0]) if event == "open" and isinstance(arguments[0], str) else ""
        if path.startswith(f"{self.files.path}/"):  # as by io.FileIO, which would find no such file
            self.files.refuse(
                f"opening {path!r}", "a file of its folder, in a way that raftkit cannot follow"
            )
        return event in _BY_OTHER_CALLS or (event == "mmap.__new__" and self._is_mapping)

    def _fcntl(self, descriptor: Any, command: int, *_: object) -> int:
        if not _is_full_sync(command):
            raise Elsewhere
        self.calls.fsync(descriptor)
        return 0

    def has_caused(self, error: BaseException) -> bool:
        """Whether an exception is the one by which sqlite passes on a write or a sync that the test has made fail."""
        sqlite = sys.modules.get("_sqlite3")
        return self.files.has_failed and sqlite is not None and stems_from(error, sqlite.OperationalError)

    def close(self) -> None:
        """End the incarnation's use of its folder."""
        server = self.files.server
        self.files.is_closed = True
        self._leave_sqlite(self.files)
        _folders.get(server.kernel, {}).pop(server.group, None)
        if not _folders.get(server.kernel):
            _folders.pop(server.kernel, None)

    def _lead_sqlite(self, database: object) -> bool:
        from raftkit.worlds.python.folder import _sqlite  # only its users pay for ctypes

        self._leave_sqlite = _sqlite.leave
        if not _sqlite.lead_to_folders(_running_files) and database != ":memory:":
            self.files.refuse(
                "sqlite3.connect", "a database, whose syncs this build of Python hides from raftkit"
            )
        return True

    def _map(self, fileno: int, *args: Any, **options: Any) -> FileMap:
        opened, self._is_mapping = self.calls.descriptors.get(fileno), True
        try:
            return map_file(opened, *args, **options)
        finally:
            self._is_mapping = False

    def _temporary_names(self) -> Iterator[str]:
        return iter(lambda: self.files.server.space.random.randbytes(4).hex(), "")


def _running() -> ServerFolder | None:
    for kernel, folders in tuple(_folders.items()):
        if kernel.current is not None:
            return folders.get(kernel.current.group)
    return None


def _running_files() -> FileSystem:
    if (folder := _running()) is None:
        raise Elsewhere
    return folder.files


def _is_full_sync(command: object) -> bool:
    """On macOS, only this command of ``fcntl`` brings data beyond the drive's cache, so careful programs use it."""
    return hasattr(fcntl, "F_FULLFSYNC") and command == fcntl.F_FULLFSYNC


def _copy_by_writes(*_: object) -> NoReturn:
    """Make ``shutil`` read and write: which faster call it would choose depends on the build of Python."""
    raise vars(shutil)["_GiveupOnFastCopy"]


def _leading(real: Any, own: Callable[[ServerFolder], Callable[..., Any]]) -> Any:
    def call(_: object, /, *args: Any, **options: Any) -> Any:
        if _folders and (folder := _running()) is not None:
            try:
                return own(folder)(*args, **options)
            except Elsewhere:
                pass
        return real(*args, **options)

    # As a bound method, it may be a class attribute, as a function in C may.
    return MethodType(update_wrapper(call, real, ("__module__", "__name__", "__qualname__", "__doc__")), real)


class _AnyMap(type):
    """Lets ``mmap.mmap`` stay a class, of which every map is an instance."""

    def __call__(cls, *args: Any, **options: Any) -> Any:
        return _make_map(*args, **options) if cls is mmap.mmap else super().__call__(*args, **options)

    def __instancecheck__(cls, value: object) -> bool:
        return isinstance(value, cls.__mro__[1]) if cls is mmap.mmap else super().__instancecheck__(value)


_make_map = _leading(mmap.mmap, lambda folder: folder._map)


@cache
def _install() -> dict[int, Any]:
    """Replace the functions; return the replacements by the ids of the originals."""
    replaced: dict[int, Any] = {}

    def replace(module: Any, name: str, own: Callable[[ServerFolder], Callable[..., Any]]) -> None:
        real = getattr(module, name)
        setattr(module, name, replaced.setdefault(id(real), _leading(real, own)))
        for able in (os.supports_dir_fd, os.supports_fd, os.supports_follow_symlinks):
            able.update([replaced[id(real)]] if real in able else [])

    for name in vars(_OsCalls):
        if not name.startswith("_") and hasattr(os, name):
            replace(os, name, lambda folder, name=name: getattr(folder.calls, name))  # type: ignore[misc]
    for module in (io, builtins):
        replace(module, "open", lambda folder: folder.calls._open_file)
    replace(fcntl, "fcntl", lambda folder: folder._fcntl)
    replace(fcntl, "flock", lambda folder: folder.calls.descriptors.flock)
    replace(fcntl, "lockf", lambda folder: folder.calls.descriptors.lockf)
    for name in {"_fastcopy_sendfile", "_fastcopy_copy_file_range"} & set(vars(shutil)):
        replace(shutil, name, lambda folder: _copy_by_writes)
    replace(tempfile, "_gettempdir", lambda folder: lambda: folder.files.path)
    replace(tempfile, "_get_candidate_names", lambda folder: folder._temporary_names)
    mmap.mmap = _AnyMap("mmap", (mmap.mmap,), {"__module__": "mmap"})  # type: ignore[misc, assignment]
    for name in _BOUND_EARLY:
        if name in sys.modules:
            _rebind(vars(sys.modules[name]), replaced)
            for cls in [each for each in vars(sys.modules[name]).values() if isinstance(each, type)]:
                _rebind_class(cls, replaced)
    return replaced


def _rebind(names: dict[str, Any], replaced: dict[int, Any]) -> None:
    names.update({name: replaced[id(value)] for name, value in names.items() if id(value) in replaced})


def _rebind_class(cls: type, replaced: dict[int, Any]) -> None:
    for name, value in list(vars(cls).items()):
        if isinstance(value, staticmethod) and id(value.__func__) in replaced:
            setattr(cls, name, staticmethod(replaced[id(value.__func__)]))
        elif isinstance(value, FunctionType) and value.__defaults__:
            value.__defaults__ = tuple(replaced.get(id(each), each) for each in value.__defaults__)
