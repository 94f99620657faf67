"""Whether a verdict says something about the submission, or about the machine that ran it.

Every command makes an error of a run that the machine has ended (``raftkit.runner.judging.machine_check``). A grade
needs more care: a limit on real time may also have struck because the machine was slow. Limits on virtual time follow
from the seed, and so does processor time that was really spent. A doubtful run is made a second time. If that ends no
better, it counts only where the machine is found in good health.
"""

import os
import shutil
import tempfile
import time
from pathlib import Path

from raftkit.model import Result, Verdict
from raftkit.support.machine_faults import available_memory_bytes

FREE_BYTES = 64 << 20
"""Disk space and memory that a host in good health has left."""
PROBE_CPU_SECONDS = 0.03
STARVED_FACTOR = 5.0
"""Wall clock in times of the processor's: from here on a host is starved."""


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
    available = available_memory_bytes()
    has_run_out = available is not None and available < FREE_BYTES
    return f"memory has run out: {(available or 0) >> 20} MiB are left" if has_run_out else ""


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
