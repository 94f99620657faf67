"""The faults of a Go lab: disks that fail, servers that stand still, and wrong clocks."""

import json
import subprocess
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from raftkit_command import run_raftkit
from variants import ELECTION, LAB, LIMITS, RAFT, ROOT, edited, needs_go

from raftkit.contract import locate
from raftkit.errors import RunFailed
from raftkit.model import USUAL_MODE, Clock, Result
from raftkit.runner import RunRequest
from raftkit.runner.child.abnormal_result import RunInfo
from raftkit.runner.child.client import RunnerClient
from raftkit.runner.setup.unsupported_tests import refuse_faults
from raftkit.sessions.chaos import ChaosOptions, draw_suite
from raftkit.suite import load_suite

pytestmark = [pytest.mark.slow, needs_go]

SEED_WITH_FREEZE = 157
SUITE = """
part: chaos
title: faults
tests:
  TestDisk:
    title: a leader's disk fails
    servers: 3
    steps:
      - agree: {command: 1, servers: all, retry: true}
      - disk_error: {servers: current_leader, nth: 1, for: 2s}
      - agree: {command: 2, servers: 2, retry: true}
      - sleep: 3s
      - agree: {command: 3, servers: all, retry: true}
  TestFreeze:
    title: a leader stands still
    servers: 3
    steps:
      - agree: {command: 1, servers: all, retry: true}
      - freeze: {servers: current_leader, for: 2s}
      - agree: {command: 2, servers: 2, retry: true}
      - sleep: 3s
      - agree: {command: 3, servers: all, retry: true}
  TestClock:
    title: a clock is slow
    servers: 3
    steps:
      - sleep: 1s
      - clock: {servers: [1], slow: 50%, for: 4s}
      - clock: {servers: [2], fast: 100%, behind: 1min, for: 4s}
      - sleep: 6s
      - agree: {command: 1, servers: all, retry: true}
  TestClockOverRestart:
    title: a clock stays wrong
    servers: 3
    steps:
      - clock: {servers: [1], slow: 50%, ahead: 1min}
      - sleep: 1s
      - crash: 1
      - restart: 1
      - sleep: 3s
      - agree: {command: 1, servers: 2, retry: true}
"""


TELLS_THE_TIME = """package raft

import (
	"fmt"
	"time"
)

func tellTheTime() {
	began := time.Now()
	for range time.Tick(500 * time.Millisecond) {
		fmt.Println(time.Since(began).Milliseconds(), time.Now().UnixMilli()-1257894000000)
	}
}
"""


