"""Checks get a share of the work, and only as many failures are watched as it takes to find their lines."""

import pytest

from raftkit.model import (
    INVARIANT_VIOLATION,
    SECOND,
    Clock,
    Code,
    Failure,
    Limits,
    OracleSet,
    Result,
    RunMode,
    Verdict,
)
from raftkit.runner.explaining.failure_signature import FailureSignature
from raftkit.runner.repeating.tested_source import Implementation
from raftkit.sessions.batch.plan.extra_runs import FirstRun
from raftkit.sessions.batch.plan.planner import Planner, has_extra_runs
from raftkit.sessions.batch.plan.second_runs import FailureToExplain, choose_checked, choose_explained
from raftkit.sessions.batch.plan.seeds import Seeds
from raftkit.sessions.batch.plan.spec import BatchSpec, PlannedTest
from raftkit.sessions.batch.record.checked_run import CheckedRun
from raftkit.sessions.batch.record.journal import Entry
from raftkit.sessions.batch.tally.failure_groups import BatchDefects, Group
from raftkit.sessions.batch.tally.progress import RunProgress
from raftkit.sessions.gotest.worker import estimate_events

CHEAP, COSTLY = 60, 50_000


def rounds(failures: str, with_line: str = "", **options) -> list[list[str]]:
    """The letter of a failure is its symptom, and the number is how many seconds it takes."""
    described = [
        FailureToExplain(run=each, symptom=each[0], seconds=int(each[1:])) for each in failures.split()
    ]
    return [runs for runs, _ in choose_explained(described, with_line.split().__contains__, **options)]


def test_the_first_of_each_symptom_is_enough_if_it_has_a_line():
    assert rounds("a1 b1 a2 a3 b2", with_line="a1 b1") == [["a1", "b1"]]


def test_without_a_line_the_next_one_is_tried():
    assert rounds("a1 b1 a2 a3 b2", with_line="a2 b1") == [["a1", "b1"], ["a2"]]


def test_a_bug_without_a_line_gets_three_tries():
    assert rounds("a1 a2 a3 a4 a5") == [["a1"], ["a2"], ["a3"]]


def test_no_failures_are_no_work():
    assert rounds("") == []


def test_the_quickest_long_failure_of_a_group_without_a_quick_one_gets_more_time():
    assert rounds("a11 a1 b25 c22 c20 d31") == [["a1"], ["c20"]]
    assert rounds("a11 a1 b25 c22 c20 d31", most_long=None) == [["a1"], ["c20", "b25"]]


def batch(seeds, *, tests=1, is_gotest=True, **mode):
    planned = tuple(
        PlannedTest(name=f"T{n}", id=f"T{n}", command="", suite="", part="2A", title="", servers=3, cost=1)
        for n in range(tests)
    )
    return BatchSpec(
        versions=(Implementation(named="lab", spec="/lab"),),
        tests=planned,
        seeds=Seeds(count=seeds),
        limits=Limits(),
        mode=RunMode(**mode),
        is_gotest=is_gotest,
    )


def checks(seeds, events):
    """The further runs of the first test of `stress`. test_gotest_plan.py has those of `gotest`."""
    planner = Planner(batch(seeds, is_gotest=False), jobs=1)
    first = FirstRun(has_passed=True, events=events)
    runs = [run for chunk in planner.chunks(lambda test: 0.0) for run in chunk if run.test == 0]
    return [check for run in runs for check in run.follow_ups.after(first, [])]


@pytest.mark.parametrize(
    ("seeds", "mode", "in_gotest", "in_stress"),
    [
        (9, {}, False, False),
        (10, {}, True, True),
        (None, {}, True, True),
        (10, {"oracles": OracleSet.LAB}, False, False),
        (1, {"checks_rules": True}, False, True),
        (10, {"checks_rules": True}, True, True),
        (10, {"clock": Clock.REAL}, False, False),
    ],
)
def test_ten_seeds_get_extra_runs(seeds, mode, in_gotest, in_stress):
    assert has_extra_runs(batch(seeds, **mode)) is in_gotest
    assert has_extra_runs(batch(seeds, is_gotest=False, **mode)) is in_stress


def test_the_checks_grow_with_the_work():
    short, long = (len(checks(seeds, COSTLY)) for seeds in (600, 6000))
    assert 100 < long == 10 * short < 400


def passed(test, seed=1, **numbers):
    return Result(id=test, part="2A", title="", verdict=Verdict.PASSED, seed=seed, **numbers)


def test_a_long_run_is_not_cheap_because_its_tester_prints_no_numbers():
    silent, counted = passed("T", lab_ns=40 * SECOND), passed("T", lab_ns=40 * SECOND, rpcs=1000)
    assert estimate_events(silent) > estimate_events(counted)


def test_the_whole_test_checks_what_is_needed_and_a_share_that_the_seed_deals_out():
    def chosen(seed):
        results = [passed(f"T{n}", seed, events=1000) for n in range(100)]
        return [each.id for each in choose_checked(results, ["T50", "Absent"])]

    assert chosen(1) == chosen(1) != chosen(2)
    assert chosen(1)[0] == "T50"
    assert 1 < len(chosen(1)) <= 10


def test_of_a_few_tests_the_cheapest_is_checked():
    results = [passed("Long", events=2000), passed("Short", events=1000)]
    assert choose_checked(results, []) == results[1:]


@pytest.mark.parametrize(("check_seconds", "expected"), [(0, 990), (100, 990 * 1.2)])
def test_the_time_left_does_not_take_the_early_checks_for_the_rule(
    tmp_path, monkeypatch, check_seconds, expected
):
    progress = RunProgress(tmp_path, batch(1000, is_gotest=False), 1)
    monkeypatch.setattr(RunProgress, "seconds", 10 + check_seconds)
    for seed in range(10):
        made = (CheckedRun(wall_seconds=check_seconds),) if seed == 4 else ()
        progress.add(Entry(test="T0", seed=seed, verdict=Verdict.PASSED, wall_seconds=1, checks=made))
    monkeypatch.setattr(RunProgress, "seconds", 500)  # another check is under way
    assert progress.seconds_left == pytest.approx(expected)


def test_the_name_of_a_step_cannot_lead_out_of_the_folder(tmp_path):
    progress = RunProgress(tmp_path, batch(10), 1)
    step = FailureSignature.of(Failure(kind=INVARIANT_VIOLATION, summary="", variant="/../../x"))
    progress.add(Entry(test="T0", seed=0, verdict=Verdict.PASSED, checks=(CheckedRun(violations=(step,)),)))
    (run,) = progress.findings.first_runs
    assert (tmp_path / run.entry.folder).parent == tmp_path


def test_each_symptom_of_one_defect_has_its_own_count(tmp_path):
    def group(kind, count):
        failure = Failure(
            kind=kind, summary=kind, code=Code(file="raft.go", line=7, function="lead", lines=())
        )
        result = Result(id="T0", part="2A", title="", verdict=Verdict.FAILED, seed=count, failure=failure)
        entry = Entry(
            test="T0", seed=count, verdict=Verdict.FAILED, broke=FailureSignature.of(failure), result=result
        )
        return Group({"T0": count}, [entry])

    found = BatchDefects(tmp_path, batch(100), [group("NoLeader", 21), group("AgreementFailed", 17)], True)
    (defect,) = found.defects
    assert {group.broke.kind: group.count for group in found.symptoms(defect)} == {
        "NoLeader": 21,
        "AgreementFailed": 17,
    }
