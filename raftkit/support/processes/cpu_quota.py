"""Reads the CPU quota that Linux's cgroups impose on this process, as ``docker run --cpus`` sets it.

A quota limits processor time and hides no core, so ``os.sched_getaffinity`` does not show it.
The formats are those of cgroups(7) and proc_pid_mountinfo(5).
"""

import os
import re
from collections.abc import Iterator
from pathlib import Path, PurePosixPath

_V1 = "cgroup"
_V2 = "cgroup2"
"""The types of file system, as ``mountinfo`` names them."""


def cpu_quota_cores(proc_self: Path = Path("/proc/self")) -> int | None:
    """Return the quota as a number of cores, rounded up. Return None if there is none, or if it cannot be read."""
    quotas = []
    for file_system, folder in _cgroup_folders(proc_self):
        if quota := _read_quota(file_system, folder):
            quotas.append(quota)
    return min(quotas, default=None)


def _cgroup_folders(proc_self: Path) -> Iterator[tuple[str, Path]]:
    """Yield the folders of this process's cgroup and of its visible ancestors. The quota of each one applies."""
    own_cgroups = _own_cgroups(proc_self)
    for file_system, mounted_cgroup, mount_point in _cpu_mounts(proc_self):
        cgroup = own_cgroups.get(file_system)
        # A container often mounts only its own part of the tree. A path with ".." is outside its cgroup namespace.
        if cgroup is None or ".." in cgroup.parts or not cgroup.is_relative_to(mounted_cgroup):
            continue
        below_mount = cgroup.relative_to(mounted_cgroup)
        for path in (below_mount, *below_mount.parents):
            yield file_system, Path(mount_point, path)


def _own_cgroups(proc_self: Path) -> dict[str, PurePosixPath]:
    """Return the cgroup that controls this process's CPU, for each version. A machine can have both versions."""
    cgroups = {}
    for line in _read_text(proc_self / "cgroup").splitlines():
        # "4:cpu,cpuacct:/docker/1f3a" in version 1, and "0::/user.slice" in version 2.
        hierarchy, _, rest = line.partition(":")
        controllers, _, path = rest.partition(":")
        if hierarchy == "0":
            cgroups[_V2] = PurePosixPath(path)
        elif "cpu" in controllers.split(","):
            cgroups[_V1] = PurePosixPath(path)
    return cgroups


def _cpu_mounts(proc_self: Path) -> Iterator[tuple[str, str, str]]:
    """Yield the file system, the mounted cgroup and the mount point of each mount that can have a CPU quota."""
    for line in _read_text(proc_self / "mountinfo").splitlines():
        # "33 32 0:30 /docker/1f3a /sys/fs/cgroup/cpu rw,relatime shared:9 - cgroup cgroup rw,cpu,cpuacct"
        before_dash, _, after_dash = line.partition(" - ")
        try:
            _, _, _, mounted_cgroup, mount_point, *_ = before_dash.split(" ")
            file_system, _, options = after_dash.split(" ")
        except ValueError:
            continue
        if file_system == _V2 or (file_system == _V1 and "cpu" in options.split(",")):
            yield file_system, _unescape(mounted_cgroup), _unescape(mount_point)


def _unescape(path: str) -> str:
    r"""``mountinfo`` writes white space and backslashes in octal, such as ``\040`` for a space."""
    return re.sub(r"\\([0-7]{3})", lambda match: chr(int(match[1], 8)), path)


def _read_quota(file_system: str, folder: Path) -> int | None:
    """Return the quota of one cgroup in whole cores, or None."""
    if file_system == _V2:
        quota_text, _, period_text = _read_text(folder / "cpu.max").partition(" ")
    else:
        quota_text = _read_text(folder / "cpu.cfs_quota_us")
        period_text = _read_text(folder / "cpu.cfs_period_us")

    # Without a limit, the quota is "max" in version 2, and -1 in version 1.
    try:
        quota_us, period_us = int(quota_text), int(period_text)
    except ValueError:
        return None
    if quota_us <= 0 or period_us <= 0:
        return None
    return (quota_us + period_us - 1) // period_us


def _read_text(file: Path) -> str:
    try:
        return os.fsdecode(file.read_bytes())
    except (OSError, ValueError):
        return ""
