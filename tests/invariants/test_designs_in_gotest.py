"""A Go lab with a type for each role and a vote that is saved before its field is set, under its own tester."""

import re
import shutil

import pytest
from field_runs import run_with_fields
from packages import needs_go
from raftkit_command import run_raftkit

from raftkit.support.paths import impls_dir

pytestmark = [pytest.mark.slow, needs_go]

ADDED = """package raft

type role interface{}
type asFollower struct{}
type asCandidate struct{}
type asLeader struct{}

var follower, candidate, leader role = asFollower{}, asCandidate{}, asLeader{}

type Image []byte // the taps do not see a call of Snapshot with this type

var savesOldVote bool

func (rf *Raft) saveVote(vote int) {
	if savesOldVote {
		vote = rf.votedFor
	}
	rf.ahead = []int{vote}
	rf.persist()
	rf.ahead = nil
}
"""
TESTS = """package raft

import "testing"

func TestOldVote(t *testing.T) { savesOldVote = true; TestBasicAgree2B(t) }

"""
EDITS = [
    ("raft.go", r"(?s)type role int.*?\)", ""),
    ("raft.go", "role +role", "role role; ahead []int"),
    ("raft.go", "votedFor: -1,", "votedFor: -1, role: follower,"),
    (
        "election.go",
        r"(rf.votedFor = args.CandidateId)\s+rf.persist\(\)",
        r"rf.saveVote(args.CandidateId)\n\t\1",
    ),
    ("persistence.go", "rf.currentTerm, rf.votedFor,", "rf.currentTerm, append(rf.ahead, rf.votedFor)[0],"),
    ("snapshot.go", r"Snapshot\(index int, snapshot \[\]byte\)", "Snapshot(index int, snapshot Image)"),
]


@pytest.fixture(scope="module")
def package(tmp_path_factory):
    folder = (
        shutil.copytree(impls_dir() / "go" / "2022", tmp_path_factory.mktemp("go") / "lab") / "src" / "raft"
    )
    (folder / "added.go").write_text(ADDED)
    (folder / "added_test.go").write_text(TESTS)
    for name, old, new in EDITS:
        text, count = re.subn(old, new, (folder / name).read_text(), count=1)
        assert count, old
        (folder / name).write_text(text)
    return folder


def checked(package, test):
    ended = run_raftkit("gotest", test, "--oracles", "all", "--seed", "1", "-j", "1", cwd=package)
    return ended.returncode, " ".join((ended.stdout + ended.stderr).split())


def test_the_safe_design_passes_all_rules_also_across_unseen_snapshots(package):
    code, screen = checked(package, "TestSnapshotBasic2D")
    assert code == 0, screen
    assert re.search(r"\b(\d+) of \1 state invariants", screen), screen


def test_a_copy_shows_that_a_save_lacks_the_vote(package):
    """A save has come between the request and the reply, so nothing but the copy can tell."""
    code, screen = checked(package, "TestOldVote")
    assert code == 1, screen
    assert "sent a message before persisting" in screen


@pytest.mark.nightly
def test_the_type_of_an_object_is_read_as_the_role(package):
    history = run_with_fields(package, "TestBasicAgree2B").history()
    assert {change.after.role for change in history.changes} == {"follower", "candidate", "leader"}
