"""A seccomp filter: the kernel refuses the system calls that a world's process never needs.

It refuses sockets, new processes and programs, signals and access to other processes, and mounts. It also
refuses what would let two processes that read the same file communicate: locks, watches, and queries of the
page cache. A refused call fails with EPERM, as an ordinary OSError.
"""

import ctypes
import errno
import os
import struct

from raftkit.worlds.sandbox._linux import MACHINE, SYSCALLS, syscall

_ARCH = {"x86_64": 0xC000003E, "aarch64": 0xC00000B7}
_X32 = 0x4000_0000
"""On x86-64, the numbers from here on reach the same calls through the x32 ABI."""
_REFUSED: dict[str, tuple[int, int | None]] = {
    # Sockets
    "socket": (41, 198),
    "connect": (42, 203),
    "accept": (43, 202),
    "sendto": (44, 206),
    "sendmsg": (46, 211),
    "bind": (49, 200),
    "listen": (50, 201),
    "socketpair": (53, 199),
    "accept4": (288, 242),
    "sendmmsg": (307, 269),
    # Processes and programs
    "fork": (57, None),
    "vfork": (58, None),
    "execve": (59, 221),
    "execveat": (322, 281),
    # Access and signals to other processes
    "ptrace": (101, 117),
    "process_vm_readv": (310, 270),
    "process_vm_writev": (311, 271),
    "rt_sigqueueinfo": (129, 138),
    "rt_tgsigqueueinfo": (297, 240),
    "tkill": (200, 130),
    # Mounts and namespaces
    "pivot_root": (155, 41),
    "chroot": (161, 51),
    "mount": (165, 40),
    "umount2": (166, 39),
    "unshare": (272, 97),
    "setns": (308, 268),
    # Administration of the kernel
    "personality": (135, 92),
    "reboot": (169, 142),
    "init_module": (175, 105),
    "kexec_load": (246, 104),
    "add_key": (248, 217),
    "request_key": (249, 218),
    "keyctl": (250, 219),
    "perf_event_open": (298, 241),
    "fanotify_init": (300, 262),
    "name_to_handle_at": (303, 264),
    "open_by_handle_at": (304, 265),
    "finit_module": (313, 273),
    "bpf": (321, 280),
    "userfaultfd": (323, 282),
    # System V IPC, message queues, scheduling, and memory that no measurement of the process shows
    "shmget": (29, 194),
    "semget": (64, 190),
    "msgget": (68, 186),
    "mq_open": (240, 180),
    "setpriority": (141, 140),
    "sched_setaffinity": (203, 122),
    "memfd_create": (319, 279),
    # Locks, watches and the page cache, through which two readers of a file could communicate
    "flock": (73, 32),
    "inotify_init": (253, None),
    "inotify_add_watch": (254, 27),
    "inotify_init1": (294, 26),
    "mincore": (27, 232),
    "preadv2": (327, 286),
    # Changes of files that Landlock allows, or allowed in its first versions
    "truncate": (76, 45),
    "chmod": (90, None),
    "fchmod": (91, 52),
    "fchmodat": (268, 53),
    "fchmodat2": (452, 452),
    # Special files, which raftkit might follow or wait for when it reads a command's folder
    "symlink": (88, None),
    "symlinkat": (266, 36),
    "mknod": (133, None),
    "mknodat": (259, 33),
    # Newer calls, which have the same number on all machines
    "pidfd_send_signal": (424, 424),
    "io_uring_setup": (425, 425),
    "open_tree": (428, 428),
    "move_mount": (429, 429),
    "fsopen": (430, 430),
    "fsmount": (432, 432),
    "pidfd_open": (434, 434),
    "pidfd_getfd": (438, 438),
    "mount_setattr": (442, 442),
    "memfd_secret": (447, 447),
    "cachestat": (451, 451),
}
"""The refused system calls with their numbers on x86_64 and on aarch64; None where a call does not exist."""
_EXECUTE = ("execve", "execveat")
_BUILD = ("flock", "fchmod", "fchmodat")
"""What ``go build`` needs besides new processes."""
_CLONE = {"x86_64": 56, "aarch64": 220}
_CLONE3 = 435
_KILL = {"x86_64": (62, 234), "aarch64": (129, 131)}
"""kill and tgkill: a process may signal only itself."""
_CLONE_THREAD = 0x0001_0000
_FCNTL = {"x86_64": 72, "aarch64": 25}
_LOCKS_AND_LEASES = (5, 6, 7, 36, 37, 38, 1024, 1025, 1026)
"""The refused commands of fcntl: F_GETLK, F_SETLK, F_SETLKW, their F_OFD_ forms, F_SETLEASE, F_GETLEASE, F_NOTIFY."""

