"""What a world's process gives up before it runs any of the implementation's code.

The zygote finds out once, by trying, which level holds on this machine;
:mod:`raftkit.worlds.sandbox.isolation` describes the result.
"""

import contextlib
import ctypes
import os
import resource
import struct
from collections.abc import Iterator

from raftkit.support.processes.stats import own_address_bytes
from raftkit.worlds.sandbox import _linux
from raftkit.worlds.sandbox._chroot import enter_chroot, prepared_root
from raftkit.worlds.sandbox._linux import LANDLOCK_ADD, LANDLOCK_CREATE, LANDLOCK_RESTRICT, syscall
from raftkit.worlds.sandbox._root_filesystem import DEVICES, enter_root, visible_paths
from raftkit.worlds.sandbox._seccomp import install_filter
from raftkit.worlds.sandbox._spawn_request import SpawnRequest
from raftkit.worlds.sandbox.isolation import Level

OPEN_FILES = 64
BUILD_OPEN_FILES = 1024
MORE_THREADS = 2048
"""How many threads a command may add to those of the machine."""
FILE_BYTES = 16 * 2**20
"""What it may write into one file: the two in which it leaves its last words are all that it can."""
OWN_USER_BASE = 1_800_000_000
"""The first of the unused user ids: above those of any system and of containers."""
NAMESPACES = (
    _linux.CLONE_NEWNS | _linux.CLONE_NEWPID | _linux.CLONE_NEWNET | _linux.CLONE_NEWIPC | _linux.CLONE_NEWUTS
)


@contextlib.contextmanager
def prepared(order: SpawnRequest, level: Level) -> Iterator[None]:
    """For the keeper: do the part that comes before the fork. The world's process must end within the block.

    Raises:
        OSError: The kernel does not let us.
    """
    if level is Level.SEALED:
        _leave_namespaces()
    with prepared_root(order) if level is Level.CHROOTED else contextlib.nullcontext():
        yield


def _leave_namespaces() -> None:
    """The next child of this process is the first process of a world apart."""
    user, group = os.geteuid(), os.getegid()
    if user == 0:
        _linux.unshare(NAMESPACES)
        return
    _linux.unshare(NAMESPACES | _linux.CLONE_NEWUSER)
    for name, text in (
        ("setgroups", "deny"),
        ("uid_map", f"{user} {user} 1"),
        ("gid_map", f"{group} {group} 1"),
    ):
        with open(f"/proc/self/{name}", "w") as file:
            file.write(text)


def lock_down(order: SpawnRequest, level: Level) -> None:
    """For the world's process: give up all that a level takes away.

    Raises:
        OSError: What worked when it was tried does not work now.
    """
    os.setsid()
    threads = _threads_of_machine() if order.command else 0  # while there is a /proc
    if level is Level.SEALED:
        enter_root(order)
        if not order.is_build:  # a build must write in the user's folder
            _become_nobody(order)
    elif level is Level.CHROOTED:
        enter_chroot(order, _unused_user())
    _bound(order, threads)
    _linux.give_up_privileges()
    _linux.hide_memory()  # from other processes of the same user
    if level is Level.FILTERED:
        restrict_files(visible_paths(order), [order.command.folder] if order.command else [])
    install_filter(may_run_programs=order.tools is not None, is_build=order.is_build)


def forbid_processes() -> None:
    """The last step, after the process has the threads that it needs."""
    resource.setrlimit(resource.RLIMIT_NPROC, (0, 0))


def _unused_user() -> int:
    return OWN_USER_BASE + int.from_bytes(os.urandom(3))


def _become_nobody(order: SpawnRequest) -> None:
    """If running as root, switch to an unused user, unless that user could not read the implementation."""
    if os.geteuid() != 0:
        return
    nobody = _unused_user()
    os.setgroups([])
    os.setegid(nobody)
    os.seteuid(nobody)
    readable = all(map(_is_readable, (order.path, os.__file__, __file__)))
    os.seteuid(0)
    os.setegid(0)
    if readable:
        os.setresgid(nobody, nobody, nobody)
        os.setresuid(nobody, nobody, nobody)


