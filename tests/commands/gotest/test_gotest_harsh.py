"""Slow places in Go, under ``gotest --harsh`` and ``test``; and what plain ``gotest`` has of a real machine."""

import json
import shutil
from collections import defaultdict

import pytest
from packages import LAB, gotest, make_package, needs_go
from raftkit_command import run_raftkit

from raftkit.trace import RpcDelivered, RpcSent, read_trace

pytestmark = [needs_go, pytest.mark.same_path]

RAFT = """package raft

import ("sync"; "time")

type Raft struct{ mu sync.Mutex; log []int }

func (rf *Raft) lock() { rf.mu.Lock() }
func (rf *Raft) Gap() {
	rf.lock()
	rf.mu.Unlock()
	rf.lock()
	rf.mu.Unlock()
}
func (rf *Raft) Send() { c := make(chan int, 1); c <- 1; <-c; close(c) }
func (rf *Raft) Go(done func()) { go done() }
func (rf *Raft) Index() int { return rf.log[3] }
func (rf *Raft) GiveUp() { panic("no answer in time") }
func (rf *Raft) LockTwice() { rf.lock(); rf.lock() }
func (rf *Raft) Retry() { for { rf.Gap(); time.Sleep(time.Second) } }
func (rf *Raft) Leak() { go rf.LockTwice() }
"""
TESTS = """
var rf = &Raft{}

func timed(t *testing.T, call func()) {
	for i := 0; i < 20; i++ {
		began := time.Now()
		if call(); time.Since(began) > 100*time.Millisecond {
			t.Fatal("one(1) failed to reach agreement")
		}
	}
}
func TestLateLock(t *testing.T)    { timed(t, rf.Gap) }
func TestLateChannel(t *testing.T) { timed(t, rf.Send) }
func TestLateStart(t *testing.T)   { timed(t, func() { c := make(chan int); rf.Go(func() { c <- 1 }); <-c }) }
func TestSpeed(t *testing.T)       { timed(t, rf.Gap) }
func TestTestersLock(t *testing.T) { timed(t, func() { rf.mu.Lock(); rf.mu.Unlock() }) }

// onlyIfSlow lets a test pass without pauses.
func onlyIfSlow(end func()) {
	for i := 0; i < 50; i++ {
		began := time.Now()
		rf.Gap()
		if rf.Send(); time.Since(began) > 100*time.Millisecond {
			end()
		}
	}
}
func TestEndsUnsafe(t *testing.T)       { onlyIfSlow(func() { t.Fatal("term 3 has 2 (>1) leaders") }) }
func TestEndsWrong(t *testing.T)        { onlyIfSlow(func() { t.Fatal("history is not linearizable") }) }
func TestEndsOtherIndex(t *testing.T)   { onlyIfSlow(func() { t.Fatal("got index 3 but expected 2") }) }
func TestEndsRuntimePanic(t *testing.T) { onlyIfSlow(func() { rf.Index() }) }
func TestEndsOwnPanic(t *testing.T)     { onlyIfSlow(rf.GiveUp) }
func TestEndsTestersPanic(t *testing.T) { onlyIfSlow(func() { t.Log(rf.log[3]) }) }
func TestEndsDeadlock(t *testing.T)     { onlyIfSlow(rf.LockTwice) }
func TestEndsTooLong(t *testing.T)      { onlyIfSlow(func() { new(Raft).Leak(); rf.Retry() }) }

func TestAlways(t *testing.T) { t.Fatal("got index 3 but expected 2") }
func TestQuickOnly(t *testing.T) {
	isQuick := true
	if onlyIfSlow(func() { isQuick = false }); isQuick {
		t.Fatal("too many RPCs")
	}
}

func TestRealDate(t *testing.T) { t.Fatal(time.Now().Unix()) }
func TestRealCalls(t *testing.T) {
	began := time.Now()
	for i := 0; i < 2000; i++ { rf.Gap() }
	t.Fatal(time.Since(began) > time.Microsecond)
}
func TestRealTimers(t *testing.T) {
	together := false
	for i := 0; i < 1000; i++ {
		began := time.Now()
		time.Sleep(3 * time.Millisecond)
		together = together || time.Since(began) > 4*time.Millisecond
	}
	t.Fatal(together)
}
"""


