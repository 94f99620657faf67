"""A Go lab with four mistakes passes its tests, and each mistake is shown at its place."""

import shutil
from dataclasses import replace

import pytest
from field_runs import run_with_fields
from packages import needs_go

from raftkit.explain.failure import explain
from raftkit.explain.violations import failure_of_step
from raftkit.invariants.recording.log import Field
from raftkit.model import Verdict
from raftkit.support.paths import impls_dir

pytestmark = [pytest.mark.slow, needs_go]

SAVE = "rf.snapshot = args.Data\n\trf.persistWithSnapshot()"
MAKE = "rf.matchIndex = make([]int, len(rf.peers))"
EDITS = [
    ("snapshot.go", " && rf.log.term(index) == term", ""),
    ("snapshot.go", SAVE, ""),
    ("snapshot.go", "if rf.follows(args", f"{SAVE}\n\tif rf.follows(args"),
    ("election.go", MAKE, ""),
    ("raft.go", "rf.changed = sync.NewCond(&rf.mu)", f"rf.changed = sync.NewCond(&rf.mu); {MAKE}"),
    ("replication.go", "reply.Success = true", "reply.Success = true\n\trf.votedFor = -1"),
]


def test_a_next_index_with_the_name_of_a_match_index_is_left_out(tmp_path):
    """The commit depends on it, but only through the request that was made from it."""
    lab = shutil.copytree(impls_dir() / "go" / "2022", tmp_path / "lab")
    for file in (lab / "src" / "raft").glob("*.go"):
        file.write_text(file.read_text().replace("matchIndex", "tally").replace("nextIndex", "matchIndex"))
    history = run_with_fields(lab, "TestBasicAgree2B").history()
    assert Field.MATCH in history.layout.found - history.variables


@pytest.mark.nightly
def test_each_mistake_is_a_finding_with_its_function(tmp_path):
    lab = shutil.copytree(impls_dir() / "go" / "2022", tmp_path / "lab")
    for name, old, new in EDITS:
        file = lab / "src" / "raft" / name
        assert old in file.read_text()
        file.write_text(file.read_text().replace(old, new, 1))
    shown = {}
    for test in ("TestDivergentLogAndSnapshotChaos", "TestRejoin2B"):
        run, watched = run_with_fields(lab, test), run_with_fields(lab, test, fields_only=False)
        assert run.result.verdict is Verdict.PASSED
        for step in run.check().steps:
            assert not (step.name == "saved_before_cut" and step.witness), "a torn save breaks no promise"
            found = replace(run.result, failure=failure_of_step(step))
            shown[step.name] = explain(found, watched.events, watched.recording)[0].failure.code.function
    assert shown == {
        "tail_kept": "InstallSnapshot",
        "saved_before_cut": "InstallSnapshot",
        "match_kept": "lead",
        "vote_cleared": "AppendEntries",
    }
