"""A tester that calls a nil Raft is named, and the student's line is not."""

import shutil

import pytest
from packages import LAB, needs_go, results

from raftkit.model import Failure
from raftkit.runner.gotest.goroutines import Frame, Stack
from raftkit.runner.gotest.verdict import NIL_RAFT, with_nil_raft

SNAPSHOT = Frame("Raft.Snapshot", "raft/raft.go:9", is_students=True)
TESTER = Frame("config.applierSnap", "raft/config.go:220", is_students=False)
SERVICE = Frame("KVServer.apply", "kvraft/server.go:7", is_students=True)


@pytest.mark.parametrize(
    ("receiver", "callers", "variant"),
    [
        ("0x0", [TESTER], NIL_RAFT),
        ("0xc0001", [TESTER], ""),
        ("0x0?", [TESTER], ""),
        ("0x0", [SERVICE, TESTER], ""),
    ],
)
def test_only_a_sure_nil_from_the_tester_counts(receiver, callers, variant):
    dump = f"panic: x\n\ngoroutine 5 [running]:\n6.824/raft.(*Raft).Snapshot({receiver}, 0x9)\n"
    failure = with_nil_raft(Failure(kind="Panic", summary="x"), dump, Stack("running", (SNAPSHOT, *callers)))
    assert failure.variant == variant


@pytest.mark.nightly
@needs_go
def test_the_run_still_fails_and_no_line_of_the_raft_is_marked(tmp_path):
    lab = shutil.copytree(LAB, tmp_path / "lab")
    file = lab / "src/raft/service_test.go"
    file.write_text(file.read_text().replace("s.rf.Snapshot(", "s.rf = nil; s.rf.Snapshot("))
    (test,) = results(lab, "TestSnapshotBasic2D", "--seed", "1", "-j", "1").values()
    assert (test["verdict"], test["failure"]["variant"]) == ("crashed", NIL_RAFT)
    assert "service_test.go" in test["failure"]["observed"]
    assert "snapshot.go" not in str(test["failure"])
