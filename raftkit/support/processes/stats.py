"""What the operating system says about a process, whatever the process itself may say."""

import contextlib
import os
import resource
import subprocess
import sys
import time
from dataclasses import dataclass
from typing import Literal

_USES_PROC = sys.platform == "linux"
if not _USES_PROC:
    import psutil  # type: ignore[import-untyped]


@dataclass(frozen=True, slots=True)
class ProcessSample:
    """A look from outside.

    Attributes:
        cpu_seconds: All its threads, user and system.
        state: ``R`` runs or wants to, ``S`` waits for something, ``Z`` has ended, ``?`` unknown.
        resident_bytes: Memory that it has in the machine's own.
        pid: Whose sample it is; 0 if the process has ended.
    """

    cpu_seconds: float = 0.0
    state: str = "?"
    resident_bytes: int = 0
    pid: int = 0

    def is_asleep(self) -> bool:
        """Whether the process waits for something other than a processor. Outside Linux, this runs ``ps``."""
        return self.state == "S" and not _has_runnable_thread(self.pid)


@dataclass(frozen=True, slots=True)
class _PsutilSample(ProcessSample):
    """On macOS, psutil reports every living process as running. Only ``ps`` looks at the states of its threads."""

    def is_asleep(self) -> bool:
        try:
            asked = subprocess.run(["ps", "-o", "state=", "-p", str(self.pid)], capture_output=True)
        except OSError:
            return False
        return asked.stdout.lstrip().startswith((b"S", b"I"))  # I: asleep for more than 20 s


def sample_of(pid: int) -> ProcessSample | None:
    """Return a sample; None if the process has gone, or on a Linux without /proc."""
    if not _USES_PROC:
        return _psutil_sample(pid)
    if not (fields := _stat(pid)):
        return None
    ticks = int(fields[11]) + int(fields[12])
    return ProcessSample(
        ticks / os.sysconf("SC_CLK_TCK"),
        fields[0].decode(),
        int(fields[21]) * os.sysconf("SC_PAGE_SIZE"),
        pid,
    )


def _psutil_sample(pid: int) -> ProcessSample | None:
    try:
        process = psutil.Process(pid)
        with process.oneshot():
            if process.status() == psutil.STATUS_ZOMBIE:
                return ProcessSample(state="Z")
            times = process.cpu_times()
            return _PsutilSample(times.user + times.system, "?", process.memory_info().rss, pid)
    except psutil.ZombieProcess:
        return ProcessSample(state="Z")
    except psutil.Error:
        return None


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
    inherited = _INHERITED_SECONDS if os.getpid() == _FIRST_PID else 0.0  # a fork begins at zero
    return time.process_time() + descendants_cpu_seconds() - inherited


def command_seconds() -> float:
    """Return how long the user has waited for this command, with its builds. Under --watch, each session is a fork."""
    return time.monotonic() - _beginnings[-1]


_beginnings = [time.monotonic()]
os.register_at_fork(after_in_child=lambda: _beginnings.append(time.monotonic()))


def last_core(pid: int) -> int:
    """The core on which a process has last run; 0 if that is not known."""
    return int(fields[36]) if len(fields := _stat(pid)) > 36 else 0


def _has_runnable_thread(pid: int) -> bool:
    """A process has the state of its first thread. In Go, that one may sleep while another computes."""
    try:
        threads = os.listdir(f"/proc/{pid}/task")
    except OSError:
        return False
    return any(_stat(int(thread))[:1] == [b"R"] for thread in threads)


def _stat(pid: int | Literal["self"]) -> list[bytes]:
    """The fields of /proc/PID/stat from the state on; none if there is no such file."""
    try:
        with open(f"/proc/{pid}/stat", "rb", buffering=0) as file:
            return file.read(4096).rpartition(b")")[2].split()
    except OSError:
        return []


def _children(pid: int) -> list[int]:
    found: list[int] = []
    with contextlib.suppress(OSError):
        for thread in os.listdir(f"/proc/{pid}/task"):
            with contextlib.suppress(OSError), open(f"/proc/{pid}/task/{thread}/children", "rb") as file:
                found += map(int, file.read().split())
    return found


_FIRST_PID = os.getpid()
_INHERITED_SECONDS = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
"""A shell that becomes raftkit by ``exec`` leaves it the time of the shell's earlier commands."""


def own_resident_bytes() -> int:
    """The resident memory of this process; 0 if it cannot be measured."""
    sample = sample_of(os.getpid())
    return sample.resident_bytes if sample else 0


def own_address_bytes() -> int | None:
    """The address space of this process; None if the system does not say."""
    fields = _stat("self")
    return int(fields[20]) if fields else None
