"""Compiling, side runs and dropped tries are raftkit's own work, and count against no limit of the implementation."""

import fcntl
from pathlib import Path
from unittest.mock import Mock

import pytest

from raftkit.errors import MachineFault
from raftkit.model import Failure, Limits, Result, RunMode, Verdict
from raftkit.runner import RunRequest
from raftkit.runner.child.abnormal_result import IN_SIDE_RUN, RunInfo
from raftkit.runner.child.client import RunnerClient
from raftkit.runner.child.heartbeat import HarnessUse
from raftkit.runner.child.watchdog import LimitHit, Watchdog
from raftkit.runner.deciding_run import run_and_explain
from raftkit.runner.setup.assemble import EarlyEnd, run_unjudged
from raftkit.runner.side_runs import learn_fields
from raftkit.support.paths import impls_dir
from raftkit.support.processes.abnormal_exit import limit_failure
from raftkit.support.processes.own_work import Activity
from raftkit.support.processes.stats import ProcessSample
from raftkit.worlds.go import _go_command

MIB = 2**20
REFERENCE = (impls_dir() / "reference/raft.py").read_text()
SUITE = """
part: mini
title: mini
tests:
  TestMini: {title: mini, servers: 5, steps: [{sleep: 2s}]}
"""
# The run that learns names has three servers, and the test has five.
COSTLY_WHILE_LEARNING = """
plain_init = Raft.__init__

def costly_init(self, peers, me, *others):
    plain_init(self, peers, me, *others)
    if len(peers) == 3 and me == 0:
        threading.Thread(target=spend, args=[self]).start()

def spend(raft):
    raft.ballast = b"x" * (200 << 20)
    for _ in range(200):
        sum(range(10**6))
        time.sleep(0.001)

Raft.__init__ = costly_init
"""


def with_unknown_names(source: str) -> str:
    return source.replace("prev_log_index", "anchor").replace("last_log_index", "tip")


def request_for(folder: Path, source: str, limits: Limits, *, isolate: bool = False) -> RunRequest:
    (folder / "mini.yaml").write_text(SUITE)
    (folder / "raft.py").write_text(source)
    return RunRequest(
        suite=str(folder / "mini.yaml"),
        test="TestMini",
        implementation=str(folder / "raft.py"),
        seed=1,
        limits=limits,
        mode=RunMode(isolate=isolate),
    )


def run_in_child(request: RunRequest) -> Result:
    child = RunnerClient()
    try:
        return child.run(request, RunInfo(part="mini", title="mini", servers=5))
    finally:
        child.close()


def with_large_module(folder: Path) -> str:
    """It takes seconds and over 100 MiB to compile, and nothing to run."""
    statements = "".join(f"    if a > {number}: b = [a, b, a + b]\n" for number in range(12_000))
    (folder / "table.py").write_text(f"def unused(a, b):\n{statements}")
    return f"{REFERENCE}\nimport table\n"


@pytest.mark.slow
def test_compiling_a_module_counts_against_no_limit(tmp_path):
    limits = Limits(cpu_seconds=1.0, idle_seconds=1.0, memory_bytes=24 * MIB)

    result = run_in_child(request_for(tmp_path, with_large_module(tmp_path), limits))

    assert result.verdict is Verdict.PASSED, result.reason


@pytest.mark.slow
def test_compiling_past_the_limit_of_raftkit_is_an_error(tmp_path, monkeypatch):
    monkeypatch.setattr("raftkit.runner.child.watchdog.HARNESS_FACTOR", 0.02)
    limits = Limits(memory_bytes=24 * MIB)

    result = run_in_child(request_for(tmp_path, with_large_module(tmp_path), limits))

    assert (result.verdict, result.failure.kind) == (Verdict.ERROR, "HarnessLimit")


@pytest.mark.slow
@pytest.mark.parametrize("isolate", [False, True])
@pytest.mark.sandbox
def test_the_limits_of_a_test_neither_count_nor_end_the_learning_run(tmp_path, isolate):
    source = with_unknown_names(REFERENCE) + COSTLY_WHILE_LEARNING
    limits = Limits(cpu_seconds=1.0, memory_bytes=40 * MIB)

    result = run_in_child(request_for(tmp_path, source, limits, isolate=isolate))

    assert (result.verdict, result.not_judged) == (Verdict.PASSED, ()), result.reason
    assert not any("learns" in warning for warning in result.warnings)


