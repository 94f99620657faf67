"""Recognises what the machine has done to a command: a full disk, a lack of memory, a folder that runs no programs.

None of these says anything about the code under test. Each becomes a ``MachineFault``, with its cause and what to do.
"""

import contextlib
import errno
import os
import resource
import shutil
from pathlib import Path

from raftkit.errors import MachineFault

FULL_BYTES = 1 << 20
"""A disk with less than this is full: the next write of any program may fail."""
CONTAINER_LIMITS = ("/sys/fs/cgroup/memory.max", "/sys/fs/cgroup/memory/memory.limit_in_bytes")
"""Of cgroups, version 2 and 1."""
UNBOUNDED_BYTES = 1 << 60

_OTHER_FOLDERS = (
    "TMPDIR sets the folder for temporary files, and XDG_CACHE_HOME sets the folder for compiled programs"
)
FREE_SPACE = f"free some space, or use another disk: {_OTHER_FOLDERS}"
FREE_MEMORY = "run fewer tests at a time (-j 1), close other programs, or use a machine with more memory"
RAISE_ADDRESS_LIMIT = "raise the limit on memory, as in: ulimit -v unlimited"
_FEWER_JOBS = "run fewer tests at a time (-j 1), or raise the limit with `{}`"
ADVICE = {
    errno.ENOSPC: FREE_SPACE,
    errno.EDQUOT: FREE_SPACE,
    errno.EFBIG: "raise the limit on the size of files with `ulimit -f`",
    errno.EROFS: f"use a writable disk: {_OTHER_FOLDERS}",
    errno.EIO: f"check the disk, or use another one: {_OTHER_FOLDERS}",
    errno.ENOMEM: FREE_MEMORY,
    errno.EMFILE: _FEWER_JOBS.format("ulimit -n"),
    errno.ENFILE: "close other programs, or run fewer tests at a time (-j 1)",
    errno.EAGAIN: _FEWER_JOBS.format("ulimit -u"),
}
"""The errors by which the operating system says that something has run out, and what helps."""


def fault_of(error: BaseException) -> MachineFault | None:
    """Return the fault of the machine that an exception of raftkit's own code stands for, if any."""
    if isinstance(error, MachineFault):
        return error
    if isinstance(error, MemoryError):
        return MachineFault("raftkit itself ran out of memory", advice=memory_advice())
    if isinstance(error, OSError) and error.errno in ADVICE:
        return MachineFault(f"out of system resources: {error}", advice=ADVICE[error.errno])
    # Python drops the number of these two errors.
    if isinstance(error, RuntimeError) and str(error) == "can't start new thread":
        advice = f"{ADVICE[errno.EAGAIN]} or `ulimit -v`"
        return MachineFault("out of system resources: no further thread can start", advice=advice)
    if isinstance(error, FileNotFoundError) and "No usable temporary directory" in str(error):
        advice = "set TMPDIR to a writable folder with free space, or raise the limit with `ulimit -n`"
        return MachineFault("no temporary file can be opened", advice=advice)
    return None


def full_disk(folder: Path) -> MachineFault | None:
    """Return a fault if the disk of a folder is full now."""
    with contextlib.suppress(OSError):
        if shutil.disk_usage(folder).free < FULL_BYTES:
            disk = next(each for each in (folder.resolve(), *folder.resolve().parents) if each.is_mount())
            return MachineFault(f"the disk at {disk} is full", advice=FREE_SPACE)
    return None


def require_programs(folder: Path, variable: str) -> None:
    """Refuse a folder from which no program may run, as on many shared machines. ``variable`` chooses another one.

    Raises:
        MachineFault: Its file system is mounted with ``noexec``.
    """
    if os.statvfs(folder).f_flag & getattr(os, "ST_NOEXEC", 0):  # only Linux has the flag
        raise MachineFault(
            f"programs cannot run from {folder}, because it is mounted with noexec",
            advice=f"set {variable} to another folder, as in: mkdir -p ~/tmp && export {variable}=~/tmp",
        )


def address_limit_bytes() -> int | None:
    """Return the address space that ``ulimit -v`` allows a process; None if there is no limit."""
    limit, _ = resource.getrlimit(resource.RLIMIT_AS)
    return None if limit == resource.RLIM_INFINITY else limit


def memory_advice() -> str:
    """Say what helps after the system has refused an allocation."""
    return RAISE_ADDRESS_LIMIT if address_limit_bytes() else FREE_MEMORY


def kills_for_memory() -> int:
    """Return how many processes Linux has killed since its start for lack of memory; 0 on other systems."""
    with contextlib.suppress(OSError, KeyError, ValueError):
        return _counters(Path("/proc/vmstat"))["oom_kill"]
    return 0


def available_memory_bytes() -> int | None:
    """Return what can be had without swapping, within a container's limit; None if the system does not say."""
    try:
        available = _counters(Path("/proc/meminfo"))["MemAvailable:"] << 10
    except (OSError, KeyError, ValueError):
        return None
    if (limit := container_memory_bytes()) is not None:
        available = min(available, limit - _container_use_bytes())
    return max(0, available)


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
            return _counters(Path(file).with_name("memory.stat"))["anon" if file.endswith(".max") else "rss"]
    return 0


def _counters(file: Path) -> dict[str, int]:
    """Read a file of the kernel that has a name and a number in each line."""
    return {name: int(number) for name, number, *_ in map(str.split, file.read_text().splitlines())}
