"""A safety rule that breaks while raftkit learns names fails the command."""

import json
import shlex
import shutil

import pytest
from packages import needs_go
from raftkit_command import run_raftkit

from raftkit.support.paths import impls_dir

pytestmark = pytest.mark.slow

SOUND = (impls_dir() / "reference/raft.py").read_text().replace("prev_log_term", "mandato_anterior")
COMPARES = "(args.last_log_term, args.last_log_index) >= ours"
KIND = "StateMachineSafetyViolated"


def run(folder, *arguments):
    done = run_raftkit(*arguments, "-j", "1", "--json", "r.json", cwd=folder, timeout=600)
    return done.returncode, json.loads((folder / "r.json").read_text())


@pytest.mark.parametrize("options", [(), ("--isolate",)])
@pytest.mark.sandbox
def test_the_repeat_fails_alike_has_a_line_and_passes_after_the_fix(tmp_path, options):
    (tmp_path / "raft.py").write_text(SOUND.replace(COMPARES, "True"))
    code, report = run(tmp_path, "test", "TestInitialElection2A", *options)
    side = report["side_failure"]
    assert (code, report["counts"]["passed"], side["failure"]["kind"]) == (1, 1, KIND)
    assert shlex.split(side["repeat"])[2] == "learning::TestMessages"

    code, report = run(tmp_path, *shlex.split(side["repeat"])[1:])
    assert shlex.split(report["tests"][0]["repeat"])[2] == "learning::TestMessages"
    again = report["tests"][0]["failure"]
    assert (code, again["observed"], bool(again["code"])) == (1, side["failure"]["observed"], True)
    assert "\nREPEATED" in run_raftkit("replay", cwd=tmp_path).stdout

    (tmp_path / "raft.py").write_text(SOUND)
    assert run(tmp_path, "test", "--last-failed")[0] == 0


def test_a_raft_that_cannot_replicate_yet_still_passes_its_elections(tmp_path):
    (tmp_path / "raft.py").write_text(SOUND + "\nRaft.start = lambda self, command: (0, 0, False)\n")
    code, report = run(tmp_path, "test", "TestInitialElection2A")
    assert (code, "side_failure" in report) == (0, False)


@needs_go
def test_gotest_fails_too(tmp_path):
    shutil.copytree(impls_dir() / "go/2022", tmp_path, dirs_exist_ok=True)
    for file in tmp_path.glob("src/raft/*.go"):
        wrong = file.read_text().replace("if !rf.isUpToDate(", "if false && !rf.isUpToDate(")
        file.write_text(wrong.replace("PrevLogTerm", "MandatoAnterior"))
    code, report = run(tmp_path, "gotest", "TestInitialElection2A", "--oracles", "all")
    assert (code, report["counts"]["passed"], report["side_failure"]["failure"]["kind"]) == (1, 1, KIND)
