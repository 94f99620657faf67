"""A process that leads a group of its own, and is ended with everything that it has started."""

import contextlib
import fcntl
import os
import resource
import signal
import subprocess
import sys
import time
from collections.abc import Iterator, Sequence
from typing import Any

from raftkit.support.processes.one_core import on_all_cores
from raftkit.support.processes.stats import sample_of

LOOK_SECONDS = 0.01
KILL_AT_OUR_END = 'read -r end; kill -s KILL -- "-$0"'
"""For a shell whose input is a pipe from us: the system closes the pipe, even if it kills us."""


class GroupLeader(subprocess.Popen[bytes]):
    """A process in a session of its own, which writes no core dump. End it with :func:`end_group`.

    If we die first, even by SIGKILL, the system closes a pipe that only we write to, and that kills the group. None
    of this needs a ``preexec_fn``. With one, Python must fork itself, which costs as much as a short Go test.
    The price is a moment after the start in which the group is not guarded yet.
    """

    def __init__(self, command: list[str], *, pass_fds: Sequence[int] = (), **options: Any) -> None:
        _forbid_core_dumps()
        self._guard: subprocess.Popen[bytes] | None = None
        their_end, our_end = os.pipe()
        self._lifeline = open(our_end, "wb", buffering=0)  # noqa: SIM115 — closed in release()
        try:
            super().__init__(command, start_new_session=True, pass_fds=(*pass_fds, their_end), **options)
            if not _let_kernel_kill(self.pid, their_end):
                self._guard = _start_guard(self.pid, their_end)
        except BaseException:
            self._lifeline.close()
            raise
        finally:
            os.close(their_end)

    def release(self) -> None:
        """Stop guarding the group. Call this before the leader is reaped, and its number can be used again."""
        if self._guard is not None:
            self._guard.kill()
            self._guard.wait()
        self._lifeline.close()


def _forbid_core_dumps() -> None:
    """A new process inherits this limit, and raftkit has no use for a dump of its own."""
    resource.setrlimit(resource.RLIMIT_CORE, (0, resource.getrlimit(resource.RLIMIT_CORE)[1]))


def _let_kernel_kill(group: int, reading_end: int) -> bool:
    """Ask for SIGKILL to a group when a pipe loses its writer; see F_SETSIG in fcntl(2). Only Linux can do that."""
    if sys.platform != "linux":
        return False
    try:
        fcntl.fcntl(reading_end, fcntl.F_SETOWN, -group)
        fcntl.fcntl(reading_end, fcntl.F_SETSIG, signal.SIGKILL)
        fcntl.fcntl(reading_end, fcntl.F_SETFL, os.O_ASYNC)
    except OSError:  # a system that only imitates Linux may lack it
        return False
    return True


def _start_guard(group: int, reading_end: int) -> subprocess.Popen[bytes]:
    return subprocess.Popen(
        ["/bin/sh", "-c", KILL_AT_OUR_END, str(group)],
        stdin=reading_end,
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,
        start_new_session=True,
    )


def end_group(leader: GroupLeader) -> float:
    """End a process and its group, and close its pipes; return the processor seconds of all its life."""
    with contextlib.suppress(ProcessLookupError, PermissionError):
        os.killpg(leader.pid, signal.SIGKILL)
    leader.release()
    _, status, usage = os.wait4(leader.pid, 0)
    leader.returncode = os.waitstatus_to_exitcode(status)
    for pipe in (leader.stdin, leader.stdout):
        if pipe is not None:
            with contextlib.suppress(OSError):
                pipe.close()
    return usage.ru_utime + usage.ru_stime


def has_ended(pid: int) -> bool:
    """Whether a child has ended; its exit code can still be asked for."""
    if not hasattr(os, "waitid"):  # macOS before Python 3.13
        sample = sample_of(pid)
        return sample is not None and sample.state == "Z"
    return os.waitid(os.P_PID, pid, os.WEXITED | os.WNOHANG | os.WNOWAIT) is not None


def wait_for_end(pid: int, seconds: float) -> None:
    """Wait for an end that is on its way, but no longer than that."""
    deadline = time.monotonic() + seconds
    while time.monotonic() < deadline and not has_ended(pid):
        time.sleep(LOOK_SECONDS)


@contextlib.contextmanager
def without_own_limits() -> Iterator[None]:
    """Start processes in this block that must inherit neither a runner's limit on address space nor its one core."""
    own = resource.getrlimit(resource.RLIMIT_AS)
    lift_address_limit()
    try:
        with on_all_cores():
            yield
    finally:
        with contextlib.suppress(ValueError):  # macOS refuses
            resource.setrlimit(resource.RLIMIT_AS, own)


def lift_address_limit() -> None:
    """Undo the limit on address space that a runner has set for itself, and that a new process inherits."""
    _, hard = resource.getrlimit(resource.RLIMIT_AS)
    with contextlib.suppress(ValueError):  # macOS refuses
        resource.setrlimit(resource.RLIMIT_AS, (hard, hard))
