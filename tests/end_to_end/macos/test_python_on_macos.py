"""Python implementations, programs and the watch over processes, without /proc and the calls that only Linux has."""

import re
import subprocess
import sys
import time
from pathlib import Path

import pytest
from imitated_macos import macos_environment, run_on_macos
from waiting import is_alive, wait_until_ended


@pytest.mark.nightly
def test_the_lab_runs_without_what_only_linux_has(tmp_path: Path) -> None:
    tests = ("TestInitialElection2A", "TestBasicAgree2B", "TestPersist12C", "TestSnapshotBasic2D")
    assert "PASS  4 passed" in run_on_macos("test", *tests, "--seed", "1", "-j", "1", cwd=tmp_path).stdout
    program = tmp_path / "short.sh"
    program.write_text("#!/bin/sh\nread line\n")
    program.chmod(0o755)
    done = run_on_macos("test", tests[0], "--impl", str(program), cwd=tmp_path)
    assert "the program ended during the test" in done.stdout


@pytest.mark.slow
def test_doctor_finds_limits_but_no_isolation(tmp_path: Path) -> None:
    report = run_on_macos("doctor", cwd=tmp_path).stdout
    assert "have no effect" not in report
    assert re.search("missing --isolate +refused", report)


STATES = """
import subprocess, sys, time
from raftkit.support.processes.stats import sample_of

for code, sleeps in (("input()", True), ("while True: pass", False)):
    child = subprocess.Popen([sys.executable, "-Ic", f"print(flush=True)\\n{code}"], stdin=-1, stdout=-1)
    child.stdout.readline()
    while sleeps and not sample_of(child.pid).is_asleep():
        time.sleep(0.01)
    print(any(sample_of(child.pid).is_asleep() for _ in range(3)))
    child.kill()
    child.wait()
print(sample_of(child.pid))
"""


@pytest.mark.slow
def test_a_sleeping_process_is_told_from_a_running_one() -> None:
    """A process that only waits for a processor must not be failed as hung."""
    done = subprocess.run(
        [sys.executable, "-c", STATES], env=macos_environment(), capture_output=True, text=True, timeout=60
    )
    assert done.stdout.split() == ["True", "False", "None"], done.stderr


LEADER = """
from raftkit.support.processes.group import GroupLeader

print(GroupLeader(["sleep", "600"]).pid, flush=True)
input()
"""


def test_a_process_ends_when_raftkit_is_killed() -> None:
    with subprocess.Popen(
        [sys.executable, "-c", LEADER], env=macos_environment(), stdin=-1, stdout=-1
    ) as parent:
        child = int(parent.stdout.readline())
        time.sleep(0.2)
        assert is_alive(child)
        parent.kill()
    wait_until_ended([child])