@pytest.mark.slow
def test_a_learning_run_that_a_real_limit_has_ended_is_always_reported(tmp_path, monkeypatch):
    observe, cut_short = learn_fields.observe, EarlyEnd("CpuLimit", "CpuLimit: too much")
    monkeypatch.setattr(learn_fields, "observe", lambda *given: (observe(*given)[0], cut_short))
    monkeypatch.setattr(learn_fields, "_learned", {})

    result = run_and_explain(request_for(tmp_path, with_unknown_names(REFERENCE), Limits()))

    assert not result.not_judged
    assert any("CpuLimit" in warning for warning in result.warnings)


def test_a_starved_side_run_is_a_fault_of_the_machine():
    simulation = Mock()
    simulation.run.side_effect = limit_failure("starved", Limits(), 0)

    with pytest.raises(MachineFault):
        run_unjudged(simulation, lambda: None, 1)


def test_a_dropped_try_is_booked_as_the_harness_s(monkeypatch):
    process = Mock(cpu_seconds=0.0, resident_bytes=0)
    monkeypatch.setattr("raftkit.runner.child.heartbeat.time", Mock(process_time=lambda: process.cpu_seconds))
    monkeypatch.setattr("raftkit.runner.child.heartbeat.own_resident_bytes", lambda: process.resident_bytes)
    use = HarnessUse(MIB)
    process.cpu_seconds, process.resident_bytes = 7.0, 5 * MIB

    use.drop_try()

    assert (use.heartbeat().harness_cpu_seconds, use.heartbeat().harness_bytes) == (7.0, 5 * MIB)


@pytest.mark.parametrize(
    ("only_harness", "activity", "state", "seconds", "strike"),
    [
        (False, Activity.TEST, "R", 6, LimitHit.IDLE),
        (False, Activity.SIDE_RUN, "R", 6, LimitHit.IDLE),
        (False, Activity.PREPARATION, "R", 200, None),
        (False, Activity.PREPARATION, "R", 400, LimitHit.HARNESS),
        (True, Activity.TEST, "R", 200, None),
        (True, Activity.TEST, "R", 400, LimitHit.HARNESS),
        (True, Activity.TEST, "S", 50, None),
        (True, Activity.TEST, "S", 70, LimitHit.HARNESS_STUCK),
    ],
)
def test_only_the_implementations_code_can_hang(only_harness, activity, state, seconds, strike):
    dog = Watchdog(Limits(), 0.0, ProcessSample(), only_harness=only_harness)
    dog.activity = activity
    strikes = []
    for half_seconds in range(2 * seconds):
        now = half_seconds / 2
        strikes.append(dog.look(now, ProcessSample(now if state == "R" else 0.0, state)))

    assert next(filter(None, strikes), None) is strike


def test_the_wait_for_a_suspended_build_ends(tmp_path, monkeypatch):
    monkeypatch.setattr(_go_command, "BUILD_SECONDS", 0.05)
    with (tmp_path / "lock").open("w") as holder:
        fcntl.flock(holder, fcntl.LOCK_EX)
        with _go_command.locked(tmp_path / "lock"):
            pass


@pytest.mark.parametrize("is_second_try", [False, True])
def test_a_test_runs_without_learning_if_that_exceeds_the_limits(tmp_path, monkeypatch, is_second_try):
    """Otherwise a memory leak would be graded with the paper's names, and be an error with other names."""
    request = request_for(tmp_path, with_unknown_names(REFERENCE), Limits())
    failure = Failure(kind="HarnessLimit", variant=IN_SIDE_RUN, summary="no result")
    spent = Result(id="TestMini", part="mini", title="mini", verdict=Verdict.ERROR, seed=1, failure=failure)

    def run(_, asked, *others):
        return run_and_explain(asked) if asked.conditions.has_no_lessons and not is_second_try else spent

    monkeypatch.setattr(RunnerClient, "_run", run)
    result = run_in_child(request)
    assert result.verdict is (Verdict.ERROR if is_second_try else Verdict.PASSED)
    assert (len(result.warnings), result.failure is None) == (1, not is_second_try)
