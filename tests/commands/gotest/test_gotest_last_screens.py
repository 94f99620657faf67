"""What the last screen says of a Raft that hangs, floods or panics in the lab's own tests."""

import json
import re
import shutil

import pytest
from packages import LAB, gotest, make_package, needs_go, results
from raftkit_command import run_raftkit

pytestmark = [pytest.mark.slow, pytest.mark.same_path, needs_go]

HANDLER = "reply *AppendEntriesReply) {\n"
CHANGES = [
    ("raft.go", "\tdead      int32\n", "\tdead int32\n\twake, heard chan bool\n"),
    ("raft.go", "\tgo rf.ticker()\n", "\tgo rf.ticker()\n\trf.plant()\n"),
    (
        "raft.go",
        "\trf.replicateNew()\n",
        'if bug == "deadlock" {\nrf.wake <- true\n} else {\nrf.replicateNew()\n}\n'
        'if bug == "panic" {\nrf.commitUpTo(rf.log.last())\n}\n',
    ),
    (
        "raft.go",
        "\t\t\trf.lastApplied = rf.commitIndex\n",
        'if bug == "panic" {\n_ = rf.log.Entries[rf.commitIndex]\n}\nrf.lastApplied = rf.commitIndex\n',
    ),
    ("replication.go", HANDLER, f'{HANDLER}if bug == "deaf" {{\nrf.heard <- true\n}}\n'),
    (
        "snapshot.go",
        "\t} else {\n",
        '} else if bug == "term" {\nrf.log = Log{Base: args.LastIncludedIndex, Entries: make([]Entry, 1)}\n} else {\n',
    ),
    (
        "snapshot.go",
        "\trf.changed.Broadcast()\n",
        'if bug == "index" {\nrf.installed = &ApplyMsg{SnapshotValid: true, Snapshot: args.Data}\n}\n'
        "rf.changed.Broadcast()\n",
    ),
]
BUGS = """package raft

import (
	"os"
	"time"
)

var bug = os.Getenv("BUG")

func (rf *Raft) plant() {
	rf.wake, rf.heard = make(chan bool), make(chan bool)
	go rf.sender()
	go rf.listener()
}

func (rf *Raft) sender() {
	for range rf.wake {
		rf.mu.Lock()
		if rf.role == leader {
			rf.replicateNew()
		}
		rf.mu.Unlock()
	}
}

func (rf *Raft) listener() {
	for leads := false; !leads && !rf.killed(); _, leads = rf.GetState() {
		select {
		case <-rf.heard:
		case <-time.After(heartbeatInterval):
		}
	}
}
"""
ONCE = ("--seed", "1", "-j", "1")


@pytest.fixture(scope="module")
def lab(tmp_path_factory):
    """One build has all the bugs; the variable BUG chooses one."""
    lab = shutil.copytree(LAB, tmp_path_factory.mktemp("screens") / "lab")
    for name, old, new in CHANGES:
        text = (file := lab / "src/raft" / name).read_text()
        assert old in text
        file.write_text(text.replace(old, new, 1))
    (lab / "src/raft/bugs.go").write_text(BUGS)
    return lab


@pytest.fixture
def fail(lab, monkeypatch):
    def run(bug, *arguments):
        """Return the failure and the last screen, which must fit 80 × 24."""
        monkeypatch.setenv("BUG", bug)
        output = gotest(lab, *arguments, *ONCE, "--json", "report.json").stdout
        screen = output[output.rindex("1 defect") :]
        assert sum(-(-len(line) // 80) for line in screen.splitlines()) <= 24
        return json.loads((lab / "report.json").read_text())["tests"][0]["failure"], screen

    return run


def marked(failure):
    code = failure["code"]
    return next(each["text"] for each in code["lines"] if each["line"] == code["line"])


@pytest.mark.nightly
def test_handlers_wait_for_a_reader_that_has_ended(fail):
    _, screen = fail("deaf", "TestRejoin2B")
    assert re.search(
        r"in AppendEntries \[send\] ×\d+\n +rf.heard <- true\n +└ listener should read rf.heard, but has ended",
        screen,
    )
    assert not re.search("(?m)^  (fields|note) ", screen)


@pytest.mark.nightly
def test_a_test_that_only_takes_too_long_names_the_holder_of_the_lock(fail):
    failure, screen = fail("deadlock", "TestUnreliableAgree2C", "--test-limit", "15s")
    assert marked(failure) == "rf.wake <- true"
    assert re.search(
        r"Start holds rf.mu, and waits to send .*\n.*sender should read rf.wake, but waits for rf.mu", screen
    )


def test_an_early_commit_is_not_the_cause_of_an_index_out_of_range(fail):
    failure, screen = fail("panic", "TestSnapshotInit2D")
    assert (failure["code"]["basis"], marked(failure)) == ("crash", "_ = rf.log.Entries[rf.commitIndex]")
    assert "set commitIndex to 1" in failure["explanation"]["also_seen"][0]
    assert failure["explanation"]["unrelated"]["cause"] == "committed_without_majority"
    assert "log.Base  0 → 9" in screen


def test_a_snapshot_without_its_index_is_found_on_the_server_that_the_tester_names(fail):
    failure, _ = fail("index", "TestSnapshotInstall2D")
    assert (failure["explanation"]["cause"], "&ApplyMsg{" in marked(failure)) == (
        "wrong_snapshot_index",
        True,
    )
    assert f"server {failure['explanation']['servers'][0]} " in failure["summary"]
    assert failure["evidence"] is None


@pytest.mark.nightly
def test_a_flood_is_explained_by_its_beginning(fail, lab):
    failure, _ = fail("term", "TestSnapshotInstall2D", "--test-limit", "5s")
    assert marked(failure).endswith("make([]Entry, 1)}")
    assert failure["where"]["at_ns"] == failure["evidence"]["flood"]["began_ns"]
    assert "REPEATED  the same trace" in run_raftkit("replay", cwd=lab, timeout=300).stdout


@pytest.mark.nightly
def test_the_number_of_waiting_goroutines_does_not_depend_on_the_bytes_of_their_stacks(tmp_path):
    tests = "func TestMany(t *testing.T) { wait(3000) }\nfunc TestTooMany(t *testing.T) { wait(5100) }\n"
    lab = make_package(tmp_path / ("long" * 50), tests)
    (lab / "src/raft/wait.go").write_text(
        'package raft\nimport "sync"\nfunc wait(n int) {\nvar mu sync.Mutex\n'
        "for i := 0; i <= n; i++ {\ngo func() { mu.Lock() }()\n}\nselect {}\n}\n"
    )
    found = results(lab, *ONCE, "--test-limit", "1s")
    assert "; 3,000 goroutines wait" in found["TestMany"]["failure"]["observed"]
    assert "; at least 4,9" in found["TestTooMany"]["failure"]["observed"]
