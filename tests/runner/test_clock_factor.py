"""A Raft with slow timers passes with faster clocks, and is told so only if its timers are the cause."""

import re
import shutil
from dataclasses import replace
from pathlib import Path

import pytest

from raftkit.errors import ContractError
from raftkit.model import SECOND, USUAL_MODE, Clock, Limits, Result, RunMode, Verdict
from raftkit.runner import RunRequest
from raftkit.runner.deciding_run import run_and_explain
from raftkit.sessions.options import run_options
from raftkit.suite import find_tests, suites_dir
from raftkit.worlds.faster_clocks import FasterClocks
from raftkit.worlds.messages import Idle, RaceAccess, ServerRaised, StuckThread

IMPLS = Path(__file__).parents[2] / "impls"
SLOW = {"HEARTBEAT_SECONDS = 0.11": "HEARTBEAT_SECONDS = 1.1", "(0.5, 0.8)": "(11, 19)"}
FASTER = replace(USUAL_MODE, clock_factor=20)


def changed(source: Path, target: Path, changes: dict[str, str]) -> Path:
    text = source.read_text()
    for old, new in changes.items():
        assert old in text
        text = text.replace(old, new)
    shutil.copy(source, target)
    target.write_text(text)
    return target


def reference(folder: Path, changes: dict[str, str]) -> Path:
    return changed(IMPLS / "reference/raft.py", folder / "raft.py", changes)


def run(file: Path, name: str, mode: RunMode = USUAL_MODE) -> Result:
    (test,) = find_tests([name], suites_dir=suites_dir())
    trace = "" if file.is_relative_to(IMPLS) else str(file.parent / "trace.jsonl")
    return run_and_explain(
        RunRequest(
            suite=test.suite,
            test=name,
            implementation=str(file),
            seed=1,
            limits=Limits(),
            mode=mode,
            trace_file=trace,
        )
    )


@pytest.mark.slow
@pytest.mark.parametrize("test", ["TestInitialElection2A", "TestBasicAgree2B"])
def test_slow_timers_are_named_with_the_factor_that_helps(tmp_path: Path, test: str) -> None:
    slow = reference(tmp_path, SLOW)
    failure = run(slow, test).failure
    cause = r"wait 1\d\.\d to 1\d\.\d s .* 20 times as fast, the test passes"
    assert re.search(cause, failure.explanation.broken_by)
    assert "--clock-factor 20" in failure.advice
    assert failure.explanation.is_proved
    first, second = run(slow, test, FASTER), run(slow, test, FASTER)
    assert (first.verdict, first.trace_digest) == (Verdict.PASSED, second.trace_digest)


@pytest.mark.slow
def test_slow_timers_are_only_a_hint_if_one_server_is_quick(tmp_path: Path) -> None:
    one_is_quick = {
        **SLOW,
        "random.uniform(*ELECTION_TIMEOUT_SECONDS)": "(random.uniform(11, 19) if self._me else 0.5)",
    }
    failure = run(reference(tmp_path, one_is_quick), "TestReElection2A").failure
    assert (failure.explanation.cause, failure.explanation.is_proved) == ("slow_timers", False)


@pytest.mark.slow
@pytest.mark.parametrize(
    "changes",
    [
        pytest.param({"(0.5, 0.8)": "(1e6, 1e6)"}, id="timer-never-fires"),
        pytest.param(
            {**SLOW, "return self.current_term, self.role == LEADER": "return 1, False"}, id="never-leads"
        ),
    ],
)
def test_another_cause_gets_no_factor(tmp_path: Path, changes: dict[str, str]) -> None:
    failure = run(reference(tmp_path, changes), "TestInitialElection2A").failure
    assert failure.kind == "NoLeader"
    assert "--clock-factor" not in failure.advice


@pytest.mark.slow
def test_heartbeats_that_the_factor_makes_frequent_get_no_remark(tmp_path: Path) -> None:
    eager = reference(
        tmp_path, {"HEARTBEAT_SECONDS = 0.11": "HEARTBEAT_SECONDS = 0.3", "(0.5, 0.8)": "(11, 19)"}
    )
    result = run(eager, "TestInitialElection2A", FASTER)
    assert (result.verdict, result.remarks) == (Verdict.PASSED, ())


@pytest.mark.nightly
@pytest.mark.skipif(shutil.which("node") is None, reason="node is not installed")
def test_a_program_runs_faster(tmp_path: Path) -> None:
    slower = {"= 110_000": "= 1_100_000", "[500_000, 800_000]": "[6_000_000, 9_000_000]"}
    program = changed(IMPLS / "javascript/raft.js", tmp_path / "raft.js", slower)
    assert "--clock-factor 10" in run(program, "TestInitialElection2A").failure.advice


def test_the_real_clock_cannot_run_faster() -> None:
    with pytest.raises(ContractError, match="--clock real and --clock-factor"):
        run(IMPLS / "go/2022/src/raft/raft.go", "TestInitialElection2A", replace(FASTER, clock=Clock.REAL))


def test_the_repeat_line_has_the_factor() -> None:
    assert run_options(Limits(), FASTER) == ["--clock-factor=20"]


class Reporting:
    """A world that reports a race, and has a sleeping thread, 20 s after its start."""

    def run_until(self, at_ns: int) -> Idle:
        race = ServerRaised(
            0, 1, "failed", "DataRace", "", "", "", accesses=(RaceAccess(True, 20 * SECOND, ""),)
        )
        return Idle(20 * SECOND, [race])

    def threads(self) -> list[StuckThread]:
        return [StuckThread(0, "a", "sleep", "", wakes_ns=20 * SECOND)]


def test_reports_show_the_time_of_the_test() -> None:
    world = FasterClocks(Reporting(), 10)
    idle, (thread,) = world.run_until(5 * SECOND), world.threads()
    assert (idle.now_ns, thread.wakes_ns, thread.asked_ns) == (2 * SECOND, 2 * SECOND, -1)
    assert idle.outputs[0].accesses[0].at_ns == 2 * SECOND
