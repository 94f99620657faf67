"""A run that slowness excuses is made again without it. A debugger or a recording must get the right one."""

from dataclasses import replace

import pytest

from raftkit.model import Limits, Verdict
from raftkit.runner import RunRequest
from raftkit.runner.deciding_run import run_and_explain
from raftkit.runner.request import ForCheck, ForDelve, PauseChoice
from raftkit.runner.run_test import run_test
from raftkit.runner.side_runs.collector import RecordCollector, record

RAFT = """
import threading
class Raft:
    def __init__(self, peers, me, persister, apply_ch): self.mu = threading.Lock()
    def start(self, command):
        with self.mu: pass
        with self.mu: return -1, 1, False
    def get_state(self): return 1, False
    def kill(self): pass
"""
STEPS = "[{start: {server: 0, command: 1, times: 9}}, {check: now < 400ms}]"


@pytest.fixture
def tries(monkeypatch):
    """The requests of all runs that have begun."""
    made = []

    def noted(request, *more):
        made.append(request)
        return run_test(request, *more)

    monkeypatch.setattr("raftkit.runner.deciding_run.run_test", noted)
    return made


@pytest.fixture
def excused(tmp_path, tries):
    """A request whose first try is too late, because of a slow place."""
    suite, raft = tmp_path / "slow.yaml", tmp_path / "raft.py"
    suite.write_text(f"part: mini\ntests:\n  TestSlow: {{servers: 1, slow_places: true, steps: {STEPS}}}\n")
    raft.write_text(RAFT)
    for seed in range(30, 100):
        request = RunRequest(
            suite=str(suite), test="TestSlow", implementation=str(raft), seed=seed, limits=Limits()
        )
        run_and_explain(request)
        if tries[-1].conditions.pauses is PauseChoice.NONE:
            tries.clear()
            return request
    pytest.fail("slowness has excused no seed")


def test_the_build_for_a_debugger_makes_only_the_run_that_counts(excused, tries):
    assert run_and_explain(replace(excused, purpose=ForDelve("probed"))).verdict is Verdict.PASSED
    assert [run.conditions.pauses for run in tries if run.purpose == ForDelve("probed")] == [PauseChoice.NONE]


def test_a_recording_that_is_cut_short_keeps_its_slow_places(excused, tries):
    short = excused.under(most_events=12)
    record(short, RecordCollector(ForCheck()))
    assert [run.conditions.pauses for run in tries] == [PauseChoice.AS_DRAWN]
    run_and_explain(short)
    assert tries[-1].conditions.pauses is PauseChoice.NONE
