"""The default number of jobs respects a container's CPU quota. The cgroups here are files in a temporary folder."""

import os
from pathlib import Path

import pytest
from raftkit_command import run_raftkit

from raftkit.cli import doctor
from raftkit.cli.options import parse_jobs
from raftkit.sessions.batch.workers import cores_and_signals
from raftkit.support.exit_codes import Exit
from raftkit.support.processes.cpu_quota import cpu_quota_cores

V2_MOUNT = "30 23 0:26 / {top} rw,nosuid shared:4 - cgroup2 cgroup2 rw,nsdelegate"
V1_MOUNT = "33 32 0:30 /docker/1f {top}/cpu ro - cgroup cgroup rw,cpu,cpuacct"


def read_quota(tmp_path: Path, cgroups: str, mounts: str, files: dict[str, str]) -> int | None:
    top = tmp_path / "sys fs"
    for name, text in files.items():
        (top / name).parent.mkdir(parents=True, exist_ok=True)
        (top / name).write_text(text + "\n")
    (tmp_path / "cgroup").write_text(cgroups + "\n")
    (tmp_path / "mountinfo").write_text(mounts.format(top=str(top).replace(" ", r"\040")) + "\n")
    return cpu_quota_cores(tmp_path)


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("200000 100000", 2),
        ("150000 100000", 2),
        ("1000 100000", 1),
        ("150000 50000", 3),
        *[
            (odd, None)
            for odd in ("max 100000", "", "200000", "0 100000", "100 0", "-1 100", "1 2 3", "1.5 1")
        ],
    ],
)
def test_a_quota_is_rounded_up_and_an_odd_one_is_ignored(
    tmp_path: Path, text: str, expected: int | None
) -> None:
    assert read_quota(tmp_path, "0::/", V2_MOUNT, {"cpu.max": text}) == expected


@pytest.mark.parametrize(
    ("cgroup", "expected"),
    [
        ("/", 8),
        ("/pod", 3),
        ("/pod/free", 3),
        ("/pod/wide", 3),
        ("/pod/a:b", 1),
        ("/pod/gone", 3),
        ("/../pod", None),
    ],
)
def test_the_lowest_quota_of_the_ancestors_counts(tmp_path: Path, cgroup: str, expected: int | None) -> None:
    files = {
        "cpu.max": "800000 100000",
        "pod/cpu.max": "300000 100000",
        "pod/free/cpu.max": "max 100000",
        "pod/wide/cpu.max": "600000 100000",
        "pod/a:b/cpu.max": "100000 100000",
    }
    assert read_quota(tmp_path, f"0::{cgroup}", V2_MOUNT, files) == expected


@pytest.mark.parametrize(
    ("cgroup", "quota", "expected"),
    [
        ("/docker/1f", "250000", 3),
        ("/docker/1f/job", "250000", 3),
        ("/docker/1f", "-1", None),
        ("/", "250000", None),
    ],
)
def test_version_1_beside_version_2(tmp_path: Path, cgroup: str, quota: str, expected: int | None) -> None:
    cgroups = f"4:cpu,cpuacct:{cgroup}\n3:cpuset:/other\n0::/"
    files = {"cpu/cpu.cfs_quota_us": quota, "cpu/cpu.cfs_period_us": "100000"}
    assert read_quota(tmp_path, cgroups, f"an odd line\n{V2_MOUNT}\n{V1_MOUNT}", files) == expected


def test_a_system_without_cgroups_has_no_quota(tmp_path: Path) -> None:
    assert cpu_quota_cores(tmp_path) is None


@pytest.mark.parametrize(("quota", "expected"), [(None, 8), (3, 3), (64, 8)])
def test_jobs_and_doctor_follow_the_quota(
    monkeypatch: pytest.MonkeyPatch, quota: int | None, expected: int
) -> None:
    monkeypatch.setattr(os, "sched_getaffinity", lambda pid: set(range(8)), raising=False)
    monkeypatch.setattr(cores_and_signals, "cpu_quota_cores", lambda: quota)
    assert cores_and_signals.cores() == parse_jobs("auto") == parse_jobs("logical") == expected
    assert parse_jobs("16") == 16

    (line,) = doctor._machine()
    assert f"up to {expected} tests" in str(line)
    assert ("quota" in str(line)) == (expected < 8)


@pytest.mark.parametrize("command", ["test", "stress", "chaos", "gotest"])
@pytest.mark.parametrize(("value", "points_to_jobs"), [("auto", True), ("logical", True), ("many", False)])
def test_the_n_of_xdist_points_to_jobs(
    tmp_path: Path, command: str, value: str, points_to_jobs: bool
) -> None:
    done = run_raftkit(command, "-n", value, cwd=tmp_path)
    assert done.returncode == Exit.USAGE
    assert (f"-j {value}" in done.stderr) == points_to_jobs
