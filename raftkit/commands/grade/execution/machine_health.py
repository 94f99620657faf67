"""Whether a verdict says something about the submission, or about the machine that ran it.

Three things can be blamed on a host: it was short of processor time, memory or disk space; it killed a
process; raftkit failed on it. Limits on the lab clock are none of them: they follow from the seed. Nor is processor
time that was really spent. What is left is tried a second time, and if that ends no better it counts only
where the host is found in good health.
"""

import contextlib
import os
import shutil
import tempfile
import time
from pathlib import Path

from raftkit.model import Result, Verdict

FREE_BYTES = 64 << 20
"""Disk space and memory that a host in good health has left."""
PROBE_CPU_SECONDS = 0.03
STARVED_FACTOR = 5.0
"""Wall clock in times of the processor's: from here on a host is starved."""
CONTAINER_LIMITS = ("/sys/fs/cgroup/memory.max", "/sys/fs/cgroup/memory/memory.limit_in_bytes")
"""Of cgroups, version 2 and 1."""
UNBOUNDED_BYTES = 1 << 60


def possible_machine_fault(result: Result) -> str:
    """Return why the machine may have caused this result; empty if only the submission can have."""
    failure = result.failure
    kind = failure.kind if failure else ""
    if result.verdict is Verdict.ERROR:
        return result.reason or kind
    if result.verdict is Verdict.BUSY and kind == "Hung":
        return result.reason
    if kind == "CpuLimit" and result.wall_seconds > STARVED_FACTOR * result.cpu_seconds:
        return result.reason
    if failure is not None and failure.findings.was_killed:
        return result.reason
    return ""


def machine_problem(folder: Path) -> str:
    """Say what is wrong with this host now, as seen from a folder that is written to; empty when it is well."""
    return _disk(folder) or _disk(Path(tempfile.gettempdir())) or _memory() or _processor()


def _disk(folder: Path) -> str:
    try:
        free = shutil.disk_usage(folder).free
    except OSError as error:
        return f"{folder} cannot be checked: {error.strerror}"
    return f"the disk is full: {free >> 20} MiB are left in {folder}" if free < FREE_BYTES else ""


def _memory() -> str:
    """Linux says how much could be had without swapping, and a container's limit may be lower; others say nothing."""
    try:
        lines = Path("/proc/meminfo").read_text().splitlines()
    except OSError:
        return ""
    known = {name: text for name, _, text in (line.partition(":") for line in lines)}
    available = int(known.get("MemAvailable", f"{FREE_BYTES} kB").split()[0]) << 10
    if (limit := container_memory_bytes()) is not None:
        available = min(available, limit - _container_use_bytes())
    return f"memory has run out: {max(0, available) >> 20} MiB are left" if available < FREE_BYTES else ""


def container_memory_bytes() -> int | None:
    """What the container that we run in may use; None where nothing bounds it."""
    for file in CONTAINER_LIMITS:
        with contextlib.suppress(OSError, ValueError):
            limit = int(Path(file).read_text())  # version 2 says `max` where there is none
            return limit if limit < UNBOUNDED_BYTES else None
    return None


def _container_use_bytes() -> int:
    """Return the container's memory use, without the file cache that the kernel can free."""
    for file in CONTAINER_LIMITS:
        with contextlib.suppress(OSError, ValueError, KeyError):
            folder = Path(file).parent
            lines = (line.split() for line in (folder / "memory.stat").read_text().splitlines())
            return int(dict(lines)["anon" if file.endswith(".max") else "rss"])
    return 0


def _processor() -> str:
    """Use a little processor time, and measure how much real time that takes."""
    wall, cpu = time.perf_counter(), time.thread_time()
    while (burned := time.thread_time() - cpu) < PROBE_CPU_SECONDS:
        pass
    factor = (time.perf_counter() - wall) / burned
    load = f" ({os.getloadavg()[0]:.0f} programs want to run)" if hasattr(os, "getloadavg") else ""
    return (
        f"the processor is too busy: work takes {factor:.0f} times as long{load}"
        if factor > STARVED_FACTOR
        else ""
    )