@pytest.fixture(scope="module")
def package(tmp_path_factory):
    folder = make_package(tmp_path_factory.mktemp("harsh"), TESTS, "testing time")
    (folder / "src/raft/raft.go").write_text(RAFT)
    return folder


def run(folder, *arguments):
    """Return the command's outcome, and its runs."""
    done = run_raftkit(*arguments, "-j", "1", "--json", "report.json", cwd=folder, timeout=600)
    assert (folder / "report.json").is_file(), done.stdout + done.stderr
    return done, json.loads((folder / "report.json").read_text())["tests"]


def found(runs, field="kind"):
    values = defaultdict(set)
    for each in runs:
        values[each["id"]].add(each.get("failure", {}).get(field))
    return values


@pytest.mark.nightly
def test_only_the_labs_code_is_slow_and_lateness_is_inconclusive(package):
    tests = ["-k", "Late or Speed or TestersLock", "--seed", "1", "-n", "30"]
    done, runs = run(package, "gotest", *tests, "--harsh")
    late = dict.fromkeys(
        ("TestLateLock", "TestLateChannel", "TestLateStart", "TestSpeed"), frozenset({None, "Inconclusive"})
    )
    assert found(runs) == late | {"TestTestersLock": {None}}
    assert done.returncode == 0
    excused = [each for each in runs if "failure" in each]
    assert f"150 runs, {len(excused)} inconclusive" in done.stdout
    assert f"  {excused[0]['id']}, seeds {excused[0]['seed']}, " in done.stdout
    assert "--real" not in done.stdout
    assert "one(1) failed to reach agreement" in done.stdout

    alone, _ = run(package, "gotest", excused[0]["id"], "--seed", str(excused[0]["seed"]), "--harsh")
    assert alone.returncode == 3  # none of its runs has passed
    assert "one(1) failed to reach agreement" in " ".join(alone.stdout.split())


@pytest.mark.slow
def test_a_seed_that_fails_without_pauses_fails(package):
    _, runs = run(package, "gotest", "TestAlways", "TestQuickOnly", "--harsh", "-n", "6")
    assert found(runs) == {"TestAlways": {"TestFailed"}, "TestQuickOnly": {"TestFailed"}}
    assert run_raftkit("replay", cwd=package, timeout=300).returncode == 0


@pytest.mark.nightly
def test_a_hunt_finds_what_only_slow_places_show_even_without_a_raft(package):
    done, _ = run(package, "gotest", "TestEndsRuntimePanic", "TestEndsOwnPanic", "-n", "10", "--seed", "1")
    (finding,) = json.loads((package / "report.json").read_text())["findings"]
    assert (done.returncode, finding["test"], finding["slow_places"]) == (1, "TestEndsRuntimePanic", True)


@pytest.mark.slow
def test_asking_for_rules_without_a_raft_is_not_passed_over_in_silence(package):
    done, _ = run(package, "gotest", "TestLateLock", "--oracles", "all")
    assert (done.returncode, "no rules are checked" in done.stdout) == (0, True)


@pytest.mark.nightly
def test_plain_gotest_has_no_slow_places(package):
    assert found(run(package, "gotest", "TestLateLock", "--seed", "1", "-n", "30")[1]) == {
        "TestLateLock": {None}
    }


@pytest.mark.nightly
def test_a_run_fails_only_for_what_slowness_cannot_excuse(package):
    done, runs = run(package, "gotest", "-k", "Ends", "--harsh", "--seed", "1", "-n", "6")
    assert done.returncode == 1
    assert found(each for each in runs if "failure" in each) == {
        "TestEndsUnsafe": {"TestFailed"},
        "TestEndsWrong": {"TestFailed"},
        "TestEndsRuntimePanic": {"Panic"},
        "TestEndsDeadlock": {"TestLimitExceeded"},
        "TestEndsOtherIndex": {"Inconclusive"},
        "TestEndsOwnPanic": {"Inconclusive"},
        "TestEndsTestersPanic": {"Inconclusive"},
        "TestEndsTooLong": {"Inconclusive"},
    }


