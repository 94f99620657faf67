"""What the operating system says about a process, whatever the process itself may say."""

import contextlib
import os
import resource
import time
from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class Sample:
    """A look from outside.

    Attributes:
        cpu_seconds: All its threads, user and system.
        state: ``R`` runs or wants to, ``S`` waits for something, ``?`` unknown.
        resident_bytes: Memory that it has in the machine's own.
    """

    cpu_seconds: float = 0.0
    state: str = "?"
    resident_bytes: int = 0


def sample_of(pid: int) -> Sample | None:
    """Return a sample; None without /proc, or if the process has gone."""
    if not (fields := _stat(pid)):
        return None
    ticks = int(fields[11]) + int(fields[12])
    return Sample(
        ticks / os.sysconf("SC_CLK_TCK"), fields[0].decode(), int(fields[21]) * os.sysconf("SC_PAGE_SIZE")
    )


def descendants_cpu_seconds() -> float:
    """Return the processor time of all processes below this one: those that were reaped, and those that still exist."""
    reaped = resource.getrusage(resource.RUSAGE_CHILDREN)
    ticks, pending = 0, _children(os.getpid())
    while pending:
        pid = pending.pop()
        ticks += sum(map(int, _stat(pid)[11:15]))  # its own, and that of the children that it has reaped
        pending += _children(pid)
    return reaped.ru_utime + reaped.ru_stime + ticks / os.sysconf("SC_CLK_TCK")


def command_cpu_seconds() -> float:
    """Return the processor time of this process and of all that it has started."""
    return time.process_time() + descendants_cpu_seconds() - _INHERITED_SECONDS


def _stat(pid: int) -> list[bytes]:
    """The fields of /proc/PID/stat from the state on; none if there is no such file."""
    try:
        with open(f"/proc/{pid}/stat", "rb") as file:
            return file.read().rpartition(b")")[2].split()
    except OSError:
        return []


def _children(pid: int) -> list[int]:
    found: list[int] = []
    with contextlib.suppress(OSError):
        for thread in os.listdir(f"/proc/{pid}/task"):
            with contextlib.suppress(OSError), open(f"/proc/{pid}/task/{thread}/children", "rb") as file:
                found += map(int, file.read().split())
    return found


_INHERITED_SECONDS = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
"""A shell that becomes raftkit by ``exec`` leaves it the time of the shell's earlier commands."""
