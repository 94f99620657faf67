"""The total limit of a batch does not depend on the order in which runs end, nor on where a session has ended."""

from dataclasses import replace
from itertools import permutations

import msgspec
import pytest
from stress_fakes import asked

from raftkit.model import SECOND, TOTAL_LIMIT, Limits, Result, Verdict
from raftkit.runner.explaining.failure_signature import FailureSignature
from raftkit.sessions.batch.record.journal import Entry
from raftkit.sessions.batch.record.total_limit import in_test_order
from raftkit.sessions.batch.workers.task import BatchTask, TaskOutcome

SPEC = msgspec.structs.replace(asked(tests=3), limits=Limits(total_ns=15 * SECOND))


def outcome(place, seed=1):
    test = SPEC.tests[place]
    result = Result(
        id=test.id, part=test.part, title="", seed=seed, verdict=Verdict.PASSED, lab_ns=10 * SECOND
    )
    return TaskOutcome(task=BatchTask(implementation="", test=test, seed=seed), result=result)


def earlier(place, **fields):
    return Entry(
        **{"test": SPEC.tests[place].name, "seed": 1, "verdict": Verdict.PASSED, "lab_ns": 10 * SECOND}
        | fields
    )


def verdicts(outcomes, *entries):
    return [each.result.verdict for each in in_test_order(outcomes, SPEC, entries)]


@pytest.mark.parametrize("order", list(permutations(range(3))))
def test_the_same_test_crosses_the_limit_in_any_order(order):
    assert verdicts(map(outcome, order)) == ["passed", "timed_out", "not_run"]


def test_seeds_share_no_time():
    assert verdicts([outcome(0, seed=1), outcome(0, seed=2)]) == ["passed", "passed"]


def test_runs_behind_a_cancelled_one_count():
    assert verdicts(map(outcome, [1, 2])) == ["passed", "timed_out"]


def test_a_resume_that_fills_a_gap_crosses_the_limit_there():
    assert verdicts([outcome(0)], earlier(1)) == ["timed_out"]


def test_a_resume_does_not_count_the_time_of_slow_places():
    assert verdicts([outcome(1)], earlier(0, slow_ns=6 * SECOND)) == ["passed"]


def test_a_resume_does_not_cross_the_limit_a_second_time():
    crossed = earlier(
        1, verdict=Verdict.TIMED_OUT, lab_ns=5 * SECOND, broke=FailureSignature(kind=TOTAL_LIMIT)
    )
    assert verdicts([outcome(2)], earlier(0), crossed) == ["not_run"]


def test_an_error_of_the_pool_comes_after_the_runs_that_have_ended():
    def breaking():
        yield outcome(1)
        raise OSError("no more processes")

    settled = in_test_order(breaking(), SPEC, [])
    assert next(settled).result.verdict is Verdict.PASSED
    with pytest.raises(OSError, match="no more processes"):
        next(settled)


@pytest.mark.parametrize(("seconds", "verdict"), [(5, "passed"), (6, "timed_out")])
def test_a_harsh_run_counts_with_its_time_without_pauses(seconds, verdict):
    harsh = replace(outcome(0).result, slow_ns=10 * SECOND, unpaused_ns=seconds * SECOND)
    assert verdicts([outcome(1)], earlier(0, result=harsh)) == [verdict]