def _is_readable(path: str) -> bool:
    try:
        with open(path, "rb"):
            return True
    except OSError:
        return False


def _bound(order: SpawnRequest, threads: int) -> None:
    """Limits of the kernel's own, which hold whatever the judge is doing."""
    bounds = {
        resource.RLIMIT_CORE: 0,
        resource.RLIMIT_NOFILE: BUILD_OPEN_FILES if order.is_build else OPEN_FILES,
        resource.RLIMIT_FSIZE: order.command.file_bytes if order.command else FILE_BYTES,
        resource.RLIMIT_CPU: order.cpu_seconds,
        resource.RLIMIT_AS: _ADDRESS_SPACE + order.memory_bytes,
    }
    if order.command is not None and threads:
        bounds[resource.RLIMIT_NPROC] = threads + MORE_THREADS  # the kernel counts all threads of the user
    for kind, bound in bounds.items():
        _, hard = resource.getrlimit(kind)
        bound = bound if hard == resource.RLIM_INFINITY else min(bound, hard)
        with contextlib.suppress(OSError, ValueError):
            resource.setrlimit(kind, (bound, bound))


def _threads_of_machine() -> int:
    """Return how many threads exist; 0 if that is unknown."""
    try:
        with open("/proc/loadavg", "rb") as file:
            return int(file.read().split()[3].partition(b"/")[2])
    except OSError:
        return 0


_ADDRESS_SPACE = own_address_bytes() or 1 << 30
"""The bytes of address space; an assumed size if it could not be measured."""


# Landlock: the kernel lets this process read what it needs to read, and touch nothing else.
#
# For machines that do not let us have a root of our own. Unlike a root it cannot leave out a part of what it
# shows, and names and sizes of other files stay visible.

_EXECUTE, _WRITE_FILE, _READ_FILE, _READ_DIR = 1, 2, 4, 8
_REMOVE_DIR, _REMOVE_FILE, _MAKE_DIR, _MAKE_FILE, _REFER, _TRUNCATE = 16, 32, 128, 256, 1 << 13, 1 << 14
_CHANGE = _WRITE_FILE | _REMOVE_DIR | _REMOVE_FILE | _MAKE_DIR | _MAKE_FILE | _REFER | _TRUNCATE
_OF_VERSION = {1: 13, 2: 14, 3: 15}
"""How many kinds of access each version knows; later ones have no more of those that we use."""
_PATH_BENEATH, _VERSION = 1, 1
_O_PATH = 0o10000000
"""The same on x86-64 and ARM. Some builds of Python, such as conda-forge's 3.12.3, have no ``os.O_PATH``."""


def version() -> int:
    """Landlock's version here.

    Raises:
        OSError: There is none.
    """
    return syscall("landlock", LANDLOCK_CREATE, None, 0, _VERSION)


def restrict_files(readable: list[str], writable: list[str]) -> None:
    """Let this thread, and those that it starts, read some files and folders, write in others, and open nothing else.

    Raises:
        OSError: The kernel does not let us.
    """
    handled = (1 << _OF_VERSION.get(version(), 15)) - 1
    head = ctypes.create_string_buffer(struct.pack("Q", handled), 8)
    rules = syscall("landlock", LANDLOCK_CREATE, head, 8, 0)
    for path in readable:
        _allow(rules, path, _READ_FILE | _READ_DIR | _EXECUTE)
    for path in writable:
        _allow(rules, path, (_READ_FILE | _READ_DIR | _CHANGE) & handled)
    for path in DEVICES:
        _allow(rules, path, _READ_FILE | _WRITE_FILE)
    syscall("landlock", LANDLOCK_RESTRICT, rules, 0)
    os.close(rules)


def _allow(rules: int, path: str, access: int) -> None:
    try:
        descriptor = os.open(path, _O_PATH | os.O_CLOEXEC)
    except OSError:
        return
    if not os.path.isdir(path):
        access &= ~_READ_DIR
    rule = ctypes.create_string_buffer(struct.pack("=Qi", access, descriptor), 12)
    syscall("landlock", LANDLOCK_ADD, rules, _PATH_BENEATH, rule, 0)
    os.close(descriptor)