_LOAD, _EQUAL, _AT_LEAST, _HAS_BITS, _RETURN = 0x20, 0x15, 0x35, 0x45, 0x06
_NUMBER, _ARCHITECTURE, _FIRST_ARGUMENT, _SECOND_ARGUMENT = 0, 4, 16, 24
_ALLOW = 0x7FFF_0000
_KILL_PROCESS = 0x8000_0000
_SET_MODE_FILTER, _ALL_THREADS, _NO_SLOWER = 1, 1, 4
"""The last one turns off the mitigation of speculative execution, which would slow Python down a lot.

The child has no secrets in its memory.
"""
_TALK = {"x86_64": (0, 1), "aarch64": (63, 64)}
"""read and write: a world's most frequent calls, which the filter tests first."""


def _refuse(number: int) -> int:
    return 0x0005_0000 | number


def install_filter(*, may_run_programs: bool = False, is_build: bool = False) -> None:
    """Filter this process's system calls from now on, and those of its threads.

    With ``may_run_programs``, the process may exec another program under the same filter, but not fork.
    With ``is_build``, it may fork, too.

    Raises:
        OSError: The kernel has no seccomp, or this machine is unknown.
    """
    if MACHINE not in _ARCH:
        raise OSError(errno.ENOSYS, f"no filter for {MACHINE}")
    allowed = (_EXECUTE if may_run_programs else ()) + (_BUILD if is_build else ())
    program = _program(os.getpid(), allowed, may_fork=is_build)
    code = ctypes.create_string_buffer(b"".join(program), 8 * len(program))
    head = struct.pack("HxxxxxxP", len(program), ctypes.addressof(code))
    syscall("seccomp", SYSCALLS[MACHINE]["seccomp"], _SET_MODE_FILTER, _ALL_THREADS | _NO_SLOWER, head)


def _program(pid: int, allowed: tuple[str, ...], *, may_fork: bool) -> list[bytes]:
    """Rules in order; each loads, compares, and returns or goes on."""
    lines = [
        _line(_LOAD, _ARCHITECTURE),
        _line(_EQUAL, _ARCH[MACHINE], yes=1),
        _line(_RETURN, _KILL_PROCESS),
        _line(_LOAD, _NUMBER),
        *(line for number in _TALK[MACHINE] for line in _when(_EQUAL, number, _ALLOW)),
        *_when(_AT_LEAST, _X32, _refuse(errno.EPERM)),
        *_when(_EQUAL, _CLONE3, _refuse(errno.ENOSYS)),  # the C library then falls back on clone
    ]
    for number in _refused_numbers(MACHINE, allowed):
        lines += _when(_EQUAL, number, _refuse(errno.EPERM))
    if not may_fork:
        lines += _unless_argument(_CLONE[MACHINE], _HAS_BITS, _CLONE_THREAD)
    for number in _KILL[MACHINE]:
        lines += _unless_argument(number, _EQUAL, pid)
    rules = [rule for command in _LOCKS_AND_LEASES for rule in _when(_EQUAL, command, _refuse(errno.EPERM))]
    lines += [_line(_EQUAL, _FCNTL[MACHINE], no=1 + len(rules)), _line(_LOAD, _SECOND_ARGUMENT), *rules]
    return [*lines, _line(_RETURN, _ALLOW)]


def _refused_numbers(machine: str, allowed: tuple[str, ...]) -> list[int]:
    numbers = (
        x86_64 if machine == "x86_64" else aarch64
        for name, (x86_64, aarch64) in _REFUSED.items()
        if name not in allowed
    )
    return [number for number in numbers if number is not None]


def _when(compare: int, value: int, then: int) -> list[bytes]:
    return [_line(compare, value, no=1), _line(_RETURN, then)]


def _unless_argument(number: int, compare: int, value: int) -> list[bytes]:
    """Refuse a call unless its first argument passes; leaves the filter when it is this call."""
    return [
        _line(_EQUAL, number, no=4),
        _line(_LOAD, _FIRST_ARGUMENT),
        _line(compare, value, no=1),
        _line(_RETURN, _ALLOW),
        _line(_RETURN, _refuse(errno.EPERM)),
    ]


def _line(code: int, value: int, *, yes: int = 0, no: int = 0) -> bytes:
    return struct.pack("HBBI", code, yes, no, value)
