"""After a full disk, ``runs`` and ``why`` say that results are lost, and nothing false about the session."""

import shutil
from pathlib import Path

import pytest
from raftkit_command import run_raftkit

from raftkit.support.exit_codes import Exit
from raftkit.support.paths import impls_dir

LAUNCHER = Path(__file__).with_name("faulty_command.py")


@pytest.mark.slow
def test_a_session_that_ends_on_a_full_disk_is_neither_killed_nor_without_failures(tmp_path):
    shutil.copy(impls_dir() / "skeleton" / "raft.py", tmp_path)
    fault = [tmp_path, "full disk", "write run.json", "2"]  # the first draft is still written
    ended = run_raftkit("test", "TestInitialElection2A", "-j1", *fault, cwd=tmp_path, launcher=LAUNCHER)
    assert ended.returncode == Exit.FAILED
    assert "UNSAVED" in run_raftkit("runs", cwd=tmp_path).stdout

    def why():
        return " ".join(run_raftkit("why", cwd=tmp_path).stderr.split())

    assert "missing or damaged" in why()
    # On a disk that is quite full, the failure gets no folder either.
    [failure] = tmp_path.glob(".raftkit/runs/last/Test*")
    shutil.rmtree(failure)
    assert "missing or damaged" in why()
