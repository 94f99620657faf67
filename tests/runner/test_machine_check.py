"""A run that the machine has ended is an error. One that the implementation has ended stays its failure."""

from itertools import count

import pytest

from raftkit.model import MACHINE_FAULT, Failure, Limits, Result, Verdict
from raftkit.runner.judging.machine_check import run_with_machine_check
from raftkit.support import machine_faults
from raftkit.support.processes.abnormal_exit import killed


def ended(verdict, kind="", summary="", code=0):
    failure = Failure(kind=kind, summary=summary, evidence=killed(code)) if kind else None
    return Result(id="TestA", part="2A", title="a", verdict=verdict, seed=1, failure=failure)


PASS = ended(Verdict.PASSED)
KILLED = ended(Verdict.CRASHED, "ProcessDied", code=-9)
TERMINATED = ended(Verdict.CRASHED, "ProcessDied", code=-15)
SEGFAULT = ended(Verdict.CRASHED, "ProcessDied", code=-11)
NO_MEMORY = ended(Verdict.CRASHED, "FatalError", "runtime: out of memory")


@pytest.fixture(autouse=True)
def healthy_machine(monkeypatch):
    monkeypatch.setattr(machine_faults, "kills_for_memory", lambda: 0)
    monkeypatch.setattr(machine_faults, "address_limit_bytes", lambda: None)
    monkeypatch.setattr(machine_faults, "available_memory_bytes", lambda: 64 << 30)


@pytest.mark.parametrize(
    "runs",
    [[PASS], [SEGFAULT], [NO_MEMORY], [KILLED, PASS], [TERMINATED, PASS], [KILLED, KILLED]],
    ids=["pass", "crash", "asks-for-too-much", "killed-once", "terminated-once", "kills-itself"],
)
def test_only_a_killed_run_is_made_again_and_the_last_run_counts(runs):
    left = list(runs)
    assert run_with_machine_check(lambda: left.pop(0), Limits()) is runs[-1]
    assert not left


@pytest.mark.parametrize(
    ("result", "probe", "answer"),
    [
        (KILLED, "kills_for_memory", count().__next__),
        (NO_MEMORY, "address_limit_bytes", lambda: 500 << 20),
        (NO_MEMORY, "available_memory_bytes", lambda: 100 << 20),
    ],
    ids=["killed-by-the-kernel", "ulimit", "small-machine"],
)
def test_a_lack_of_memory_is_an_error_with_advice(result, probe, answer, monkeypatch):
    monkeypatch.setattr(machine_faults, probe, answer)
    checked = run_with_machine_check(lambda: result, Limits())
    assert (checked.verdict, checked.failure.kind) == (Verdict.ERROR, MACHINE_FAULT)
    assert checked.failure.advice
    assert run_with_machine_check(lambda: SEGFAULT, Limits()) is SEGFAULT
