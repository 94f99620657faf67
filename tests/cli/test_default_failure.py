"""Without a name, the commands that read a run open the last failure that is still open."""

import re

import pytest
from raftkit_command import run_raftkit

from raftkit.cli.commands import run
from raftkit.support.paths import impls_dir

GOOD = (impls_dir() / "reference/raft.py").read_text()
BROKEN = f"{GOOD}\nRaft.start = lambda self, command: self.misspelt\n"


@pytest.mark.nightly
def test_a_pass_of_another_test_leaves_a_failure_open_and_its_own_pass_closes_it(
    tmp_path, monkeypatch, capfd
):
    def run_test(name):
        return run_raftkit("test", name, "--seed", "1", "-j", "1", cwd=tmp_path).returncode

    (tmp_path / "raft.py").write_text(BROKEN)
    assert (run_test("TestBasicAgree2B"), run_test("TestInitialElection2A")) == (1, 0)
    listed = run_raftkit("runs", cwd=tmp_path).stdout
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr("raftkit.sessions.saved.log_source._is_piped", lambda: False)
    for command in (["why"], ["logs"], ["timeline"], ["export", "--shiviz"]):
        assert run(command) == 0
        note = re.search(r"unfixed failure of TestBasicAgree2B from (.+)", capfd.readouterr().err)
        assert note[1] in listed
    assert "using the unfixed failure" in run_raftkit("replay", cwd=tmp_path).stderr
    assert "misspelt" in run_raftkit("why", cwd=tmp_path).stdout
    assert "has no failure to show" in run_raftkit("why", "last", cwd=tmp_path).stderr
    assert "RUN/TestBasicAgree2B" in run_raftkit("why", "TestBasicAgree2B", cwd=tmp_path).stderr
    run_raftkit("stress", "TestInitialElection2A", "--seeds", "1", "-j", "1", "--archive", cwd=tmp_path)
    assert "misspelt" in run_raftkit("why", cwd=tmp_path).stdout
    (tmp_path / "raft.py").write_text(GOOD)
    assert run_test("TestBasicAgree2B") == 0
    assert "has no failure to show" in run_raftkit("why", cwd=tmp_path).stderr
