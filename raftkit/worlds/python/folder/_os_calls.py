"""The functions of ``os``, and ``open``, on a server's folder. Each raises ``Elsewhere`` for other files."""

import errno
import os
import stat
import zlib
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from typing import Any, Self

from raftkit.model.files import ABOVE, MOST_BYTES, MOST_NAMES, ROOT, SECTOR, is_folder
from raftkit.worlds.python.folder._descriptors import (
    BUFFER_BYTES,
    FIRST_DESCRIPTOR,
    ONLY_PATH,
    Descriptors,
    OpenNode,
    file_object,
    flags_of,
)
from raftkit.worlds.python.folder._file_system import Elsewhere, FileSystem, PathEnd, fail

_TMPFILE = getattr(os, "O_TMPFILE", -1)
_LATEST_NS = (1 << 63) - 1


def _refusing(name: str, what: str, *places: int) -> Callable[..., None]:
    """Return a method that ends the test if an argument at one of these places is in the folder."""

    def call(self: "_OsCalls", *args: Any, **options: Any) -> None:
        arguments = (*args, *options.values())
        for place in places:
            try:
                self._node(arguments[place], None)
            except Elsewhere:
                continue
            self._files.refuse(f"os.{name}", f"{what} in its folder")
        raise Elsewhere

    return call


@contextmanager
def _naming(src: Any, dst: Any) -> Iterator[None]:
    """Let an error name both paths."""
    if "\0" in os.fsdecode(dst):  # Python checks both before it uses the first
        raise ValueError("embedded null byte")
    try:
        yield
    except OSError as error:
        if error.errno:
            error.filename, error.filename2 = os.fspath(src), os.fspath(dst)
        raise


