"""Of the runs with one mistake, one in which it comes early is explained."""

from contextlib import closing
from itertools import permutations

import pytest

from raftkit.model import SECOND, WRONG_STEP, Limits, RunMode, Verdict
from raftkit.runner.failure_signature import VERSION, FailureSignature
from raftkit.runs.batch.checked_run import CheckedRun
from raftkit.runs.batch.finding_search import PATIENCE_SECONDS, FindingSearch
from raftkit.runs.batch.findings import Findings
from raftkit.runs.batch.journal import Entry
from raftkit.runs.batch.seeds import Seeds
from raftkit.runs.batch.spec import BatchSpec, PlannedTest

TEST = PlannedTest(name="T", id="T", command="T", suite="", part="", title="", servers=3, cost=1.0)


def findings_of(folder, seconds_by_seed, **mode):
    seeds = Seeds(first=1, count=10)
    findings = Findings(
        folder, BatchSpec(versions=(), tests=(TEST,), seeds=seeds, limits=Limits(), mode=RunMode(**mode))
    )
    for seed, seconds in seconds_by_seed:
        step = FailureSignature(kind=WRONG_STEP, shape="a", moment_ns=seconds * SECOND, version=VERSION)
        findings.add(
            Entry(test="T", seed=seed, verdict=Verdict.PASSED, checks=(CheckedRun(wrong_steps=(step,)),))
        )
    return findings


@pytest.mark.parametrize(("mode", "seed"), [({}, 3), ({"schedule": 6}, 1)])
def test_the_choice_does_not_depend_on_the_order_in_which_runs_end(tmp_path, mode, seed):
    for runs in permutations([(1, 60), (2, 20), (3, 4), (4, 1)]):
        assert [run.entry.seed for run in findings_of(tmp_path, runs, **mode).first_runs] == [seed]


@pytest.mark.parametrize(("seconds", "begins_at_once"), [(1, True), (60, False)])
def test_only_a_late_mistake_waits_and_not_beyond_the_batch(tmp_path, monkeypatch, seconds, begins_at_once):
    explained = []
    monkeypatch.setattr(FindingSearch, "_search", lambda self, run, _: explained.append(run.entry.seed))
    with closing(FindingSearch(findings_of(tmp_path, [(1, seconds)]), 1, None, None, print)) as search:
        search._begin_new(PATIENCE_SECONDS)
        assert bool(search._searches) is begins_at_once
        search.wait()
    assert explained == [1]
