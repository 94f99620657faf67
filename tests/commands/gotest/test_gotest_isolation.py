"""``--isolate`` changes what a test may do, and not its run. ``--calm`` lets no goroutine be late."""

import shutil
from pathlib import Path

import pytest
from packages import LAB, gotest, make_package, needs_go, results

pytestmark = [needs_go, pytest.mark.slow]

TESTS = """
func TestReads(t *testing.T) {
	if _, err := os.ReadFile("SOURCE"); err != nil {
		t.Fatal(err)
	}
}

func TestWrites(t *testing.T) {
	if err := os.WriteFile("log", nil, 0o600); err != nil {
		t.Fatal(err)
	}
}

func TestWaits(t *testing.T) { time.Sleep(time.Hour) }
"""


@pytest.mark.sandbox
def test_an_isolated_test_reads_no_source_and_keeps_its_limits(tmp_path):
    make_package(tmp_path, TESTS.replace("SOURCE", str(tmp_path / "src/raft/raft.go")), "os testing time")
    for options, reads in (([], "passed"), (["--isolate"], "failed")):
        verdicts = [test["verdict"] for test in results(tmp_path, *options).values()]
        assert verdicts == [reads, "passed", "timed_out"]


@pytest.mark.sandbox
def test_isolation_changes_no_run_and_calm_does(tmp_path):
    def run(*options):
        (test,) = results(tmp_path, "-k", "Backup", "--impl", str(LAB), "--seed", "1", *options).values()
        return test["verdict"], test["lab_seconds"], test["rpcs"]

    usual, calm = run(), run("--calm")
    assert run("--isolate") == usual != calm
    assert usual[0] == calm[0] == "passed"


def test_the_race_detector_is_refused(tmp_path):
    done = gotest(tmp_path, "--isolate", "--race")
    assert (done.returncode, "--isolate" in done.stderr) == (4, True)


def calm_verdict(folder):
    shutil.copytree(Path(__file__).with_name("kv_lab") / "src/labrpc", folder / "src/labrpc")
    (test,) = results(folder, "--calm", "--seed", "1").values()
    return test["verdict"], test["reason"]


OVERTAKES = """
func TestReplyOvertakesAReadyGoroutine(t *testing.T) {
	end := labrpc.ClientEnd{Network: new(labrpc.Network)}
	for try := 0; try < 100; try++ {
		answered, seen := false, make(chan bool, 2)
		for i := 0; i < 2; i++ {
			go func() { saw := answered; answered = end.Call(func() {}); seen <- saw }()
		}
		if first, second := <-seen, <-seen; first || second {
			return
		}
	}
	t.Fatal("both requests were always sent before the first reply")
}
"""


def test_a_calm_reply_may_arrive_before_a_ready_goroutine_runs_as_under_go_test(tmp_path):
    make_package(tmp_path, OVERTAKES, "testing 6.824/labrpc")
    assert calm_verdict(tmp_path) == ("passed", "")


SLEEPER = """package raft

import "time"

type Raft struct{}

func Sleeper(late chan time.Duration) {
	go func() {
		began := time.Now()
		time.Sleep(time.Second)
		late <- time.Since(began) - time.Second
	}()
}
"""
DRIFTS = """
var _ labrpc.Network

func TestEqualSleepsEndApart(t *testing.T) {
	late := make(chan time.Duration)
	Sleeper(late)
	Sleeper(late)
	if a, b := <-late, <-late; a == b || b > 300*time.Microsecond {
		t.Fatal("late by", a, "and", b)
	}
}
"""


def test_calm_servers_with_equal_timeouts_do_not_stay_in_step(tmp_path):
    make_package(tmp_path, DRIFTS, "testing time 6.824/labrpc")
    (tmp_path / "src/raft/raft.go").write_text(SLEEPER)
    assert calm_verdict(tmp_path) == ("passed", "")
