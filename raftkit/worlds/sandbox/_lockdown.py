"""What a world's process gives up before it runs any of the implementation's code.

The zygote finds out once, by trying, which level holds on this machine;
:mod:`raftkit.worlds.sandbox.isolation` describes the result.
"""

import contextlib
import os
import resource
from collections.abc import Iterator

from raftkit.support.processes.stats import own_address_bytes
from raftkit.worlds.sandbox import _linux
from raftkit.worlds.sandbox._chroot import enter_chroot, prepared_root
from raftkit.worlds.sandbox._landlock import restrict_files
from raftkit.worlds.sandbox._root_filesystem import enter_root, visible_paths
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
