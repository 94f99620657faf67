"""The planner of a hunt, with made-up runs whose work is known."""

from collections import Counter
from random import Random

import pytest

from raftkit.model import SECOND, Failure, Limits, RunMode, Verdict
from raftkit.model.harshness import Harshness
from raftkit.runner.explaining.failure_signature import FailureSignature
from raftkit.runner.repeating.tested_source import Implementation
from raftkit.sessions.batch.plan.extra_run_budget import RUN_KINDS
from raftkit.sessions.batch.plan.extra_runs import (
    CrashRun,
    FirstRun,
    HarshRun,
    RefusedVotesRun,
    TappedCheck,
)
from raftkit.sessions.batch.plan.gotest_follow_ups import round_of
from raftkit.sessions.batch.plan.planner import Planner
from raftkit.sessions.batch.plan.seeds import Seeds
from raftkit.sessions.batch.plan.spec import BatchSpec, PlannedTest
from raftkit.sessions.batch.record.checked_run import CheckedRun
from raftkit.sessions.batch.record.journal import Entry

CHEAP, COSTLY = 1_500, 50_000
HANG = FailureSignature.of(Failure(kind="TestLimitExceeded", summary=""))
FINDING = FailureSignature.of(Failure(kind="CheckFailed", summary=""))
OF_OWN_TEST = (HarshRun, TappedCheck)


class Hunt:
    """A test's name says whether it restarts servers, and whether it takes snapshots."""

    def __init__(
        self,
        seeds,
        work=COSTLY,
        tests=("Test",),
        check_factor=10,
        in_turn=False,
        hangs=False,
        finds=lambda run: None,
        **mode,
    ):
        planned = tuple(
            PlannedTest(name=name, id=name, command="", suite="", part="2A", title="", servers=3, cost=1)
            for name in tests
        )
        self.spec = BatchSpec(
            versions=(Implementation(named="lab", spec="/lab"),),
            tests=planned,
            seeds=Seeds(count=seeds),
            limits=Limits(),
            mode=RunMode(**mode),
            in_turn=in_turn,
            is_gotest=True,
        )
        self.work, self.check_factor, self.hangs = work, check_factor, hangs
        self.finds = finds
        self.entries, self.further = [], {}

    def run(self, earlier=(), order=None):
        """Make the missing runs, and record those of each round in the drawn ``order``."""
        planner = Planner(self.spec, jobs=1)

        def record(entry):
            planner.note(0, entry.test, entry.seed)
            planner.note_work(entry)
            self.entries.append(entry)

        for entry in earlier:
            record(entry)
        for chunks in planner.rounds(lambda test: 0.0):
            entries = [self._make(run) for chunk in chunks for run in chunk]
            if order:
                order.shuffle(entries)
            for entry in entries:
                record(entry)
        return self

    def _make(self, run):
        test = self.spec.tests[run.test].name
        first = FirstRun(
            has_passed="Fails" not in test,
            events=self.work // 10,
            work=self.work + run.seed % 7,
            lab_ns=SECOND,
            has_restarts="Crash" in test,
            has_snapshots="Snap" in test,
        )
        made, further = [], self.further.setdefault((test, run.seed), [])
        for extra_run in run.follow_ups.after(first, made):
            further.append(extra_run)
            factor = self.check_factor if isinstance(extra_run, TappedCheck) else 1
            turn = getattr(extra_run, "turn", "")
            broke = HANG if self.hangs else self.finds(extra_run)
            made.append(CheckedRun(turn=turn, work=factor * first.work, broke=broke))
        return Entry(test=test, seed=run.seed, verdict=Verdict.PASSED, checks=tuple(made), first_run=first)

    def runs(self, kind=object):
        return [run for runs in self.further.values() for run in runs if isinstance(run, kind)]

    def work_by_turn(self, seeds):
        work = Counter()
        for entry in self.entries:
            if entry.seed in seeds:
                work["plain"] += entry.first_run.work
                for check in entry.checks:
                    work[check.turn] += check.work
        return work


def found_with_slow_places(run):
    """Half of the runs with slow places show one finding."""
    has_injected_pauses = isinstance(run, OF_OWN_TEST) and run.condition is Harshness.INJECTED_PAUSES
    return FINDING if has_injected_pauses and Random(run.seed).random() < 0.5 else None


def test_rounds_cover_all_places_and_grow():
    rounds = sorted({round_of(place) for place in range(1000)}, key=lambda places: places.start)
    assert [place for places in rounds for place in places][:1000] == list(range(1000))
    assert len(rounds) < 10


@pytest.mark.parametrize("check_factor", [3, 10, 30])
def test_each_kind_gets_its_share_whatever_a_check_costs(check_factor):
    work = Hunt(2430, tests=["TestCrash"], check_factor=check_factor).run().work_by_turn(range(270, 2430))
    for turn in RUN_KINDS:
        assert work[turn.name] / work["plain"] == pytest.approx(turn.later_share or turn.share, abs=0.05)


def test_a_hunt_begins_with_plain_and_harsh_runs_and_ten_seeds_have_every_kind():
    hunt = Hunt(10, tests=["TestCrash"]).run()
    assert {type(run) for seed in range(3) for run in hunt.further["TestCrash", seed]} == {HarshRun}
    assert {run.turn for run in hunt.runs((HarshRun, TappedCheck))} == {turn.name for turn in RUN_KINDS}