class _OsCalls:
    """Each method without an underscore takes the place of the function of ``os`` that has its name.

    Attributes:
        reads_cwd: Whether relative paths lead to the real current folder as long as the server has used no file.
    """

    def __init__(self, files: FileSystem, *, reads_cwd: bool) -> None:
        self._files, self._reads_cwd = files, reads_cwd
        self.descriptors = Descriptors(files)
        self._opened = self.descriptors.get
        self._umask = 0o022

    # -- descriptors -------------------------------------------------------------

    def open(self, path: Any, flags: int, mode: int = 0o777, *, dir_fd: int | None = None) -> int:
        if flags & ONLY_PATH:
            flags &= ONLY_PATH | os.O_DIRECTORY
        files, is_writing = self._files, bool(flags & (os.O_ACCMODE | os.O_CREAT | os.O_TRUNC))
        found = self._find(path, dir_fd, is_writing)
        if files.project is not None and flags & os.O_RDWR and not flags & (os.O_TRUNC | os.O_EXCL):
            files.project.note_store()
        node = found.node
        if files.project is not None and not flags & (os.O_WRONLY | os.O_TRUNC):
            files.project.note_read(node)
        if flags & _TMPFILE == _TMPFILE:
            fail(errno.EOPNOTSUPP, path)  # tempfile then makes a file with a name
        if flags & os.O_CREAT and found.has_slash and not found.is_dots:
            fail(errno.EISDIR, path)
        if node and flags & os.O_CREAT and flags & os.O_EXCL:
            fail(errno.EEXIST, path)
        if not node and not flags & os.O_CREAT:
            fail(errno.ENOENT, path)
        if is_writing if is_folder(node) else flags & os.O_DIRECTORY or found.has_slash:
            fail(errno.EISDIR if is_folder(node) else errno.ENOTDIR, path)
        if not node:
            node = self._create(found, path, mode & 0o7777, is_dir=False)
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
        if isinstance(name, int):
            number = name
        elif opener is None:
            number = self.open(name, flags, 0o666)
        else:
            with suppress(OSError):  # the opener may begin the path at another folder
                self._find(name, None, flags != os.O_RDONLY)
            number = opener(name, flags)
        if is_folder(self._opened(number).node):
            if not isinstance(name, int):
                self.close(number)
            fail(errno.EISDIR, name)
        return file_object(
            self.descriptors, number, name, mode, buffering, closefd, encoding, errors, newline
        )

    def close(self, fd: int) -> None:
        self.descriptors.close(fd)

    def dup(self, fd: int) -> int:
        return self.descriptors.add(self._opened(fd, may_be_path=True))

    def read(self, fd: int, size: int, offset: int | None = None) -> bytes:
        return self._opened(fd).read(size, offset)

    def readv(self, fd: int, buffers: Any, offset: int | None = None, flags: int = 0) -> int:
        views = [memoryview(each).cast("B") for each in buffers]
        rest = data = self.read(fd, sum(map(len, views)), offset)
        for view in views:
            view[: len(rest)], rest = rest[: len(view)], rest[len(view) :]
        return len(data)

    def readinto(self, fd: int, buffer: Any, /) -> int:
        return self.readv(fd, [buffer])

    def copy_file_range(
        self, src: int, dst: int, count: int, offset_src: int | None = None, offset_dst: int | None = None
    ) -> int:
        """One of the two files may be a real one."""
        if max(src, dst) < FIRST_DESCRIPTOR:
            raise Elsewhere
        start = os.lseek(src, 0, os.SEEK_CUR) if offset_src is None else offset_src
        data = os.pread(src, min(count, MOST_BYTES), start)
        size = os.write(dst, data) if offset_dst is None else os.pwrite(dst, data, offset_dst)
        if offset_src is None:
            os.lseek(src, start + size, os.SEEK_SET)
        return size

    def sendfile(self, out_fd: int, in_fd: int, offset: int | None, count: int) -> int:
        return self.copy_file_range(in_fd, out_fd, count, offset)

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
        can_write = self._opened(fd).can_write
        if offset < 0 or length <= 0:
            fail(errno.EINVAL)
        if not can_write:
            fail(errno.EBADF)
        self.ftruncate(fd, max(offset + length, self.stat(fd).st_size))

    def fsync(self, fd: Any) -> None:
        node = self._opened(fd).node
        self._files.server.take_time_to_save()
        self._files.sync(node)

    def sync(self) -> None:
        self._files.server.take_time_to_save()
        self._files.sync(0)

    # -- names -------------------------------------------------------------------

    def mkdir(self, path: Any, mode: int = 0o777, *, dir_fd: int | None = None) -> None:
        found = self._find(path, dir_fd, True)
        if found.node:
            fail(errno.EEXIST, path)
        if found.folder == ABOVE:
            self._files.set_root(exists=True)
        else:
            self._create(found, path, mode & 0o1777, is_dir=True)

    def unlink(self, path: Any, *, dir_fd: int | None = None) -> None:
        folder, name, node, _ = self._existing(path, dir_fd, True)
        if is_folder(node):
            fail(errno.EISDIR, path)
        self._files.name(node, (folder, name), None)

    def rmdir(self, path: Any, *, dir_fd: int | None = None) -> None:
        folder, name, node, _ = self._existing(path, dir_fd, True)
        if name == ".":
            fail(errno.EINVAL, path)
        if not is_folder(node) or name == ".." or self._files.names_in(node):
            fail(errno.ENOTEMPTY if is_folder(node) else errno.ENOTDIR, path)
        if node == ROOT:
            self._files.set_root(exists=False)
        else:
            self._files.name(node, (folder, name), None)

    def rename(
        self, src: Any, dst: Any, *, src_dir_fd: int | None = None, dst_dir_fd: int | None = None
    ) -> None:
        files = self._files
        with _naming(src, dst):
            old, new = self._find(src, src_dir_fd, True), self._find(dst, dst_dir_fd, True)
            if old.is_dots or new.is_dots:
                fail(errno.EBUSY)
            if not old.node or not files.links[new.folder]:
                fail(errno.ENOENT)
            if files.is_within(new.folder, old.node):
                fail(errno.EINVAL)
            if files.is_within(old.folder, new.node):
                fail(errno.ENOTEMPTY)
            if not is_folder(old.node) and (old.has_slash or new.has_slash):
                fail(errno.ENOTDIR)
            if new.node == old.node:
                return
            if new.node and is_folder(new.node) != is_folder(old.node):
                fail(errno.EISDIR if is_folder(new.node) else errno.ENOTDIR)
            if files.names_in(new.node):
                fail(errno.ENOTEMPTY)
        files.name(old.node, old[:2], new[:2])

    def link(
        self, src: Any, dst: Any, *, src_dir_fd: int | None = None, dst_dir_fd: int | None = None, **_: Any
    ) -> None:
        with _naming(src, dst):
            node, new = self._existing(src, src_dir_fd, True).node, self._find(dst, dst_dir_fd, True)
            if new.node:
                fail(errno.EEXIST)
            if new.has_slash or not self._files.links[new.folder]:
                fail(errno.ENOENT)
            if is_folder(node):
                fail(errno.EPERM)
        self._files.name(node, None, new[:2])

    def symlink(self, src: Any, dst: Any, target_is_directory: bool = False, *, dir_fd: Any = None) -> None:
        self._find(dst, dir_fd, True)
        self._files.refuse("os.symlink", "a symbolic link in its folder")

    def mknod(self, path: Any, *_: Any, dir_fd: int | None = None, **__: Any) -> None:
        self._find(path, dir_fd, True)
        self._files.refuse("os.mknod or os.mkfifo", "a special file in its folder")

    def truncate(self, path: Any, length: int) -> None:
        if isinstance(path, int):
            self.ftruncate(path, length)
            return
        if is_folder(node := self._node(path, None, True)):
            fail(errno.EISDIR, path)
        self._files.resize(node, length)

    # -- attributes: the server is root, so a mode forbids nothing -----------------

    def umask(self, mask: int, /) -> int:
        before, self._umask = self._umask, mask & 0o777
        return before

    def chmod(self, path: Any, mode: int, *, dir_fd: int | None = None, **_: Any) -> None:
        self._files.set_attributes(self._node(path, dir_fd, True), mode=mode & 0o7777)

    def utime(
        self, path: Any, times: Any = None, *, ns: Any = None, dir_fd: int | None = None, **_: Any
    ) -> None:
        node = self._node(path, dir_fd, True)
        chosen = ns or [int(each * 10**9) for each in times or ()] or [self._files.now_ns()] * 2
        accessed_ns, modified_ns = (max(-_LATEST_NS, min(each, _LATEST_NS)) for each in chosen)
        self._files.catch_up()
        self._files.set_attributes(node, accessed_ns=accessed_ns, modified_ns=modified_ns)

    def chown(self, path: Any, *_: Any, dir_fd: int | None = None, **__: Any) -> None:
        """Accept a call that changes nothing here: there is one user, and no other process."""
        self._node(path, dir_fd, True)

    # -- questions ---------------------------------------------------------------

    def getcwd(self) -> str:
        self._find(".", None, False)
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
            node = self._node(path, dir_fd)
        except OSError:
            return False
        return is_folder(node) or not mode & os.X_OK or bool(self._files.attributes(node).mode & 0o111)

    def readlink(self, path: Any, *, dir_fd: int | None = None) -> None:
        self._node(path, dir_fd)
        fail(errno.EINVAL, path)

    def listdir(self, path: Any = None) -> list[Any]:
        return [entry.name for entry in self.scandir(path)]

    def scandir(self, path: Any = None) -> "_Listing":
        if not is_folder(folder := self._node("." if path is None else path, None)):
            fail(errno.ENOTDIR, path)
        nodes = self._files.names_in(folder)
        if self._files.project is not None and not isinstance(path, int):
            nodes = self._files.project.listing(path or ".") | nodes
        above = "." if path is None else "" if isinstance(path, int) else os.fspath(path)
        # As in ext4, the order is that of a hash: no code can rely on sorted names.
        names = sorted(nodes.items(), key=lambda each: zlib.crc32(each[0].encode()))
        return _Listing([_Listed(above, name, self._status(node)) for name, node in names])

    def listxattr(self, path: Any = None, **_: Any) -> list[str]:
        self._node("." if path is None else path, None)
        return []

    def getxattr(self, path: Any, attribute: Any, **_: Any) -> None:
        self._node(path, None)
        fail(errno.ENODATA, path)

    pread, preadv, pwrite, pwritev, fdatasync = read, readv, write, writev, fsync
    remove, replace, mkfifo, lstat, fstat, fstatvfs = unlink, rename, mknod, stat, stat, statvfs
    fchmod, removexattr = chmod, getxattr
    fchown = lchown = lockf = posix_fadvise = set_inheritable = set_blocking = chown
    dup2 = _refusing("dup2", "a chosen descriptor for a file", 0, 1)
    splice = _refusing("splice", "a pipe to a file", 0, 1)
    setxattr = _refusing("setxattr", "an extended attribute of a file", 0)
    pathconf = fpathconf = _refusing("pathconf", "the limits of a file", 0)
    get_inheritable = _refusing("get_inheritable", "the flags of a file", 0)
    get_blocking = _refusing("get_blocking", "the flags of a file", 0)

    # -- inside ------------------------------------------------------------------

    def _find(self, path: Any, dir_fd: int | None, is_writing: bool) -> PathEnd:
        if self._files.project is not None and dir_fd is None:
            return self._files.project.find(path, is_writing)
        if os.path.isabs(path):
            return self._files.find(path)
        if dir_fd is None and self._reads_cwd and not is_writing and not self._files.is_used:
            raise Elsewhere
        return self._files.find(path, ROOT if dir_fd is None else self._node(dir_fd, None))

    def _existing(self, path: Any, dir_fd: int | None, is_writing: bool) -> PathEnd:
        found = self._find(path, dir_fd, is_writing)
        if not found.node or (found.has_slash and not is_folder(found.node)):
            fail(errno.ENOTDIR if found.node else errno.ENOENT, path)
        return found

    def _node(self, path: Any, dir_fd: int | None, is_writing: bool = False) -> int:
        if isinstance(path, int):
            return self._opened(path, may_be_path=True).node
        return self._existing(path, dir_fd, is_writing).node

    def _create(self, found: PathEnd, path: Any, mode: int, *, is_dir: bool) -> int:
        files = self._files
        if not files.links[found.folder]:  # it was removed
            fail(errno.ENOENT, path)
        files.name(node := files.new_node(is_dir=is_dir), None, found[:2])
        files.set_attributes(node, mode=mode & ~self._umask)
        return node

    def _status(self, node: int) -> os.stat_result:
        files = self._files
        size, written_ns = len(files.data(node)), files.contents.times_ns.get(node, 0)
        chosen = files.attributes(node)
        mode = chosen.mode | (stat.S_IFDIR if is_folder(node) else stat.S_IFREG)
        times = [
            written_ns if each is None else each for each in (chosen.accessed_ns, chosen.modified_ns, None)
        ]
        more: dict[str, Any] = {"st_blksize": BUFFER_BYTES, "st_blocks": -(-size // SECTOR), "st_flags": 0}
        for kind, time_ns in zip("amc", times, strict=True):
            more |= {f"st_{kind}time": time_ns / 1e9, f"st_{kind}time_ns": time_ns}
        known = {name: value for name, value in more.items() if hasattr(os.stat_result, name)}
        return os.stat_result(
            (mode, node, 0, files.links[node], 0, 0, size, *(ns // 10**9 for ns in times)), known
        )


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
