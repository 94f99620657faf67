"""If a runner child cannot answer, the implementation is blamed only for what it may have caused."""

import signal
from dataclasses import dataclass

import pytest

from raftkit.model import Limits, RunMode, Verdict
from raftkit.runner import RunRequest
from raftkit.runner.child.abnormal_result import AbnormalResult, RunInfo
from raftkit.runner.child.watchdog import LimitHit, SharedWatchdog
from raftkit.support.processes.stats import ProcessSample


@dataclass
class DeadChild:
    code: int = -signal.SIGABRT
    cpu_seconds = resident_bytes = 0
    fault_text = last_output = ""

    def end(self, patience_seconds=0.0):
        return self.code


def ending(**more):
    request = RunRequest(
        suite="a.yaml", test="TestA", implementation="/raft.py", seed=1, limits=Limits(), **more
    )
    return AbnormalResult(request, RunInfo(part="a", title="", servers=3))


@pytest.mark.parametrize(
    ("isolate", "code", "verdict", "kind"),
    [
        (False, -signal.SIGSEGV, Verdict.CRASHED, "ProcessDied"),
        (True, -signal.SIGSEGV, Verdict.ERROR, "HarnessFault"),
        (True, -signal.SIGKILL, Verdict.ERROR, "MachineFault"),
    ],
)
def test_a_death_counts_only_if_the_implementation_ran_in_that_process(isolate, code, verdict, kind):
    result = ending(mode=RunMode(isolate=isolate)).for_death(DeadChild(code))
    assert (result.verdict, result.failure.kind) == (verdict, kind)


@pytest.mark.parametrize("limit", LimitHit)
def test_a_limit_counts_unless_raftkit_or_the_machine_has_reached_it(limit):
    verdict = ending().for_limit(limit, DeadChild()).verdict
    assert (verdict is Verdict.ERROR) == (
        limit in (LimitHit.HARNESS, LimitHit.HARNESS_STUCK, LimitHit.STARVED)
    )
    assert not verdict.is_fine


@pytest.mark.parametrize("limit", [LimitHit.CPU, LimitHit.MEMORY])
def test_what_an_explanation_uses_does_not_count(limit):
    explaining = ending()
    explaining.begin_explaining()
    assert explaining.for_limit(limit, DeadChild()).failure.kind == "HarnessFault"


def test_the_failure_is_at_the_last_step_of_the_trace(tmp_path):
    trace = tmp_path / "trace.jsonl"
    trace.write_text('{"event":"step_began","at_ns":7,"step":"4.2","line":31,"text":"sleep"}\n')
    where = ending(trace_file=str(trace)).for_death(DeadChild()).failure.where
    assert (where.step, where.line, where.at_ns) == ("4.2", 31, 7)


def test_the_processes_of_a_test_share_its_processor_time():
    dogs = {}
    first, second = (SharedWatchdog(Limits(cpu_seconds=10), dogs, 0.0, ProcessSample()) for _ in range(2))
    assert first.look(0.1, ProcessSample(6.0)) is None
    assert second.look(0.1, ProcessSample(4.0)) is None
    assert second.look(0.2, ProcessSample(4.1)) is LimitHit.CPU