def test_the_plain_runs_of_a_costly_test_have_their_share_from_the_beginning():
    hunt = Hunt(40, tests=["TestCrash"], check_factor=8).run()
    for seeds in range(1, 41):
        work = hunt.work_by_turn(range(seeds))
        # The ninth and the tenth seed have the checks that every batch gets.
        assert work["plain"] / work.total() >= (1 / 3 if seeds < 9 else 1 / 4), seeds


@pytest.mark.parametrize(("work", "first_checked"), [(10_000, 4), (COSTLY, 8)])
def test_only_a_long_check_waits_for_more_plain_seeds(work, first_checked):
    entries = Hunt(10, work).run().entries
    checked = [entry.seed for entry in entries if any(check.turn == "check" for check in entry.checks)]
    assert checked == [first_checked]


def test_a_cheap_test_gets_dozens_of_runs_with_different_slow_places():
    runs = Hunt(10, CHEAP, check_factor=4).run().runs((HarshRun, TappedCheck))
    seeds = [run.seed for run in runs if run.condition is Harshness.INJECTED_PAUSES]
    assert len(seeds) == len(set(seeds)) >= 60


def test_checks_that_cost_far_more_than_expected_do_not_starve_the_plain_runs():
    work = Hunt(270, CHEAP, check_factor=300).run().work_by_turn(range(10, 270))
    assert work["check"] == work["slow check"] == 0


@pytest.mark.parametrize("in_turn", [False, True])
def test_neither_the_order_of_outcomes_nor_a_resume_changes_the_runs(in_turn):
    options = {"tests": ["TestA", "TestCrash"], "in_turn": in_turn, "finds": found_with_slow_places}
    whole = Hunt(100, CHEAP, **options).run()
    shuffled = Hunt(100, CHEAP, **options).run(order=Random(1))
    assert shuffled.further == whole.further
    for cut in (1, 7, 45, 130):
        resumed = Hunt(100, CHEAP, **options).run(earlier=shuffled.entries[:cut])
        assert len(resumed.further) == 200 - cut
        assert resumed.further.items() <= whole.further.items()


def test_the_runs_with_crashes_follow_one_test_of_each_sort():
    tests = ["TestA", "TestCrash1", "TestCrash2", "TestSnap", "TestCrashSnap1", "TestCrashSnap2"]
    hunt = Hunt(10, tests=tests).run()
    crash_runs = [
        (test, run) for (test, _), runs in hunt.further.items() for run in runs if type(run) is CrashRun
    ]
    assert [(test, run.takes_snapshots) for test, run in crash_runs] == [
        ("TestCrash1", False),
        ("TestCrashSnap1", True),
    ]


def test_only_the_first_hang_is_followed_to_the_time_limit():
    def follows(hunt):
        return [run.patience.follows_hang for run in hunt.runs(HarshRun)]

    assert all(follows(Hunt(10).run()))
    assert sum(follows(Hunt(10, hangs=True).run())) < 3


def test_no_run_follows_a_failure():
    assert Hunt(10, tests=["TestFails"]).run().runs() == []


def test_the_mode_can_leave_out_a_kind():
    assert {run.condition for run in Hunt(30, calm=True).run().runs(OF_OWN_TEST)} == {None}
    assert {type(run) for run in Hunt(30, checks_rules=True).run().runs(OF_OWN_TEST)} == {HarshRun}


def test_a_plain_check_only_repeats_the_seed_that_has_passed():
    further = Hunt(30, CHEAP, check_factor=1).run().further
    checked = [
        (seed, run.seed)
        for (_, seed), runs in further.items()
        for run in runs
        if isinstance(run, TappedCheck) and run.condition is None
    ]
    assert len(checked) == len(set(checked)) > 5
    assert all(seed == checked_seed for seed, checked_seed in checked)


def test_with_harsh_no_run_is_checked_twice():
    seeds = [
        run.seed
        for run in Hunt(10, CHEAP, check_factor=4, condition=Harshness.INJECTED_PAUSES)
        .run()
        .runs(TappedCheck)
    ]
    assert len(seeds) == len(set(seeds))


@pytest.mark.parametrize("in_turn", [False, True])
def test_refused_votes_follow_only_the_first_test_that_passes(in_turn):
    hunt = Hunt(100, tests=["TestFails", "TestA", "TestB"], in_turn=in_turn).run()
    followed = [
        test for (test, _), runs in hunt.further.items() for run in runs if type(run) is RefusedVotesRun
    ]
    assert followed == ["TestA"]


def test_refused_votes_come_with_ten_seeds():
    assert len(Hunt(10).run().runs(RefusedVotesRun)) == 1


@pytest.mark.parametrize("work", [CHEAP, COSTLY])
def test_runs_that_repeat_a_finding_get_a_small_share_and_the_others_keep_theirs(work):
    def extra_runs(**findings):
        return Hunt(270, work, **findings).run().runs(OF_OWN_TEST)

    def others(runs):
        return [run for run in runs if run.condition is not Harshness.INJECTED_PAUSES]

    before, now = extra_runs(), extra_runs(finds=found_with_slow_places)
    repeats_before = sum(found_with_slow_places(run) is not None for run in before)
    repeats_now = sum(found_with_slow_places(run) is not None for run in now)
    assert 2 < repeats_now < repeats_before / 3
    assert others(now) == others(before)
