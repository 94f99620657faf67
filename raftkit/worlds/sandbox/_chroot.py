"""The level *chrooted*: a root that is made of copies, for the autograder in a container.

A container's root may not mount, and its kernel may have no Landlock. But it may call ``chroot`` and change its user.
Changing the user alone would not do: everybody can write in /tmp, and an unzipped rubric may have any mode. A new root
has only what the process needs, and the modes of these copies are ours. So nothing depends on the container's own
folders, and none of them is changed.

Copying takes seconds, so processes that may read the same files share a root, in which they cannot write. This relies
on files that do not change, as in the grading of one submission. Other commands do not use this level.
"""

import os
import shutil
import stat
import sys
import tempfile
from collections.abc import Collection, Iterator
from contextlib import contextmanager
from hashlib import sha256
from pathlib import Path

from raftkit.course.go.command import packaged_go
from raftkit.worlds.sandbox._root_filesystem import (
    DEVICES,
    LIBRARIES,
    PACKAGE,
    code_paths,
    hidden_paths,
    is_inside,
    mapped_files,
    own_paths,
)
from raftkit.worlds.sandbox._spawn_request import SpawnRequest

ROOTS = "RAFTKIT_ROOTS"
"""The environment variable by which the autograder names the folder for the roots. Without it, there are none."""
_LIBC = ("ld-*", "libc.so*", "libpthread.so*", "libresolv.so*")
"""What a Go toolchain needs if it is linked dynamically. The programs that it builds are not."""


@contextmanager
def prepared_root(order: SpawnRequest) -> Iterator[None]:
    """For the keeper: make a process's root, and let the folder of its command lie there during the block.

    Raises:
        OSError: This user may not make devices, or the disk is full.
    """
    # A folder that only leads to others cannot be listed, so processes do not find each other's.
    os.umask(0o066)
    root = _root_of(order)
    if not os.path.exists(root):
        unfinished = tempfile.mkdtemp(dir=os.environ[ROOTS])
        _fill(unfinished, order)
        os.rename(unfinished, root)
    if order.command is None:
        os.makedirs(root + order.cwd, exist_ok=True)
        yield
        return

    folder = order.command.folder
    shutil.rmtree(root + folder, ignore_errors=True)  # it may have led to the folder of an earlier command
    os.makedirs(os.path.dirname(root + folder), exist_ok=True)
    shutil.move(folder, root + folder)
    os.symlink(root + folder, folder)  # the judge measures the folder while the command runs
    try:
        yield
    finally:
        os.unlink(folder)
        shutil.move(root + folder, folder)


def enter_chroot(order: SpawnRequest, user: int) -> None:
    """For the process itself: move into its root, and become a user who owns nothing but the command's folder."""
    os.chroot(_root_of(order))
    del os.environ[ROOTS]  # the implementation has the same variables at all levels
    os.chdir(order.cwd)
    os.umask(0o022)
    if order.command is not None:
        os.chmod(order.command.folder, 0o700)
        os.lchown(order.command.folder, user, user)
        # Not pathlib: it imports modules when they are first needed, and the root of a Go lab has no Python.
        for parent, folders, files in os.walk(order.command.folder):
            for name in (*folders, *files):
                os.lchown(os.path.join(parent, name), user, user)
    os.setgroups([])
    os.setresgid(user, user, user)
    os.setresuid(user, user, user)


def _root_of(order: SpawnRequest) -> str:
    name = sha256(ascii(sorted(own_paths(order))).encode()).hexdigest()[:16]
    return os.path.join(os.environ[ROOTS], name)


def _fill(root: str, order: SpawnRequest) -> None:
    """Copy into an empty folder all that a process may read."""
    if os.statvfs(root).f_flag & (os.ST_NODEV | os.ST_NOEXEC):
        raise OSError("the folder for temporary files is mounted with nodev or noexec")
    os.chmod(root, 0o711)
    os.mkdir(f"{root}/dev")
    for device in DEVICES:
        os.mknod(root + device, stat.S_IFCHR, os.stat(device).st_rdev)
        os.chmod(root + device, 0o666)

    left_out = {os.environ[ROOTS], *hidden_paths(order)}
    if order.tools is None:
        shared = [*_libraries(["*.so*"]), *_python_path(), PACKAGE, "/usr/lib/locale"]
        left_out.update(_unused_by_python())
    else:
        shared = list(_libraries(_LIBC))
    paths = sorted({*shared, *own_paths(order), "/etc/ld.so.cache"})
    for path in filter(os.path.exists, paths):
        _copy(os.path.realpath(path), root, left_out)

    # A process may know a file by another name, as /lib is one for /usr/lib.
    for path in sorted({*paths, *LIBRARIES}):
        parent = os.path.dirname(root + path)
        leads_through_link = os.path.realpath(parent) != parent  # from here, that would lead out of the root
        if os.path.realpath(path) != path and not leads_through_link:
            _copy_link(path, root)


def _libraries(patterns: Collection[str]) -> Iterator[str]:
    """Yield C libraries. Their folders also have gigabytes of other files."""
    folders = {*LIBRARIES, f"{sys.base_prefix}/lib", *map(os.path.dirname, mapped_files())}
    for folder in folders:
        for pattern in patterns:
            yield from (str(file) for file in Path(folder).glob(pattern) if file.is_file())


def _python_path() -> list[str]:
    """Return the folders from which the other levels let a process import."""
    return [path for path in sys.path if any(is_inside(path, folder) for folder in code_paths())]


def _unused_by_python() -> Iterator[str]:
    """Yield the large folders within those, from which no implementation imports."""
    standard_library = Path(os.__file__).resolve().parent
    yield str(standard_library / "test")
    yield str(standard_library / "site-packages")  # if it is on Python's path, it is copied by itself
    if go := packaged_go():
        yield str(Path(go).resolve().parents[1])


def _copy(path: str, root: str, left_out: Collection[str]) -> None:
    """Copy a file or folder to the same path in a root, so that everybody can read it and nobody can change it."""
    state, target = os.lstat(path), root + path
    if stat.S_ISLNK(state.st_mode):
        _copy_link(path, root)
    elif stat.S_ISDIR(state.st_mode):
        os.makedirs(target, exist_ok=True)
        os.chmod(target, 0o755)
        for name in os.listdir(path):
            if (entry := os.path.join(path, name)) not in left_out:
                _copy(entry, root, left_out)
    elif stat.S_ISREG(state.st_mode) and not os.path.lexists(target):
        os.makedirs(os.path.dirname(target), exist_ok=True)
        shutil.copyfile(path, target)
        os.chmod(target, 0o555)
        os.utime(target, ns=(state.st_atime_ns, state.st_mtime_ns))  # else Python ignores its .pyc files


def _copy_link(path: str, root: str) -> None:
    """The link works only if its target is copied, too."""
    if not os.path.lexists(root + path):
        os.makedirs(os.path.dirname(root + path), exist_ok=True)
        os.symlink(os.path.realpath(path), root + path)