@pytest.mark.parametrize("other", ["--real", "--calm"])
def test_options_that_rule_it_out_are_refused(package, other):
    done = gotest(package, "--harsh", other)
    assert (done.returncode, "--harsh" in done.stderr) == (4, True)


@pytest.mark.slow
def test_a_run_has_the_dates_and_the_lateness_of_a_real_machine(package):
    said = found(run(package, "gotest", "-k", "Real", "-n", "4")[1], "variant")
    assert (len(said["TestRealDate"]), said["TestRealCalls"], said["TestRealTimers"]) == (
        4,
        {"true"},
        {"true"},
    )


@pytest.fixture(scope="module")
def lab(tmp_path_factory):
    """The included lab, whose ticker has a gap before it sends heartbeats."""
    folder = shutil.copytree(LAB, tmp_path_factory.mktemp("gap") / "lab")
    file, sends = folder / "src/raft/raft.go", "\t\t\trf.replicateToAll()\n"
    file.write_text(
        file.read_text().replace(
            sends, f"rf.mu.Unlock()\nrf.mu.Lock()\n_ = []int{{0}}[leader-rf.role]\n{sends}"
        )
    )
    return folder


@pytest.mark.nightly
@pytest.mark.parametrize(
    "command",
    [
        ("gotest", "TestManyElections2A", "--harsh", "-x", "-n", "9", "--seed", "2"),
        ("test", "TestLateMessagesStorm", "--seed", "1"),
    ],
    ids=["gotest", "test"],
)
def test_a_gap_is_found_named_and_repeated_after_a_new_comment(lab, command):
    file = lab / "src/raft/raft.go"
    failed = next(each for each in run(lab, *command)[1] if each["verdict"] == "crashed")
    line = file.read_text().split("\n").index("rf.mu.Lock()") + 1
    assert f"before taking a lock at raft.go:{line}." in " ".join(run_raftkit("why", cwd=lab).stdout.split())
    events = list(read_trace(next(lab.glob(f".raftkit/runs/2*/{failed['id']}-{failed['seed']}/trace.jsonl"))))
    sent = {each.call: each.at_ns for each in events if type(each) is RpcSent}
    assert all(each.at_ns > sent[each.call] for each in events if type(each) is RpcDelivered)
    file.write_text(file.read_text().replace("\npackage raft\n", "\npackage raft\n\n// A comment.\n"))
    assert run_raftkit("replay", cwd=lab, timeout=300).returncode == 0


@pytest.mark.nightly
def test_a_killed_raft_that_keeps_its_lock_fails_a_storm(tmp_path):
    folder = shutil.copytree(LAB, tmp_path / "lab")
    file = folder / "src/raft/raft.go"
    file.write_text(file.read_text().replace("\t\t\trf.mu.Unlock()\n\t\t\treturn\n", "\t\t\treturn\n"))
    (failed,) = run(folder, "test", "TestCrashStorm", "--seed", "1")[1]
    assert failed["failure"]["kind"] == "LockedAfterKill"
    assert not failed["failure"]["explanation"]["cause"]


NETWORK = """package labrpc

type Network struct{}

func (rn *Network) ProcessReq() {}
func (rn *Network) DeleteServer() {}
"""
CRASH = """
func TestCrash(t *testing.T) {
	rf, network, applied := &Raft{}, &labrpc.Network{}, 0
	network.ProcessReq()
	rf.Go(func() { for ; applied < 500; applied++ { rf.Gap() } })
	time.Sleep(time.Millisecond)
	if network.DeleteServer(); applied < 500 {
		t.Fatal("the old server still applies")
	}
}
"""


@pytest.mark.slow
def test_late_goroutines_catch_up_before_a_crash(tmp_path):
    make_package(tmp_path, CRASH, "testing time 6.824/labrpc")
    (tmp_path / "src/raft/raft.go").write_text(RAFT)
    (tmp_path / "src/labrpc").mkdir()
    (tmp_path / "src/labrpc/labrpc.go").write_text(NETWORK)
    assert found(run(tmp_path, "gotest", "-n", "30")[1]) == {"TestCrash": {None}}
