"""A process that leads a group of its own, and is ended with everything that it has started."""

import contextlib
import os
import resource
import signal
import subprocess
import sys
import time
from typing import Any

from raftkit.support.processes.stats import sample_of

LOOK_SECONDS = 0.01
KILL_AT_OUR_END = 'read -r end; kill -s KILL -- "-$0"'
"""For a shell whose input is a pipe from us: the system closes the pipe, even if it kills us."""


class GroupLeader(subprocess.Popen[bytes]):
    """A process in a session of its own. End it with :func:`end_group`.

    Attributes:
        guard: A shell that kills the group if this process dies first. None on Linux, where the leader can ask the
            kernel for that with ``die_with_parent``.
    """

    def __init__(self, command: list[str], **options: Any) -> None:
        super().__init__(command, start_new_session=True, **options)
        self.guard: subprocess.Popen[bytes] | None = None
        if sys.platform != "linux":
            self.guard = subprocess.Popen(
                ["/bin/sh", "-c", KILL_AT_OUR_END, str(self.pid)],
                stdin=subprocess.PIPE,
                stdout=subprocess.DEVNULL,
                stderr=subprocess.DEVNULL,
                start_new_session=True,
            )


def end_group(leader: GroupLeader) -> float:
    """End a process and its group, and close its pipes; return the processor seconds of all its life."""
    with contextlib.suppress(ProcessLookupError, PermissionError):
        os.killpg(leader.pid, signal.SIGKILL)
    if leader.guard is not None:  # before the leader is reaped, and its number can be used again
        leader.guard.kill()
        leader.guard.communicate()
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


def lift_address_limit() -> None:
    """In a new process: undo the limit on address space that its parent has set for itself."""
    _, hard = resource.getrlimit(resource.RLIMIT_AS)
    with contextlib.suppress(ValueError):  # macOS refuses
        resource.setrlimit(resource.RLIMIT_AS, (hard, hard))
