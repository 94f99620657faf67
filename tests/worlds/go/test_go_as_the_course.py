"""raftkit calls a Go lab as the tester of its edition does. Each edition is built once, with a switch for each habit."""

from dataclasses import replace

import pytest
from variants import copy_lab, needs_go

from raftkit.model import USUAL_MODE, BeyondCourse, OracleSet, Verdict
from raftkit.trace import RpcDelayed, read_trace

pytestmark = [pytest.mark.slow, needs_go]

AS_COURSE = replace(USUAL_MODE, oracles=OracleSet.LAB)
HABITS = """package raft

import (
	"bytes"
	"encoding/gob"
	"os"
	"sync"
	"time"
)

var habit, _ = os.ReadFile("SWITCH")

func has(name string) bool { return string(habit) == name }

type Ballot RequestVoteArgs
type Secret struct{ term int }

func (rf *Raft) VoteWithResult(args *RequestVoteArgs, reply *RequestVoteReply) error { return nil }
func (rf *Raft) Whisper(args Secret, reply *RequestVoteReply) {}
func (rf *Raft) Ping(args int, reply *int) {}

func (rf *Raft) ask(peer int, args RequestVoteArgs, reply *RequestVoteReply) bool {
	method, pointer := "Raft.RequestVote", &args
	var sent interface{} = pointer
	switch string(habit) {
	case "other service":
		method = "raft.RequestVote"
	case "no service":
		method = "RequestVote"
	case "result":
		method = "Raft.VoteWithResult"
	case "value":
		sent = args
	case "two pointers":
		sent = &pointer
	case "other type":
		sent = (*Ballot)(pointer)
	case "no exported field":
		rf.peers[peer].Call("Raft.Whisper", Secret{1}, &RequestVoteReply{})
	}
	return rf.peers[peer].Call(method, sent, reply)
}

var hasHung bool

// wantPrompt panics if one of many goroutines takes longer than the limit to begin and to take the lock.
func (rf *Raft) wantPrompt(limit time.Duration) {
	for i := 0; i < 100; i++ {
		began, done := time.Now(), make(chan bool, 1)
		go func() {
			rf.mu.Lock()
			rf.mu.Unlock()
			done <- time.Since(began) > limit
		}()
		if <-done {
			panic("late")
		}
	}
}

func (rf *Raft) made(applyCh chan ApplyMsg) {
	if limit, err := time.ParseDuration(string(habit)); err == nil {
		go rf.wantPrompt(limit)
	}
	if has("Make sends") {
		applyCh <- ApplyMsg{}
	}
	if has("skips its log") {
		rf.lastApplied = rf.log.last()
	}
	if has("panics when killed") {
		go func() {
			for !rf.killed() {
				time.Sleep(time.Second)
			}
			panic("killed")
		}()
	}
	if has("Kill waits") {
		rf.calls = new(sync.WaitGroup)
		rf.calls.Add(1)
		go func() {
			defer rf.calls.Done()
			for !rf.killed() {
				rf.peers[(rf.me+1)%len(rf.peers)].Call("Raft.Ping", 1, new(int))
				time.Sleep(90 * time.Millisecond)
			}
			rf.peers[rf.me].Call("Raft.Ping", 1, new(int))
			applyCh <- ApplyMsg{}
			applyCh <- ApplyMsg{}
		}()
	}
}

func (rf *Raft) ending() {
	var nobody chan bool
	switch {
	case has("Kill waits"):
		rf.calls.Wait()
	case has("Kill hangs"), has("Kill hangs once") && !hasHung:
		hasHung = true
		nobody <- true
	case has("Kill panics"):
		close(nobody)
	}
}

func (rf *Raft) send(applyCh chan ApplyMsg, message ApplyMsg) {
	message.CommandValid = message.CommandValid || has("snapshot with both flags")
	message.SnapshotValid = message.SnapshotValid || has("command with both flags")
	if message.SnapshotValid && has("decodes") {
		decoder := gob.NewDecoder(bytes.NewReader(message.Snapshot))
		var number int
		var commands []interface{}
		if decoder.Decode(&number) != nil {
			panic("no number")
		}
		if decoder.Decode(&commands) == nil { // from 2022 on
			var again bytes.Buffer
			encoder := gob.NewEncoder(&again)
			encoder.Encode(number)
			encoder.Encode(commands)
			message.Snapshot, message.SnapshotIndex = again.Bytes(), len(commands)-1
		}
	}
	applyCh <- message
	if has("twice") && message.CommandValid {
		applyCh <- message
	}
}
"""
HOOKS = [
    ("election.go", 'rf.peers[peer].Call("Raft.RequestVote", &args, &reply)', "rf.ask(peer, args, &reply)"),
    ("raft.go", "\tgo rf.ticker()\n", "\trf.made(applyCh)\n\tgo rf.ticker()\n"),
    ("raft.go", "&rf.dead, 1)\n\trf.changed.Broadcast()\n", "&rf.dead, 1)\n\trf.changed.Broadcast()\n\trf.ending()\n"),
    ("raft.go", "\t\t\tapplyCh <- message\n", "\t\t\trf.send(applyCh, message)\n"),
    ("raft.go", "\tdead      int32\n", "\tdead      int32\n\tcalls *sync.WaitGroup\n"),
    ("snapshot.go", "bool { return true }", 'bool { return !has("refuses snapshots") }'),
]  # fmt: skip
TESTER = "package raft\n\ntype config struct{ rafts []*Raft }\n\nfunc (cfg *config) start1(i int) {}\n"
SNAPSHOTS = "func (cfg *config) applierSnap() {}\n"
INGESTS = "func (cfg *config) ingestSnap() {}\n"
ASKS = "func (cfg *config) ask() { cfg.rafts[0].CondInstallSnapshot(0, 0, nil) }\n"
TESTERS = {
    2018: TESTER,
    2021: TESTER + SNAPSHOTS + ASKS,
    2022: TESTER + SNAPSHOTS + ASKS + INGESTS,
    2023: TESTER + SNAPSHOTS + INGESTS,
}


