"""A loop that never waits lets time pass, as under `raftkit gotest`. One that never ends is found with its line."""

import json
from pathlib import Path

import pytest
from go_runs import Run
from raftkit_command import run_raftkit
from variants import HANDLER, LIMITS, RAFT, REPLICATION, ROOT, edited, needs_go

from raftkit.contract import locate
from raftkit.model import Clock, RunMode, Verdict
from raftkit.runner import RunRequest
from raftkit.runner.deciding_run import run_and_explain
from raftkit.runner.side_runs.collector import record

pytestmark = [pytest.mark.slow, pytest.mark.same_path, needs_go]

TEST = "TestInitialElection2A"
SLEEP = "\t\ttime.Sleep(tick)\n"
"""How our ticker waits."""
SPINS = """
func (rf *Raft) spin(way int) {
	var due int32
	var isDue bool
	alarm, end := time.After(tick), time.Now().Add(tick)
	time.AfterFunc(tick, func() { rf.mu.Lock(); isDue = true; rf.mu.Unlock(); atomic.StoreInt32(&due, 1) })
	switch way % 7 {
	case 0:
		for atomic.LoadInt32(&due) == 0 {
		}
	case 1:
		for !isDue {
		}
	case 2:
		for {
			select {
			case <-alarm:
				return
			default:
			}
		}
	case 3:
		for atomic.LoadInt32(&due) == 0 {
			runtime.Gosched()
		}
	case 4:
		for time.Now().Before(end) {
		}
	case 5:
		rf.mu.Lock()
		for !isDue {
			rf.mu.Unlock()
			rf.mu.Lock()
		}
		rf.mu.Unlock()
	case 6:
	again:
		if atomic.LoadInt32(&due) == 0 {
			goto again
		}
	}
}

"""
"""In its place, one way after the other. The lab is right, and burns a processor."""
TICKER_HEAD = "func (rf *Raft) ticker() {\n"


def spinning(folder: Path) -> Path:
    return edited(
        folder,
        (RAFT, "import (\n", 'import (\n\t"runtime"\n'),
        (RAFT, SLEEP, "\t\tway++\n\t\trf.spin(way)\n"),
        (RAFT, TICKER_HEAD, f"{SPINS}{TICKER_HEAD}\tway := 0\n"),
    )


def test_a_lab_that_polls_passes_and_its_instrumented_run_is_the_same(tmp_path: Path, run: Run) -> None:
    lab = spinning(tmp_path)
    request = RunRequest(
        suite=str(ROOT / "suites/2A.yaml"),
        test=TEST,
        implementation=locate(str(lab)).spec,
        seed=1,
        limits=LIMITS,
        trace_file=str(tmp_path / "trace.jsonl"),
    )
    first, (second, _) = run_and_explain(request), record(request)
    assert first.verdict is Verdict.PASSED, first.failure
    assert second.trace_digest == first.trace_digest
    assert run(lab, TEST, mode=RunMode(delays=False)).verdict is Verdict.PASSED


@pytest.mark.nightly
@pytest.mark.parametrize(
    "mode",
    [RunMode(clock=Clock.REAL), pytest.param(RunMode(isolate=True), marks=pytest.mark.sandbox)],
    ids=["real", "isolated"],
)
def test_it_passes_in_other_modes(mode: RunMode, tmp_path: Path, run: Run) -> None:
    result = run(spinning(tmp_path), TEST, mode=mode)
    assert result.verdict is Verdict.PASSED, result.failure


def test_a_loop_without_end_is_named_with_its_line(tmp_path: Path) -> None:
    """It stands after the lock's statement, and has none of its own."""
    lab = edited(tmp_path, (REPLICATION, HANDLER, f"\tfor {{\n\t}}\n{HANDLER}"))
    lines = (lab / "src/raft" / REPLICATION).read_text().splitlines()
    run_raftkit("test", TEST, "-j", "1", "--test-limit", "10s", "--json", "report.json", cwd=lab / "src/raft")
    (test,) = json.loads((lab / "src/raft/report.json").read_text())["tests"]
    failure, code = test["failure"], test["failure"]["code"]
    assert (test["verdict"], failure["explanation"]["cause"]) == ("timed_out", "lock_held")
    assert (code["file"], lines[code["line"] - 1]) == (f"raft/{REPLICATION}", "\tfor {")
    assert "loop" in failure["advice"]
    (warning,) = test["warnings"]
    assert f"{REPLICATION}:{code['line']}" in warning
