"""`--schedule` chooses nothing. It refuses a command whose seeds would give other runs."""

import subprocess
import sys

import pytest
from raftkit_command import run_raftkit

from raftkit.errors import RaftkitError, refuse_other_simulator
from raftkit.model import SIMULATOR_VERSION
from raftkit.support.paths import suites_dir


@pytest.mark.parametrize("version", range(1, SIMULATOR_VERSION))
def test_each_earlier_version_has_a_release(version):
    with pytest.raises(RaftkitError, match=r"use raftkit \d"):
        refuse_other_simulator(version, "it")


@pytest.mark.parametrize("command", ["test", "stress", "chaos", "gotest"])
@pytest.mark.parametrize(("version", "release"), [(8, "1.6.0"), (SIMULATOR_VERSION + 1, "a newer raftkit")])
def test_another_version_is_refused_before_any_run(tmp_path, command, version, release):
    done = run_raftkit(command, "--impl", "reference", "--schedule", str(version), cwd=tmp_path)
    assert done.returncode == 4
    assert release in done.stderr
    assert f"remove --schedule={version}" in done.stderr
    assert list(tmp_path.iterdir()) == []


def test_todays_version_runs(tmp_path):
    command = ("test", "TestInitialElection2A", "--impl", "reference", "-j", "1")
    assert run_raftkit(*command, "--schedule", str(SIMULATOR_VERSION), cwd=tmp_path).returncode == 0


@pytest.mark.slow
@pytest.mark.parametrize(("version", "code"), [(8, 4), (SIMULATOR_VERSION, 0)])
def test_plain_pytest_has_the_same_guard(tmp_path, version, code):
    pytest_command = [sys.executable, "-m", "pytest", "-p", "no:cacheprovider", "-c", "/dev/null"]
    options = ["-k", "Initial", "--impl", "reference", f"--schedule={version}"]
    command = [*pytest_command, suites_dir() / "2A.yaml", *options]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert done.returncode == code
    assert ("1.6.0" in done.stderr) == bool(code)
    assert "Traceback" not in done.stderr + done.stdout
