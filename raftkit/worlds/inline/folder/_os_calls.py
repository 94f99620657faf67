"""The functions of ``os``, and ``open``, on a server's folder. Each raises ``Elsewhere`` for other files."""

import errno
import os
import stat
import zlib
from collections.abc import Iterator
from typing import Any, Self

from raftkit.model.files import MOST_BYTES, MOST_NAMES, ROOT, SECTOR, is_folder
from raftkit.worlds.inline._persister import take_time
from raftkit.worlds.inline.folder._descriptors import (
    BUFFER_BYTES,
    Descriptors,
    OpenNode,
    file_object,
    flags_of,
)
from raftkit.worlds.inline.folder._file_system import Elsewhere, FileSystem, fail

_TMPFILE = getattr(os, "O_TMPFILE", -1)


class _OsCalls:
    """Each method without an underscore takes the place of the function of ``os`` that has its name.

    Attributes:
        reads_cwd: Whether relative paths lead to the real current folder as long as the server has used no file.
    """

    def __init__(self, files: FileSystem, *, reads_cwd: bool) -> None:
        self._files, self._reads_cwd = files, reads_cwd
        self.descriptors = Descriptors(files)
        self._opened = self.descriptors.get

    # -- descriptors -------------------------------------------------------------

    def open(self, path: Any, flags: int, mode: int = 0o777, *, dir_fd: int | None = None) -> int:
        files, is_writing = self._files, bool(flags & (os.O_ACCMODE | os.O_CREAT))
        folder, name, node = self._find(path, dir_fd, is_writing)
        if flags & _TMPFILE == _TMPFILE:
            fail(errno.EOPNOTSUPP, path)  # tempfile then makes a file with a name
        if node and flags & os.O_CREAT and flags & os.O_EXCL:
            fail(errno.EEXIST, path)
        if not node and not flags & os.O_CREAT:
            fail(errno.ENOENT, path)
        if is_writing if is_folder(node) else flags & os.O_DIRECTORY:
            fail(errno.EISDIR if is_folder(node) else errno.ENOTDIR, path)
        if not node:
            files.name(node := files.new_node(), None, (folder, name))
        elif flags & os.O_TRUNC:
            files.resize(node, 0)
        return self.descriptors.add(OpenNode(files, node, flags))

    def _open_file(
        self,
        file: Any,
        mode: str = "r",
        buffering: int = -1,
        encoding: str | None = None,
        errors: str | None = None,
        newline: str | None = None,
        closefd: bool = True,
        opener: Any = None,
    ) -> Any:
        flags, name = flags_of(mode), file if isinstance(file, int) else os.fspath(file)
        if not isinstance(name, int):
            self._parts(name, None, flags != os.O_RDONLY)
        number = name if isinstance(name, int) else (opener or self.open)(name, flags)
        if is_folder(self._opened(number).node):
            fail(errno.EISDIR, name)
        return file_object(
            self.descriptors, number, name, mode, buffering, closefd, encoding, errors, newline
        )

    def close(self, fd: int) -> None:
        self.descriptors.close(fd)

    def dup(self, fd: int) -> int:
        return self.descriptors.add(self._opened(fd))

    def read(self, fd: int, size: int, offset: int | None = None) -> bytes:
        return self._opened(fd).read(size, offset)

    def readv(self, fd: int, buffers: Any, offset: int | None = None) -> int:
        views = [memoryview(each).cast("B") for each in buffers]
        rest = data = self.read(fd, sum(map(len, views)), offset)
        for view in views:
            view[: len(rest)], rest = rest[: len(view)], rest[len(view) :]
        return len(data)

    def write(self, fd: int, data: Any, offset: int | None = None) -> int:
        return self._opened(fd).write(data, offset)

    def writev(self, fd: int, buffers: Any, offset: int | None = None, flags: int = 0) -> int:
        size = self.write(fd, b"".join(buffers), offset)
        if flags & (getattr(os, "RWF_SYNC", 0) | getattr(os, "RWF_DSYNC", 0)):
            self.fsync(fd)
        return size

    def lseek(self, fd: int, position: int, whence: int) -> int:
        return self._opened(fd).seek(position, whence)

    def ftruncate(self, fd: int, length: int) -> None:
        self._opened(fd).resize(length)

    def posix_fallocate(self, fd: int, offset: int, length: int) -> None:
        self.ftruncate(fd, max(offset + length, self.stat(fd).st_size))

    def fsync(self, fd: Any) -> None:
        node = self._opened(fd).node
        take_time(self._files.server)
        self._files.sync(node)

    def sync(self) -> None:
        take_time(self._files.server)
        self._files.sync(0)

    # -- names -------------------------------------------------------------------

    def mkdir(self, path: Any, mode: int = 0o777, *, dir_fd: int | None = None) -> None:
        folder, name, node = self._find(path, dir_fd, True)
        if node:
            fail(errno.EEXIST, path)
        self._files.name(self._files.new_node(is_dir=True), None, (folder, name))

    def unlink(self, path: Any, *, dir_fd: int | None = None) -> None:
        folder, name, node = self._existing(path, dir_fd, True)
        if is_folder(node):
            fail(errno.EISDIR, path)
        self._files.name(node, (folder, name), None)

    def rmdir(self, path: Any, *, dir_fd: int | None = None) -> None:
        folder, name, node = self._existing(path, dir_fd, True)
        if not is_folder(node) or self._files.names_in(node):
            fail(errno.ENOTEMPTY if is_folder(node) else errno.ENOTDIR, path)
        if node != ROOT:  # code that removes its folder in order to make it anew finds it empty
            self._files.name(node, (folder, name), None)

    def rename(
        self, src: Any, dst: Any, *, src_dir_fd: int | None = None, dst_dir_fd: int | None = None
    ) -> None:
        source, target = self._parts(src, src_dir_fd, True), self._parts(dst, dst_dir_fd, True)
        old_folder, old_name, node = self._existing(src, src_dir_fd, True)
        folder, name, replaced = self._files.find(target, os.fspath(dst))
        if replaced == node:
            return
        if target[: len(source)] == source:
            fail(errno.EINVAL, src)
        if replaced and is_folder(replaced) != is_folder(node):
            fail(errno.EISDIR if is_folder(replaced) else errno.ENOTDIR, dst)
        if self._files.names_in(replaced):
            fail(errno.ENOTEMPTY, dst)
        self._files.name(node, (old_folder, old_name), (folder, name))

    def link(
        self, src: Any, dst: Any, *, src_dir_fd: int | None = None, dst_dir_fd: int | None = None, **_: Any
    ) -> None:
        folder, name, taken = self._find(dst, dst_dir_fd, True)
        node = self._existing(src, src_dir_fd, True)[2]
        if taken or is_folder(node):
            fail(errno.EEXIST if taken else errno.EPERM, dst)
        self._files.name(node, None, (folder, name))

    def symlink(self, src: Any, dst: Any, target_is_directory: bool = False, *, dir_fd: Any = None) -> None:
        self._parts(dst, dir_fd, True)
        self._files.refuse("os.symlink", "a symbolic link in its folder")

    def mknod(self, path: Any, *_: Any, dir_fd: int | None = None, **__: Any) -> None:
        self._parts(path, dir_fd, True)
        self._files.refuse("os.mknod or os.mkfifo", "a special file in its folder")

    def truncate(self, path: Any, length: int) -> None:
        if is_folder(node := self._node(path, None, True)):
            fail(errno.EISDIR, path)
        self._files.resize(node, length)

    # -- questions ---------------------------------------------------------------

    def getcwd(self) -> str:
        self._parts(".", None, False)
        return self._files.path

    def getcwdb(self) -> bytes:
        return os.fsencode(self.getcwd())

    def stat(self, path: Any, *, dir_fd: int | None = None, follow_symlinks: bool = True) -> os.stat_result:
        return self._status(self._node(path, dir_fd))

    def statvfs(self, path: Any) -> os.statvfs_result:
        self._node(path, None)
        free = (MOST_BYTES - sum(map(len, self._files.contents.files.values()))) // SECTOR
        return os.statvfs_result(
            (SECTOR, SECTOR, MOST_BYTES // SECTOR, free, free, *[MOST_NAMES] * 3, 0, 255)
        )

    def access(self, path: Any, mode: int, *, dir_fd: int | None = None, **_: Any) -> bool:
        try:
            return is_folder(self._node(path, dir_fd)) or not mode & os.X_OK
        except OSError:
            return False

    def readlink(self, path: Any, *, dir_fd: int | None = None) -> None:
        self._node(path, dir_fd)
        fail(errno.EINVAL, path)

    def listdir(self, path: Any = None) -> list[Any]:
        return [entry.name for entry in self.scandir(path)]

    def scandir(self, path: Any = None) -> "_Listing":
        if not is_folder(folder := self._node("." if path is None else path, None)):
            fail(errno.ENOTDIR, path)
        above = "." if path is None else "" if isinstance(path, int) else os.fspath(path)
        # As in ext4, the order is that of a hash: no code can rely on sorted names.
        names = sorted(self._files.names_in(folder).items(), key=lambda each: zlib.crc32(each[0].encode()))
        return _Listing([_Listed(above, name, self._status(node)) for name, node in names])

    def listxattr(self, path: Any = None, **_: Any) -> list[str]:
        self._node("." if path is None else path, None)
        return []

    def chmod(self, path: Any, *_: Any, dir_fd: int | None = None, **__: Any) -> None:
        """Accept a call that changes nothing here: the folder keeps no owners, rights or chosen times."""
        self._node(path, dir_fd, True)

    pread, preadv, pwrite, pwritev, fdatasync = read, readv, write, writev, fsync
    remove, replace, mkfifo, lstat, fstat, fstatvfs = unlink, rename, mknod, stat, stat, statvfs
    fchmod = chown = fchown = utime = lockf = posix_fadvise = set_inheritable = chmod

    # -- inside ------------------------------------------------------------------

    def _parts(self, path: Any, dir_fd: int | None, is_writing: bool) -> list[str]:
        text = os.fsdecode(path)
        if text.startswith("/"):
            return self._files.parts(text)
        if not text or (dir_fd is None and self._reads_cwd and not is_writing and not self._files.is_used):
            raise Elsewhere
        return self._files.parts(text, ROOT if dir_fd is None else self._opened(dir_fd).node)

    def _find(self, path: Any, dir_fd: int | None, is_writing: bool) -> tuple[int, str, int]:
        return self._files.find(self._parts(path, dir_fd, is_writing), os.fspath(path))

    def _existing(self, path: Any, dir_fd: int | None, is_writing: bool) -> tuple[int, str, int]:
        found = self._find(path, dir_fd, is_writing)
        return found if found[2] else fail(errno.ENOENT, os.fspath(path))

    def _node(self, path: Any, dir_fd: int | None, is_writing: bool = False) -> int:
        return (
            self._opened(path).node if isinstance(path, int) else self._existing(path, dir_fd, is_writing)[2]
        )

    def _status(self, node: int) -> os.stat_result:
        files = self._files
        size, time_ns = len(files.data(node)), files.contents.times_ns.get(node, 0)
        mode = stat.S_IFDIR | 0o755 if is_folder(node) else stat.S_IFREG | 0o644
        more: dict[str, Any] = {"st_blksize": BUFFER_BYTES, "st_blocks": -(-size // SECTOR), "st_flags": 0}
        for kind in "amc":
            more |= {f"st_{kind}time": time_ns / 1e9, f"st_{kind}time_ns": time_ns}
        known = {name: value for name, value in more.items() if hasattr(os.stat_result, name)}
        return os.stat_result((mode, node, 0, files.links[node], 0, 0, size, *[time_ns // 10**9] * 3), known)


class _Listed:
    """What ``os.DirEntry`` is for a real file."""

    def __init__(self, above: Any, name: str, status: os.stat_result) -> None:
        self.name = os.fsencode(name) if isinstance(above, bytes) else name
        self.path, self._status = os.path.join(above, self.name), status

    def __fspath__(self) -> Any:
        return self.path

    def stat(self, *, follow_symlinks: bool = True) -> os.stat_result:
        return self._status

    def inode(self) -> int:
        return self._status.st_ino

    def is_dir(self, *, follow_symlinks: bool = True) -> bool:
        return is_folder(self.inode())

    def is_file(self, *, follow_symlinks: bool = True) -> bool:
        return not self.is_dir()

    def is_symlink(self) -> bool:
        return False

    is_junction = is_symlink


class _Listing(Iterator[_Listed]):
    """What ``os.scandir`` returns."""

    def __init__(self, entries: list[_Listed]) -> None:
        self._entries = iter(entries)

    def __next__(self) -> _Listed:
        return next(self._entries)

    def __enter__(self) -> Self:
        return self

    def close(self, *_: object) -> None:
        self._entries = iter(())

    __exit__ = close
