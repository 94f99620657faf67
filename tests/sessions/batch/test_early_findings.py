"""Of the runs with one mistake, one in which it comes early is explained."""

from contextlib import closing
from itertools import permutations
from types import SimpleNamespace

import pytest
from waiting import wait_for

from raftkit.model import INVARIANT_VIOLATION, SECOND, Failure, Limits, Result, RunMode, Verdict
from raftkit.runner.explaining.failure_signature import FailureSignature
from raftkit.sessions.batch import finding_search
from raftkit.sessions.batch.plan.seeds import Seeds
from raftkit.sessions.batch.plan.spec import BatchSpec, PlannedTest
from raftkit.sessions.batch.record.checked_run import CheckedRun
from raftkit.sessions.batch.record.journal import Entry
from raftkit.sessions.batch.tally.findings import Findings
from raftkit.sessions.batch.workers.task import TaskOutcome

TEST = PlannedTest(name="T", id="T", command="T", suite="", part="", title="", servers=3, cost=1.0)


def findings_of(folder, seconds_by_seed, **mode):
    seeds = Seeds(first=1, count=10)
    findings = Findings(
        folder,
        BatchSpec(
            versions=(SimpleNamespace(spec=""),),
            tests=(TEST,),
            seeds=seeds,
            limits=Limits(),
            mode=RunMode(**mode),
        ),
    )
    add_runs(findings, seconds_by_seed)
    return findings


def add_runs(findings, seconds_by_seed):
    for seed, seconds in seconds_by_seed:
        step = FailureSignature(kind=INVARIANT_VIOLATION, shape="a", moment_ns=seconds * SECOND)
        findings.add(
            Entry(test="T", seed=seed, verdict=Verdict.PASSED, checks=(CheckedRun(violations=(step,)),))
        )


def test_the_choice_does_not_depend_on_the_order_in_which_runs_end(tmp_path):
    for runs in permutations([(1, 60), (2, 20), (3, 4), (4, 1)]):
        assert [run.entry.seed for run in findings_of(tmp_path, runs).first_runs] == [3]


@pytest.mark.parametrize(("later_runs", "seed"), [([], 1), ([(2, 1)], 2)])
def test_a_late_mistake_is_stored_at_once_and_explained_unless_an_earlier_one_comes(
    tmp_path, monkeypatch, later_runs, seed
):
    stored, explained = [], []
    monkeypatch.setattr(finding_search, "PATIENCE_SECONDS", 600)
    monkeypatch.setattr(finding_search, "complete_folder", lambda folder, *_: stored.append(folder))

    def make(task):
        failure = Failure(kind=INVARIANT_VIOLATION, summary="", is_watch_deferred=True)
        result = Result(id="T", part="", title="", seed=task.seed, verdict=Verdict.FAILED, failure=failure)
        return TaskOutcome(task=task, result=result)

    def explain(worker, task, result, seconds):
        explained.append(task.seed)
        return result

    findings, worker = findings_of(tmp_path, [(1, 60)]), SimpleNamespace(make=make, close=list)
    with closing(finding_search.FindingSearch(findings, 1, lambda _: worker, explain, print)) as search:
        search.show(None)
        wait_for(lambda: stored)
        add_runs(findings, later_runs)
        search.wait()
    assert explained == [seed]
