"""The ledger keeps its invariants in whatever order the workers' messages come."""

from dataclasses import replace
from random import Random

import pytest

from raftkit.model import SECOND, Failure, Verdict
from raftkit.runner.judging.total_limit import TotalLimit
from raftkit.sessions.test_session.ledger import Ledger
from raftkit.sessions.test_session.plan import SessionPlan, SessionRun

LIMIT = 100 * SECOND


def plan_of(count):
    common = {"suite": "/my.yaml", "seed": 7, "part": "2A", "servers": 3, "line": 1, "clerks": 0, "cost": 1.0}
    runs = [
        SessionRun(test=f"T{n}", name=f"T{n}", title=f"t{n}", waits=False, **common) for n in range(count)
    ]
    return SessionPlan(seeds=[7], runs=runs, folders=[f"T{n}-7" for n in range(count)])


def passed(run, seconds=1):
    return replace(run.empty_result(Verdict.PASSED, ""), lab_ns=seconds * SECOND)


def failed(run, seconds=1, advice=""):
    failure = Failure(kind="Broken", summary="it broke", advice=advice)
    return replace(passed(run, seconds), verdict=Verdict.FAILED, failure=failure)


@pytest.mark.parametrize("seed", range(100))
def test_the_order_of_arrival_changes_nothing(seed):
    random = Random(seed)
    plan = plan_of(6)
    messages = {}
    for position, run in enumerate(plan.runs):
        seconds = random.randint(1, 40)
        if random.random() < 0.5:
            messages[position] = [(passed(run, seconds), False)]
        else:
            verdicts = [(failed(run, seconds), True)] * random.randint(1, 2)
            messages[position] = [*verdicts, (failed(run, seconds, "the cause"), False)]
    total_limit = TotalLimit(LIMIT)
    expected = [total_limit.judge(forms[-1][0]) for forms in messages.values()]

    ledger = Ledger(plan, LIMIT)
    judged, completed = [], []
    while messages:
        position = random.choice(list(messages))
        result, awaits_cause = messages[position].pop(0)
        if not messages[position]:
            del messages[position]
        changes = ledger.add(position, result, awaits_cause=awaits_cause)
        judged += changes.judged
        completed += changes.completed
        assert position in ledger.known
        assert set(completed) <= set(judged)

    assert judged == completed == list(range(6))
    assert list(ledger.complete.values()) == expected
    assert not any(
        result.failure.advice == "the cause" for result in ledger.judged.values() if result.failure
    )
    assert ledger.close() == ([], [])


def test_a_verdict_is_not_held_back_by_the_search_for_an_earlier_cause():
    plan = plan_of(2)
    ledger = Ledger(plan, LIMIT)

    assert ledger.add(0, failed(plan.runs[0]), awaits_cause=True) == ([0], [])
    assert ledger.add(1, passed(plan.runs[1])) == ([1], [])
    assert ledger.add(0, failed(plan.runs[0], advice="the cause")) == ([], [0, 1])


@pytest.mark.parametrize("end", [Ledger.close, lambda ledger: ledger.add_worker_death(0, "killed")])
def test_a_failure_stays_one_if_its_cause_never_comes(end):
    plan = plan_of(1)
    ledger = Ledger(plan, LIMIT)
    ledger.add(0, failed(plan.runs[0]), awaits_cause=True)

    assert end(ledger).completed == [0]
    assert ledger.complete[0].verdict is Verdict.FAILED
    assert ledger.complete[0].failure.is_watch_deferred


def test_a_dead_worker_is_an_error_in_its_place_and_holds_no_later_result_back():
    plan = plan_of(2)
    ledger = Ledger(plan, LIMIT)
    ledger.add(1, passed(plan.runs[1]))

    assert ledger.add_worker_death(0, "killed").completed == [0, 1]
    assert [result.verdict for result in ledger.complete.values()] == [Verdict.ERROR, Verdict.PASSED]


def test_nothing_replaces_a_last_result():
    plan = plan_of(1)
    ledger = Ledger(plan, LIMIT)
    ledger.add(0, passed(plan.runs[0], 60))

    assert ledger.add(0, passed(plan.runs[0], 60)) == ledger.add_worker_death(0, "killed") == ([], [])
    assert list(ledger.complete.values()) == [passed(plan.runs[0], 60)]
    assert not ledger.accounts_over_limit


def test_closing_completes_the_runs_behind_a_gap():
    plan = plan_of(3)
    ledger = Ledger(plan, LIMIT)
    ledger.add(2, passed(plan.runs[2]))
    ledger.add(1, failed(plan.runs[1]), awaits_cause=True)

    assert ledger.close() == ([1, 2], [1, 2])
