"""A test of Raft that is given a key/value service says so if the Raft below it is not the user's."""

import shutil

import pytest

from raftkit.model import Limits, Verdict
from raftkit.runner import RunRequest
from raftkit.runner.deciding_run import run_and_explain
from raftkit.support.paths import impls_dir


@pytest.mark.parametrize("has_own_raft", [False, True])
def test_only_a_service_without_a_raft_gets_the_warning(tmp_path, has_own_raft):
    service = shutil.copy(impls_dir() / "kv" / "kv.py", tmp_path)
    if has_own_raft:
        shutil.copy(impls_dir() / "reference" / "raft.py", tmp_path)
    suite = tmp_path / "mine.yaml"
    suite.write_text("part: mine\ntests:\n  TestMine: {servers: 3, steps: [check_one_leader]}\n")
    result = run_and_explain(
        RunRequest(suite=str(suite), test="TestMine", implementation=str(service), seed=1, limits=Limits())
    )
    assert result.verdict is Verdict.PASSED
    assert any("no Raft of its own" in warning for warning in result.warnings) is not has_own_raft
