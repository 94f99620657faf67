"""A hunt crashes servers at bad moments, and says how close passing runs came to the deadline of an agreement."""

import json
import re
import shutil

import pytest
from packages import LAB, needs_go
from raftkit_command import run_raftkit

pytestmark = [needs_go, pytest.mark.slow]

MISTAKES = """package raft

import "time"

// Each test chooses one, so that all share a build.
var mistake string

// Submit is a service's handler.
func (rf *Raft) Submit() {
	if index, _, isLeader := rf.Start(0); isLeader {
		make([]bool, index+1)[index] = true
	}
}

func (rf *Raft) Ping(sent *int64, reply *bool) {
	if *sent < rf.born.UnixNano() {
		var early map[int64]time.Time
		early[*sent] = rf.born
	}
}
"""
START = """
	wasAlive := !rf.killed()
	_, leads := rf.GetState()
	if mistake == "waits" && wasAlive && rf.killed() {
		<-make(chan bool) // for a loop that has ended
	}
	if mistake == "no index" && rf.killed() {
		return -1, 0, leads
	}
"""
TESTS = """package raft

import (
	"fmt"
	"sync/atomic"
	"testing"
	"time"
)

func crashUnderLoad(t *testing.T, chosen string) {
	mistake = chosen
	cfg, done := makeConfig(t, "crashes under load", 3), make(chan bool)
	var stop int32
	go func() {
		for i := 0; atomic.LoadInt32(&stop) == 0; i++ {
			if rf := cfg.server(i); rf != nil {
				rf.Submit()
			}
			time.Sleep(23 * time.Millisecond)
		}
		close(done)
	}()
	for round := 0; round < 30; round++ {
		leader := cfg.oneLeader()
		time.Sleep(300 * time.Millisecond)
		cfg.restart(leader)
	}
	atomic.StoreInt32(&stop, 1)
	cfg.cleanup()
	<-done
}

func TestBusyCrashWaits(t *testing.T)   { crashUnderLoad(t, "waits") }
func TestBusyCrashNoIndex(t *testing.T) { crashUnderLoad(t, "no index") }
func TestBusyCrashSound(t *testing.T)   { crashUnderLoad(t, "") }

func TestBusyCrashOldRequest(t *testing.T) {
	cfg := makeConfig(t, "a request reaches a successor", 3)
	for i := 1; i < 100; i++ {
		sent := time.Now().UnixNano()
		go cfg.ends[0][1].Call("Raft.Ping", &sent, new(bool))
		if time.Sleep(100 * time.Millisecond); i%2 == 0 {
			cfg.restart(1)
		}
	}
}

func restartOnce(cfg *config) {
	for i := 0; i < 10; i++ {
		cfg.agree(i, 3, true)
	}
	cfg.restart(0)
	fmt.Println("  ... Passed --   1.0  3 9999  1  1") // as a costly test, it gets few checked runs
}

func TestOnlyLog(t *testing.T)      { restartOnce(makeConfig(t, "a restart", 3)) }
func TestWithSnapshot(t *testing.T) { restartOnce(makeConfig(t, "a restart", 3, withSnapshots)) }

func agreeAfter(t *testing.T, outage time.Duration) {
	cfg := makeConfig(t, "a late agreement", 3)
	cfg.disconnect(cfg.all()...)
	time.AfterFunc(outage, func() { cfg.connect(cfg.all()...) })
	cfg.agree(1, 3, true)
}

func TestNearDeadline(t *testing.T) { agreeAfter(t, 8*time.Second) }
func TestHalfDeadline(t *testing.T) { agreeAfter(t, 5*time.Second) }
"""


@pytest.fixture(scope="module")
def lab(tmp_path_factory):
    """Besides the mistakes that a test chooses, it saves a cut log before its snapshot."""
    lab = shutil.copytree(LAB, tmp_path_factory.mktemp("crashes") / "lab")
    for name, place, added in (
        ("raft.go", "Start(command interface{}) (int, int, bool) {", START),
        ("raft.go", "type Raft struct {", "\n\tborn time.Time"),
        ("raft.go", "rf := &Raft{", "born: time.Now(), "),
        ("snapshot.go", "\trf.snapshot = snapshot\n", "\trf.persist()\n"),
    ):
        file = lab / "src/raft" / name
        assert place in file.read_text()
        file.write_text(file.read_text().replace(place, place + added))
    (lab / "src/raft/mistakes.go").write_text(MISTAKES)
    (lab / "src/raft/mistakes_test.go").write_text(TESTS)
    return lab


