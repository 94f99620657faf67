"""A batch says how much it has checked, whatever else it has found, and counts only what was really checked."""

import json
from itertools import permutations

import msgspec
import pytest

from raftkit.invariants.check import CHECKED_RULES
from raftkit.model import INVARIANT_VIOLATION, Failure, Limits, RunMode, Verdict
from raftkit.report.checks.check_summary import CheckExtent
from raftkit.runner.child.messages import FieldsChecked
from raftkit.runner.explaining.failure_signature import FailureSignature
from raftkit.runner.repeating.tested_source import Implementation
from raftkit.sessions.batch.plan.seeds import Seeds
from raftkit.sessions.batch.plan.spec import BatchSpec, PlannedTest
from raftkit.sessions.batch.record.checked_run import CheckedRun
from raftkit.sessions.batch.record.journal import Entry
from raftkit.sessions.batch.tally.progress import RunProgress
from raftkit.sessions.batch.views.summary import summary_lines

ALL = len(CHECKED_RULES)
WHOLE = CheckedRun(rules=ALL)
IN_PART = CheckedRun(rules=3, blind_spot="no log")
MESSAGES = CheckedRun(rules=0, has_messages=True, has_pauses=True)
NOTHING = CheckedRun(rules=0, has_oracles=False, blind_spot="no Make")
TESTER = msgspec.structs.replace(NOTHING, has_pauses=True)
STEP = FailureSignature.of(Failure(kind=INVARIANT_VIOLATION, summary="cleared", variant="vote"))


def batch_with(folder, *checks, seeds=10):
    test = PlannedTest(name="T", id="T", command="T", suite="", part="2A", title="", servers=3, cost=1)
    spec = BatchSpec(
        versions=(Implementation(named="reference", spec="reference", files={}),),
        tests=(test,),
        seeds=Seeds(listed=tuple(range(seeds))),
        limits=Limits(),
    )
    progress = RunProgress(folder, spec, 1)
    progress.add(Entry(test="T", seed=0, verdict=Verdict.PASSED, checks=checks))
    return progress


def screen_of(progress):
    return "\n".join(text for text, _ in summary_lines(progress, 80))


@pytest.mark.parametrize(
    ("checks", "runs", "line"),
    [
        ((WHOLE, WHOLE), 2, f"no findings; checked {ALL} of {ALL} state invariants in 2 of the runs\n"),
        (
            (WHOLE, IN_PART),
            2,
            f"no findings; checked 3 to {ALL} of {ALL} state invariants in 2 of the runs: no log\n",
        ),
        (
            (IN_PART, MESSAGES),
            2,
            f"no findings; checked 3 of {ALL} state invariants in 1 of the runs: no log\n",
        ),
        ((MESSAGES,), 1, "checked no state invariants, only the messages of 1 run"),
        ((NOTHING,), 0, "checked no state invariants: no Make\n"),
        ((NOTHING, TESTER), 0, "checked no state invariants: no Make\n"),
        ((), 0, "checked no state invariants: no passing run was selected for checking\n"),
    ],
)
def test_the_line_and_the_report_count_what_was_checked(tmp_path, checks, runs, line):
    progress = batch_with(tmp_path, *checks)
    assert f"\n{line}" in screen_of(progress)
    assert json.loads(progress.run_report())["checked"]["runs"] == runs


@pytest.mark.parametrize("checks", [(), (WHOLE,)])
def test_a_failure_needs_no_line_unless_rules_were_left_out(tmp_path, checks):
    progress = batch_with(tmp_path, *checks)
    broke = FailureSignature.of(Failure(kind="CheckFailed", summary="1 == 2"))
    progress.add(Entry(test="T", seed=1, verdict=Verdict.FAILED, broke=broke))
    assert "checked" not in screen_of(progress)
    assert json.loads(progress.run_report())["checked"]["runs"] == len(checks)


def test_a_screen_gets_one_row_and_a_pipe_all_reasons():
    extent = CheckExtent(
        runs=1,
        with_fields=1,
        rules=16,
        fewest_rules=3,
        most_rules=3,
        reason="no log",
        why_no_crashes="no Make",
    )
    start = "no findings; checked 3 of 16 state invariants in 1 of the runs"
    assert extent.screen_lines(is_clean=True, width=80) == [f"{start}; see `raftkit runs show`"]
    assert extent.screen_lines(is_clean=True, width=None) == [
        f"{start}: no log; crashes after saves were not fully tested: no Make"
    ]


def test_each_kind_of_fact_has_a_short_line():
    rules = {"rules": 16, "fewest_rules": 16, "most_rules": 16}
    faults = {"with_slow_places": 26, "only_tester": 5, "with_crashes": 2, "why_no_crashes": "no Make"}
    assert CheckExtent(runs=31, with_fields=8, only_messages=23, **rules, **faults).lines(is_clean=True) == [
        "no findings; checked 16 of 16 state invariants in 8 of the runs, and the messages of 23 more",
        "added pauses to 31 runs, and crashes after saves to 2 runs",
        "crashes after saves were not fully tested: no Make",
    ]


def test_a_batch_that_is_not_to_check_has_no_line(tmp_path):
    assert "checked" not in screen_of(batch_with(tmp_path, seeds=2))


@pytest.mark.parametrize(("has_finding", "has_failure"), [(True, False), (False, True), (True, True)])
def test_neither_a_finding_nor_a_failure_hides_the_line(tmp_path, has_finding, has_failure):
    progress = batch_with(tmp_path, msgspec.structs.replace(IN_PART, violations=(STEP,) * has_finding))
    if has_failure:
        broke = FailureSignature.of(Failure(kind="CheckFailed", summary="1 == 2"))
        progress.add(Entry(test="T", seed=1, verdict=Verdict.FAILED, broke=broke))
    assert f"\nchecked 3 of {ALL} state invariants in 1 of the runs: no log\n" in screen_of(progress)


def test_the_rate_of_a_violation_leaves_out_the_runs_without_fields(tmp_path):
    wrong = msgspec.structs.replace(WHOLE, violations=(STEP,))
    (finding,) = batch_with(tmp_path, wrong, WHOLE, MESSAGES, TESTER).list_findings()
    assert (finding.count, finding.among) == (1, 2)


def test_the_order_of_the_runs_does_not_matter(tmp_path):
    orders = permutations((WHOLE, IN_PART, MESSAGES, NOTHING))
    assert len({batch_with(tmp_path, *order).findings.extent for order in orders}) == 1


@pytest.mark.parametrize("is_asked_for", [True, False])
def test_a_check_that_cannot_start_is_an_error_if_the_user_has_asked_for_it(tmp_path, is_asked_for):
    spec = BatchSpec(
        versions=(Implementation(named="lab", spec="/lab"),),
        tests=(PlannedTest(name="T", id="T", command="", suite="", part="2A", title="", servers=3, cost=1),),
        seeds=Seeds(count=1),
        limits=Limits(),
        mode=RunMode(checks_rules=is_asked_for),
    )
    progress = RunProgress(tmp_path, spec, jobs=1)
    answer = FieldsChecked.not_started("no compiler")
    check = CheckedRun(rules=0, blind_spot=answer.blind_spot, could_not_start=answer.could_not_start)
    progress.add(Entry(test="T", seed=0, verdict=Verdict.PASSED, checks=(check,)))
    assert progress.ending.has_passed is not is_asked_for
    assert "internal error" in progress.findings.extent.reason
