"""A correct lab that has renamed what the taps look for is not accused, and the checks that this costs are named."""

import re
import shutil
from unittest.mock import Mock

import msgspec
import pytest
from raftkit_command import run_raftkit
from test_tapped_trace import election, making, objection, tapped

from raftkit.course.go.command import packaged_go
from raftkit.errors import ContractError
from raftkit.model import SECOND, Limits
from raftkit.runner.gotest.tracing import rule_check, taps
from raftkit.runner.gotest.tracing.tap_reader import LabNames
from raftkit.runner.request import RunRequest
from raftkit.runner.side_runs.learn_fields import Lessons
from raftkit.support.paths import impls_dir

RESTART = [taps.Stopped(0, 1), making(4), taps.Made(0, 4)]
MISREAD = {
    "commands": [taps.TookCommand(0, 0, 0, "x")],
    "snapshots": [taps.TookSnapshot(0, 0, 0, 1, 9), taps.TookCommand(0, 0, 10, "x")],
    "saved snapshots": [*RESTART, taps.TookCommand(0, 4, 10, "x")],
    "saves": [*election(1, 0, 1), *RESTART],
}


@pytest.mark.parametrize("what", MISREAD)
def test_what_the_taps_cannot_see_is_left_out_and_named(what):
    run = [taps.Unseen(0, what, "it has another name"), *MISREAD[what]]
    assert objection(tapped(*run[1:])) is not None
    assert objection(tapped(*run)) is None
    assert "it has another name, so raftkit skips the check" in tapped(*run).judge_groups().blind_spot


def test_the_other_checks_go_on():
    two_leaders = *election(1, 0, 1), taps.GetStateReturned(0, 2, 1, True)
    assert (
        objection(tapped(*(taps.Unseen(0, what, "") for what in MISREAD), *two_leaders))
        == "ElectionSafetyViolated"
    )


def test_an_unreadable_snapshot_is_named_and_costs_no_proof(monkeypatch):
    args = msgspec.Raw(msgspec.msgpack.encode({"Term": 1, "Upto": 9, "Data": b"x"}))
    run = *election(1, 0, 1), taps.Sent(0, 2, 0, 0, 1, "Raft.InstallSnapshot", args)
    assert objection(tapped(*run, taps.GetStateReturned(0, 2, 1, True))) == "ElectionSafetyViolated"
    monkeypatch.setattr(rule_check, "find_stall", lambda events: "stuck")
    check = rule_check.check_rules(
        Mock(read_checked=lambda *_: tapped(*run)), Mock(lab_ns=60 * SECOND), Mock(), seeks_stall=True
    )
    assert (check.stall, "commit_safety" in check.blind_spot) == ("stuck", True)


def test_a_snapshot_that_was_taken_by_another_method_explains_a_gap():
    restart = taps.Stopped(0, 1), taps.Making(0, 4, 1, [40, 41, 42], 5, 5, 7)
    saved = taps.TookCommand(0, 1, 1, "x"), taps.SaveReturned(0, 1, 5, 5, True)
    run = tapped(*saved, *restart, taps.TookCommand(0, 4, 2, "y"))
    assert objection(run) is None
    assert "skipped indexes" in run.judge_groups().blind_spot


@pytest.mark.slow
@pytest.mark.skipif(not (packaged_go() or shutil.which("go")), reason="Go is not installed")
def test_the_taps_notice_other_names(tmp_path, monkeypatch):
    monkeypatch.chdir(shutil.copytree(impls_dir() / "go/2022", tmp_path / "lab"))
    names = {
        "CommandIndex": "CommandId",
        "SnapshotIndex": "Covered",
        "SaveRaftState": "Keep",
        "snapshot": "image",
    }
    for file in tmp_path.glob("lab/src/raft/*.go"):
        file.write_text(re.sub(r"\w+", lambda word: names.get(word[0], word[0]), file.read_text()))
    (tmp_path / "lab/src/raft/own_test.go").write_text(
        'package raft\nimport "testing"\n'
        'func TestOwn(t *testing.T) { TestBasicAgree2B(t); t.Fatal("failed to reach agreement") }\n'
    )
    failed = run_raftkit("gotest", "TestOwn", "--seed", "1", timeout=600)
    assert (failed.returncode, "raftkit cannot explain TestOwn: " in failed.stdout + failed.stderr) == (
        1,
        True,
    ), failed.stdout
    done = run_raftkit("gotest", "TestSnapshotInstallCrash2D", "--oracles", "all", "--seed", "1", timeout=600)
    screen = " ".join((done.stdout + done.stderr).split())
    assert done.returncode == 0, screen
    assert [
        each for each in ("saved_first", "applied commands", "no index is skipped") if each not in screen
    ] == []
    assert done.stdout.splitlines()[-1].startswith("PASS  1 passed, 3 checks skipped  ")


@pytest.mark.slow
@pytest.mark.skipif(not (packaged_go() or shutil.which("go")), reason="Go is not installed")
def test_an_error_in_learning_names_is_kept(monkeypatch):
    def refuse(*_):
        raise ContractError("Make has other parameters")

    monkeypatch.setattr(Lessons, "learn", refuse)
    monkeypatch.setattr("raftkit.runner.side_runs.learn_fields._learned", {})
    lab = str(impls_dir() / "go/2022")
    names = LabNames(RunRequest(suite="", test="", implementation=lab, seed=0, limits=Limits()))
    assert names.error() == ""
    assert names.translator().request("Ask", {"Epoch": 1}) == ("Ask", {"Epoch": 1})
    assert "Make has other parameters" in names.error()