@pytest.fixture(scope="module")
def lab_with(tmp_path_factory):
    """Return a function that gives the lab of a year, with a habit turned on."""
    folder, labs = tmp_path_factory.mktemp("labs"), {}

    def lab_with(year, habit):
        (folder / "switch").write_text(habit)
        if year not in labs:
            labs[year] = copy_lab(folder / str(year))
            package = labs[year] / "src" / "raft"
            for file in package.glob("*_test.go"):
                file.unlink()
            (package / "config.go").write_text(TESTERS[year])
            (package / "habits.go").write_text(HABITS.replace("SWITCH", str(folder / "switch")))
            for name, old, new in HOOKS:
                text = (package / name).read_text()
                assert text.count(old) == 1, f"{name} has changed"
                (package / name).write_text(text.replace(old, new))
        return labs[year]

    return lab_with


@pytest.mark.parametrize(
    ("year", "habit", "test", "kind"),
    [
        (2022, "", "TestPersist12C", ""),
        (2022, "other service", "TestInitialElection2A", "ContractBroken"),
        (2022, "no service", "TestInitialElection2A", "ContractBroken"),
        (2022, "result", "TestInitialElection2A", "ContractBroken"),
        (2022, "value", "TestInitialElection2A", "ContractBroken"),
        (2022, "two pointers", "TestInitialElection2A", "ContractBroken"),
        (2022, "other type", "TestInitialElection2A", "ContractBroken"),
        (2022, "no exported field", "TestInitialElection2A", "Panic"),
        (2018, "no exported field", "TestInitialElection2A", ""),
        (2022, "Make sends", "TestInitialElection2A", "Deadlock"),
        (2018, "Make sends", "TestInitialElection2A", ""),
        (2022, "Kill hangs", "TestInitialElection2A", "KillNeverReturned"),
        (2022, "Kill hangs once", "TestPersist12C", "KillNeverReturned"),
        (2022, "Kill panics", "TestInitialElection2A", "Panic"),
        (2022, "panics when killed", "TestInitialElection2A", "Panic"),
        (2022, "Kill waits", "TestPersist12C", ""),
        (2022, "command with both flags", "TestBasicAgree2B", ""),
        (2022, "command with both flags", "TestSnapshotInit2D", "SnapshotCorrupt"),
        (2022, "snapshot with both flags", "TestSnapshotInstall2D", ""),
        (2022, "decodes", "TestSnapshotInstall2D", ""),
        (2021, "decodes", "TestSnapshotInstallCrash2D", ""),
        (2022, "refuses snapshots", "TestSnapshotInstall2D", "AppliedOutOfOrder"),
        (2023, "refuses snapshots", "TestSnapshotInstall2D", ""),
        (2022, "twice", "TestSnapshotInit2D", "AppliedOutOfOrder"),
    ],
)
@pytest.mark.parametrize("mode", [USUAL_MODE, AS_COURSE], ids=["default", "lab"])
def test_a_habit_gets_the_verdict_of_the_editions_tester(year, habit, test, kind, mode, lab_with, run):
    result = run(lab_with(year, habit), test, mode=mode)
    assert (result.failure.kind if result.failure else "") == kind
    assert result.verdict.is_failure == bool(kind)


def test_a_stricter_failure_says_that_the_tester_would_not_notice(lab_with, run):
    lab = lab_with(2022, "twice")
    assert run(lab, "TestBasicAgree2B", mode=AS_COURSE).verdict is Verdict.PASSED
    assert run(lab, "TestBasicAgree2B").failure.beyond_course is BeyondCourse.CHECK
    assert run(lab, "TestSnapshotBasic2D", mode=AS_COURSE).failure.beyond_course is None
    assert run(lab, "TestSnapshotInit2D").failure.beyond_course is BeyondCourse.TEST


def test_the_courses_network_delays_nothing_while_it_is_reliable(lab_with, run, tmp_path):
    def delays(mode):
        run(lab_with(2022, ""), "TestFailAgree2B", mode=mode)
        return sum(type(event) is RpcDelayed for event in read_trace(tmp_path / "trace.jsonl"))

    assert delays(USUAL_MODE) > 0
    assert delays(AS_COURSE) == 0


@pytest.mark.parametrize(
    ("mode", "limit", "is_late"),
    [
        (USUAL_MODE, "1.1ms", True),
        (AS_COURSE, "1.1ms", False),
        (AS_COURSE, "0.1ms", True),
        (replace(AS_COURSE, delays=False), "0.1ms", False),
    ],
)
def test_as_under_the_courses_tester_a_goroutine_only_begins_a_little_late(
    mode, limit, is_late, lab_with, run
):
    result = run(lab_with(2022, limit), "TestBasicAgree2B", mode=mode)
    assert (result.failure and result.failure.kind) == ("Panic" if is_late else None)


def test_a_restarted_server_may_skip_only_what_it_had_applied(lab_with, run):
    lab = lab_with(2022, "skips its log")
    assert run(lab, "TestPersist12C", mode=AS_COURSE).verdict is Verdict.PASSED
    assert run(lab, "TestFigure82C", mode=AS_COURSE).failure.kind == "AppliedOutOfOrder"


def test_a_test_has_the_size_of_its_edition(lab_with, run):
    assert [run(lab_with(year, ""), "TestBasicAgree2B").servers for year in (2018, 2022)] == [5, 3]
