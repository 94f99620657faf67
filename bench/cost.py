"""What a command costs, with all processes that it starts."""

import ctypes
import os
import subprocess
import sys
import tempfile
import time
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

import psutil

_PR_SET_CHILD_SUBREAPER = 36
_MAXRSS_BYTES = 1 if sys.platform == "darwin" else 1024


@dataclass(frozen=True, slots=True)
class Cost:
    """User and system time of all processes, and the peak resident memory of the largest."""

    cpu_seconds: float
    memory_bytes: int


def adopt_orphans() -> None:
    """Become the parent of processes that outlive theirs. Otherwise init gets their times."""
    if sys.platform == "linux":
        ctypes.CDLL(None).prctl(_PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)


def cost_of(command: Sequence[str], folder: Path, exit_code: int = 0) -> Cost:
    """Run a command in a folder, and wait for all its processes. The caller must have no other children.

    Raises:
        SystemExit: The command did not end with ``exit_code``, so its cost is that of another job.
    """
    adopt_orphans()
    cpu_seconds, memory_bytes = 0.0, 0
    with tempfile.TemporaryFile("w+") as output:
        process = subprocess.Popen(command, cwd=folder, stdout=output, stderr=output)
        with suppress(ChildProcessError):
            while True:
                pid, status, usage = os.wait4(-1, 0)
                cpu_seconds += usage.ru_utime + usage.ru_stime
                memory_bytes = max(memory_bytes, usage.ru_maxrss * _MAXRSS_BYTES)
                if pid == process.pid:
                    process.returncode = os.waitstatus_to_exitcode(status)
        if process.returncode != exit_code:
            output.seek(0)
            raise SystemExit(f"{output.read()}\n{' '.join(command)}: exit code {process.returncode}")
    return Cost(cpu_seconds, memory_bytes)


def seconds_until(text: str, command: Sequence[str], folder: Path) -> float:
    """Return the real time until a command prints a line with this text. The command is then interrupted.

    Raises:
        SystemExit: It has ended without such a line.
    """
    began = time.monotonic()
    with subprocess.Popen(
        command, cwd=folder, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
    ) as process:
        assert process.stdout is not None
        has_come = any(text in line for line in process.stdout)
        seconds = time.monotonic() - began
        process.terminate()
        process.communicate()
    if not has_come:
        raise SystemExit(f"{' '.join(command)} did not print {text}")
    return seconds


def cpu_seconds_so_far() -> float:
    """Sum the CPU time of the caller's descendants, both running and ended. They should be idle."""
    caller = psutil.Process()
    times = caller.cpu_times()
    running = sum(sum(process.cpu_times()[:4]) for process in caller.children(recursive=True))
    return times.children_user + times.children_system + running