@pytest.fixture(scope="module")
def telling(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A lab that prints its monotonic clock and its time of day, twice in each of its own seconds."""
    lab = edited(
        tmp_path_factory.mktemp("lab"), (RAFT, "\tgo rf.ticker()\n", "\tgo rf.ticker()\n\tgo tellTheTime()\n")
    )
    (lab / "src/raft/tell.go").write_text(TELLS_THE_TIME)
    return lab


def run(child: RunnerClient, test: str, folder: Path, lab: Path = LAB, **mode: Any) -> Result:
    suite = folder / "faults.yaml"
    suite.write_text(SUITE)
    request = RunRequest(
        suite=str(suite),
        test=test,
        implementation=child.check(str(lab)),
        seed=1,
        limits=LIMITS,
        trace_file=str(folder / "trace.jsonl"),
        mode=replace(USUAL_MODE, **mode),
    )
    return child.run(request, RunInfo(part="chaos", title=test, servers=3))


def events(folder: Path, kind: str) -> list[dict[str, Any]]:
    lines = map(json.loads, (folder / "trace.jsonl").read_text().splitlines())
    return [line for line in lines if line["event"] == kind]


def test_a_server_whose_save_fails_goes_down_and_comes_back(child: RunnerClient, tmp_path: Path) -> None:
    """Nothing of that save is kept; the others go on without it, and it catches up."""
    result = run(child, "TestDisk", tmp_path)
    assert result.verdict.value == "passed", result.failure
    (failed,) = events(tmp_path, "save_failed")
    (down,) = events(tmp_path, "server_crashed")
    assert down["server"] == failed["server"]


def test_a_server_can_stand_still(child: RunnerClient, tmp_path: Path) -> None:
    """While the others elect another leader it sends and answers nothing. raftkit itself runs the servers apart."""
    apart = run(child, "TestFreeze", tmp_path, apart=True)
    result = run(child, "TestFreeze", tmp_path)
    assert result.trace_digest == apart.trace_digest
    assert result.verdict.value == "passed", result.failure
    (began,) = events(tmp_path, "fault_began")
    (ended,) = events(tmp_path, "fault_ended")
    spoke = [each["at_ns"] for each in events(tmp_path, "rpc_sent") if [each["source"]] == began["servers"]]
    assert spoke
    assert not [at for at in spoke if began["at_ns"] < at < ended["at_ns"]]


def told(folder: Path, server: int) -> list[tuple[float, float, float]]:
    """The true time, the monotonic clock and the time of day, in seconds, at each print."""
    lines = [each for each in events(folder, "logged") if each["server"] == server]
    return [(each["at_ns"] / 1e9, *(int(word) / 1e3 for word in each["text"].split())) for each in lines]


@pytest.mark.parametrize(("server", "rate", "ahead"), [(0, 1, 0), (1, 0.5, 0), (2, 2, -60)])
def test_clocks_and_timers_drift_and_only_the_time_of_day_jumps(
    server: int, rate: float, ahead: int, child: RunnerClient, telling: Path, tmp_path: Path
) -> None:
    result = run(child, "TestClock", tmp_path, telling)
    assert result.verdict.value == "passed", result.failure
    lines = told(tmp_path, server)
    began, ended = (events(tmp_path, kind)[0]["at_ns"] / 1e9 for kind in ("fault_began", "fault_ended"))
    for true, monotonic, of_day in lines:
        gained = (min(max(true, began), ended) - began) * (rate - 1)
        assert monotonic == pytest.approx(true + gained, abs=0.1)  # a goroutine may begin late
        assert of_day == pytest.approx(true + (gained + ahead) * (began < true < ended), abs=0.002)
    assert len([true for true, _, _ in lines if began < true < ended]) == pytest.approx(8 * rate, abs=1)


def test_a_clock_stays_wrong_over_a_restart(child: RunnerClient, telling: Path, tmp_path: Path) -> None:
    assert run(child, "TestClockOverRestart", tmp_path, telling).verdict.value == "passed"
    true, monotonic, of_day = told(tmp_path, 1)[-1]
    assert monotonic == pytest.approx((true - 1) / 2, abs=0.1)
    assert of_day == pytest.approx(61 + (true - 1) / 2, abs=0.01)


@pytest.mark.nightly
def test_a_timer_that_begins_anew_at_a_refused_vote_is_convicted(child: RunnerClient, tmp_path: Path) -> None:
    refusal = "\tif !rf.isUpToDate("
    lab = edited(tmp_path, (ELECTION, refusal, f"\trf.postponeElection()\n{refusal}"))
    request = RunRequest(
        suite=str(ROOT / "suites/chaos/partitions.yaml"),
        test="TestRefusedCandidatesChaos",
        implementation=child.check(str(lab)),
        seed=1,
        limits=LIMITS,
        trace_file=str(tmp_path / "trace.jsonl"),
        mode=USUAL_MODE,
    )
    result = child.run(request, RunInfo(part="chaos", title="", servers=5))
    assert (result.verdict.value, result.failure.kind) == ("failed", "NoLeader")
    watched = child.rerun_instrumented(request, result)
    assert watched.trace_digest == result.trace_digest


@pytest.mark.parametrize("test", ["TestFreeze", "TestClock"])
def test_in_real_time_such_a_test_is_not_applicable(test: str, tmp_path: Path) -> None:
    (tmp_path / "faults.yaml").write_text(SUITE)
    (found,) = [each for each in load_suite(tmp_path / "faults.yaml").tests if each.id == test]
    with pytest.raises(RunFailed) as refused:
        refuse_faults(locate(str(LAB)), replace(USUAL_MODE, clock=Clock.REAL), found)
    assert (refused.value.verdict.value, refused.value.failure.kind) == ("not_applicable", "NotForGo")


def chaos(folder: Path, *words: str) -> subprocess.CompletedProcess[str]:
    return run_raftkit("chaos", "-j1", "--impl", LAB, *words, cwd=folder)


@pytest.mark.parametrize("without", [[], ["clock", "freeze"]])
def test_chaos_draws_for_go_what_it_draws_for_python(without: list[str], tmp_path: Path) -> None:
    """Runs of earlier versions lacked two faults, and their commands say so."""
    assert "freeze" in draw_suite(ChaosOptions(), SEED_WITH_FREEZE)
    words = ["--without", ",".join(without)] if without else []
    done = chaos(tmp_path, "--seeds", str(SEED_WITH_FREEZE), "-o", "hunt", *words)
    assert done.returncode == 0, done.stdout + done.stderr
    asked = json.loads((tmp_path / "hunt" / "stress.json").read_text())
    assert asked["tests"][0]["chaos"].get("without", []) == without
