"""A batch makes the runs with pinned seeds first, and each once."""

from itertools import islice

import msgspec
import pytest
from stress_fakes import asked

from raftkit.model import Verdict
from raftkit.sessions.batch.plan.planner import Planner
from raftkit.sessions.batch.plan.seeds import Seeds
from raftkit.sessions.batch.record.journal import Entry
from raftkit.sessions.batch.tally.counts import RunCount


def planner_for(seeds, **options):
    """The second of two tests pins the seeds 900 and 11."""
    spec = asked(tests=2, seeds=seeds, **options)
    pinning = msgspec.structs.replace(spec.tests[1], pinned_seeds=(900, 11))
    return Planner(msgspec.structs.replace(spec, tests=(spec.tests[0], pinning)), jobs=1)


def missing(planner, most=20):
    return [(run.test, run.seed) for run in islice(planner.missing(), most)]


@pytest.mark.parametrize(
    ("in_turn", "runs"),
    [
        (False, [(1, 11), (1, 900), (0, 10), (1, 10), (0, 11)]),
        (True, [(0, 10), (0, 11), (1, 11), (1, 900), (1, 10)]),
    ],
)
def test_each_run_is_planned_and_counted_once(in_turn, runs):
    planner = planner_for(Seeds(first=10, count=2), in_turn=in_turn)
    assert missing(planner) == runs
    assert planner.size == len(runs)
    for test, seed in runs:
        assert not planner.is_complete
        assert not planner.is_done_up_to(f"Test{test}", seed)
        assert planner.note(0, f"Test{test}", seed)
        assert not planner.note(0, f"Test{test}", seed)
        assert planner.is_done_up_to(f"Test{test}", seed)
    assert planner.is_complete
    assert not planner.note(0, "Test0", 900)


def test_a_batch_without_end_does_not_wait_until_it_reaches_them():
    assert missing(planner_for(Seeds(first=0)), 3) == [(1, 11), (1, 900), (0, 0)]


def test_the_failure_rate_leaves_them_out():
    count = RunCount()
    for verdict in (Verdict.FAILED, Verdict.PASSED):
        count.add(Entry(test="Test0", seed=1, verdict=verdict), is_pinned=True)
    count.add(Entry(test="Test0", seed=2, verdict=Verdict.PASSED))
    for each in (count, RunCount.sum([count])):
        assert (each.failed, each.rate.failed, each.rate.of) == (1, 0, 1)
