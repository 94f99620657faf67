"""A process that raftkit starts for a test ends with raftkit, and inherits the right limits, all without a fork."""

import errno
import fcntl
import os
import resource
import subprocess
import sys
from pathlib import Path

import pytest
from waiting import wait_until_ended

from raftkit.runner.gotest.process import ChildTest, Launch
from raftkit.support.processes.group import GroupLeader, end_group, has_ended, without_own_limits

PARENT = """
import subprocess, sys, time
from raftkit.support.processes import group

if sys.argv[1] == "shell":
    group._let_kernel_kill = lambda *_: False
group.GroupLeader(["/bin/sh", "-c", "read -r go; sleep 600 & echo $$ $!; wait"])
print(flush=True)
time.sleep(600)
"""
on_linux = pytest.mark.skipif(sys.platform != "linux", reason="other systems need a shell as a guard")


def output_of(script: str) -> str:
    leader = GroupLeader(["/bin/sh", "-c", script], stdout=subprocess.PIPE)
    assert leader.stdout is not None
    said = leader.stdout.read().decode().strip()
    end_group(leader)
    return said


@pytest.mark.parametrize("guard", ["kernel", "shell"])
def test_the_whole_group_ends_when_its_parent_is_killed(guard: str) -> None:
    command = [sys.executable, "-c", PARENT, guard]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0) as parent:
        assert parent.stdin is not None
        assert parent.stdout is not None
        try:
            parent.stdout.readline()
            parent.stdin.write(b"\n")
            leader, its_child = map(int, parent.stdout.readline().split())
        finally:
            parent.kill()
    wait_until_ended([leader, its_child])


def test_the_end_of_one_group_leaves_another_alone() -> None:
    first, second = GroupLeader(["sleep", "600"]), GroupLeader(["sleep", "600"])
    end_group(first)
    assert output_of("echo meanwhile") == "meanwhile"
    is_running = not has_ended(second.pid)
    end_group(second)
    assert is_running


@on_linux
def test_a_system_that_refuses_the_signal_gets_a_guard(monkeypatch: pytest.MonkeyPatch) -> None:
    def refuse(*_: int) -> None:
        raise OSError(errno.EINVAL, "Invalid argument")

    usual = GroupLeader(["true"])
    monkeypatch.setattr(fcntl, "fcntl", refuse)
    guarded = GroupLeader(["true"])
    end_group(usual)
    end_group(guarded)
    assert (usual._guard is None, guarded._guard is None) == (True, False)


@on_linux
def test_no_descriptor_stays_open_after_an_end_or_a_failed_start() -> None:
    before = os.listdir("/proc/self/fd")
    end_group(GroupLeader(["true"]))
    with pytest.raises(FileNotFoundError):
        GroupLeader(["/no/such/program"])
    assert os.listdir("/proc/self/fd") == before


def test_a_group_writes_no_core_dump() -> None:
    _, hard = resource.getrlimit(resource.RLIMIT_CORE)
    resource.setrlimit(resource.RLIMIT_CORE, (hard, hard))
    assert output_of("ulimit -c") == "0"


@on_linux
def test_a_runner_keeps_its_address_limit_to_itself() -> None:
    usual = resource.getrlimit(resource.RLIMIT_AS)
    if usual[1] != resource.RLIM_INFINITY:
        pytest.skip("the address space has a hard limit here")
    resource.setrlimit(resource.RLIMIT_AS, own := (1 << 45, usual[1]))
    try:
        with without_own_limits():
            assert output_of("ulimit -v") == "unlimited"
        assert resource.getrlimit(resource.RLIMIT_AS) == own
    finally:
        resource.setrlimit(resource.RLIMIT_AS, usual)


@on_linux
def test_a_run_of_gotest_does_not_fork_python(tmp_path: Path) -> None:
    """Python calls the hooks of ``register_at_fork`` only when it must copy itself."""
    forks: list[None] = []
    os.register_at_fork(before=lambda: forks.append(None))
    with open(tmp_path / "printed", "wb") as printed, open(tmp_path / "shared", "wb") as shared:
        launch = Launch(
            program=Path("/bin/sh"),
            arguments=["-c", "exit 7"],
            settings={},
            given=b"",
            folder=tmp_path,
            place=tmp_path,
            printed=printed,
            shared=shared,
        )
        test = ChildTest(launch)
        while not test.ends_within(1):
            pass
        assert (test.finish()[0], forks) == (7, [])