def gotest(folder, *arguments):
    done = run_raftkit("gotest", *arguments, "-j", "1", "--json", "report.json", cwd=folder)
    assert (folder / "report.json").is_file(), done.stdout + done.stderr
    return done, json.loads((folder / "report.json").read_text())


@pytest.mark.nightly
def test_kill_meets_a_busy_server_and_an_earlier_request_its_successor(lab, tmp_path):
    arguments = "-k", "BusyCrash", "--impl", lab, "--seed", 10**12
    assert gotest(tmp_path, *arguments)[0].returncode == 0
    _, report = gotest(tmp_path, *arguments, "--condition", "crashes")
    failures = {test["id"]: test["failure"] for test in report["tests"] if test["verdict"] != "passed"}
    assert {test: failure["kind"] for test, failure in failures.items()} == {
        "TestBusyCrashWaits": "TestLimitExceeded",
        "TestBusyCrashNoIndex": "Panic",
        "TestBusyCrashOldRequest": "Panic",
    }
    assert failures["TestBusyCrashNoIndex"]["pause"]["text"].endswith("Meanwhile it was killed")
    assert failures["TestBusyCrashOldRequest"]["pause"]["text"].endswith("until just after a restart")


@pytest.mark.nightly
def test_a_hunt_names_the_save_after_which_a_crash_does_harm(lab, tmp_path):
    done, report = gotest(tmp_path, "TestWithSnapshot", "--impl", lab, "--seed", "1", "-n", "10", "--calm")
    (finding,) = report["findings"]
    assert (done.returncode, finding["test"]) == (1, "TestCrashAfterEachSnapshot")
    assert "(called at snapshot.go:26)" in finding["failure"]["crash"]
    assert "crashed after the save" in run_raftkit("why", cwd=tmp_path).stdout
    assert run_raftkit("replay", cwd=tmp_path).returncode == 0
    done, report = gotest(tmp_path, "TestWithSnapshot", "--last-failed")
    assert (done.returncode, [test["repeat"] for test in report["tests"]]) == (1, [finding["repeat"]])


def test_a_raft_that_relies_on_its_own_persister_is_not_accused(lab, tmp_path):
    own = shutil.copytree(lab, tmp_path / "own")
    saves = "\tp.snapshot = append([]byte{}, snapshot...)\n"
    for name, old, new in (
        ("persister.go", saves, f"\tif snapshot != nil {{\n{saves}\t}}\n"),
        ("persistence.go", "SaveRaftState(rf.encoded())", "SaveStateAndSnapshot(rf.encoded(), nil)"),
        ("snapshot.go", "\trf.snapshot = snapshot\n\trf.persist()\n", "\trf.snapshot = snapshot\n"),
    ):
        file = own / "src/raft" / name
        assert old in file.read_text()
        file.write_text(file.read_text().replace(old, new))
    done, report = gotest(tmp_path, "TestWithSnapshot", "--impl", own, "--seed", "1", "-n", "10", "--calm")
    assert (done.returncode, report["findings"]) == (0, [])


@pytest.mark.nightly
@pytest.mark.parametrize("options", [(), ("--oracles", "all")])
def test_a_hunt_of_tests_without_snapshots_asks_for_none(lab, tmp_path, options):
    _, report = gotest(tmp_path, "TestOnlyLog", "--impl", lab, *options, "--seed", "1", "-n", "10")
    checked = report["checked"]
    assert (report["findings"], checked["with_crashes"]) == ([], 1)
    assert checked["only_tester"] >= 5


@pytest.mark.nightly
def test_only_an_agreement_near_the_deadline_gets_a_line_which_opens_its_run(lab, tmp_path):
    arguments = "--impl", lab, "--seed", "1", "-n", "2", "--fail-on-warnings"
    assert "slowest agreement" not in gotest(tmp_path, "TestHalfDeadline", *arguments)[0].stdout
    done, _ = gotest(tmp_path, "TestNearDeadline", *arguments)
    (run,) = re.findall(r"the slowest agreement took 8\.\d of 10 s: \S*raftkit timeline (\S+)", done.stdout)
    assert (done.returncode, run_raftkit("timeline", run, cwd=tmp_path).returncode) == (0, 0)
