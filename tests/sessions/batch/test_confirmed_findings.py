"""A finding fails a batch if it has evidence and repeats, and no other finding can hide it."""

import json
from contextlib import closing
from dataclasses import replace
from itertools import permutations
from types import SimpleNamespace
from xml.etree import ElementTree

import msgspec
import pytest
from stress_fakes import asked, entry

from raftkit.model import INVARIANT_VIOLATION, SECOND, BehaviourWarning, Failure, Result, Verdict
from raftkit.model.evidence import Evidence
from raftkit.report.files.github import finding_annotations
from raftkit.runner.explaining.failure_signature import FailureSignature
from raftkit.sessions.batch import finding_search
from raftkit.sessions.batch.plan.gotest_follow_ups import finding_keys
from raftkit.sessions.batch.record.checked_run import CheckedRun
from raftkit.sessions.batch.tally.failure_groups import GROUPS_IN_SUMMARY
from raftkit.sessions.batch.tally.progress import RunProgress
from raftkit.sessions.batch.views.reporters import JunitFile
from raftkit.sessions.batch.views.summary import summary_lines
from raftkit.sessions.batch.workers.task import TaskOutcome
from raftkit.sessions.saved.history import SavedRun
from raftkit.sessions.saved.text import run_text, runs_table

FIRST_SEED = 100


def step(kind="vote_cleared", *, witness="", second=1):
    evidence = Evidence(rule_broken_ns=second * SECOND)
    return Failure(kind=INVARIANT_VIOLATION, summary=kind, variant=kind, witness=witness, evidence=evidence)


SUSPECTED, PROVED = step(), step(witness="a clone has voted again", second=50)


def checked(*steps):
    return CheckedRun(violations=tuple(map(FailureSignature.of, steps)), rules=1)


def batch(folder, *runs, **mode):
    """Return the progress of a batch with a passing run for each tuple of wrong steps."""
    spec = asked(tests=1)
    progress = RunProgress(folder, msgspec.structs.replace(spec, mode=replace(spec.mode, **mode)), jobs=1)
    for number, steps in enumerate(runs):
        progress.add(entry(FIRST_SEED + number, checks=(checked(*steps),)))
    return progress


def repeat(progress, monkeypatch, failures, verdict=None):
    """Let each finding's run end with the failure that ``failures`` has for its seed."""
    monkeypatch.setattr(finding_search, "complete_folder", lambda *_: None)

    def make(task):
        failure = failures.get(task.seed)
        ended = verdict or (Verdict.FAILED if failure else Verdict.PASSED)
        result = Result(id="T", part="", title="", seed=task.seed, verdict=ended, failure=failure)
        return TaskOutcome(task=task, result=result)

    worker = SimpleNamespace(make=make, close=list)
    search = finding_search.FindingSearch(progress.findings, 1, lambda _: worker, None, progress.warn)
    with closing(search):
        search.wait()


def last_counts(progress):
    *_, (line, _) = summary_lines(progress)
    return line.split("  ")[1]


@pytest.mark.parametrize(
    ("found", "again", "code", "confirmed"),
    [
        pytest.param(PROVED, PROVED, 1, True, id="evidence-twice"),
        pytest.param(SUSPECTED, SUSPECTED, 0, False, id="no-evidence"),
        pytest.param(PROVED, None, 0, False, id="the-repeat-passes"),
        pytest.param(PROVED, SUSPECTED, 0, False, id="the-repeat-has-no-evidence"),
    ],
)
def test_every_output_has_the_same_decision(tmp_path, monkeypatch, found, again, code, confirmed):
    progress = batch(tmp_path, (found,))
    repeat(progress, monkeypatch, {FIRST_SEED: again})
    assert (progress.ending.exit_code, progress.ending.counts.failed) == (code, 0)

    words = "1 safety violation" if confirmed else "1 unconfirmed finding"
    assert words in last_counts(progress)
    (annotation,) = finding_annotations(progress.check_summary(), progress.ending)
    assert annotation.level == ("error" if confirmed else "warning")
    (suite,) = ElementTree.fromstring(JunitFile(progress).content())
    assert suite.get("failures") == str(code)

    progress.write_run()
    report = json.loads((tmp_path / "run.json").read_text())
    assert [each["confirmed"] for each in report["findings"]] == [confirmed]
    assert words in "\n".join(run_text(SavedRun(tmp_path)))


def test_an_unconfirmed_finding_fails_on_request(tmp_path):
    progress = batch(tmp_path, (SUSPECTED,), fail_on_remarks=True)
    (finding,) = progress.list_findings()
    assert (progress.ending.exit_code, finding.is_confirmed, finding.fails_command) == (1, False, True)


def test_evidence_that_could_not_be_repeated_is_no_pass(tmp_path, monkeypatch):
    progress = batch(tmp_path, (PROVED,))
    assert progress.ending.exit_code == 3
    fault = Failure(kind="MachineFault", summary="the disk is full")
    repeat(progress, monkeypatch, {FIRST_SEED: fault}, Verdict.ERROR)
    assert progress.ending.exit_code == 3


def test_a_later_run_with_evidence_goes_before_an_earlier_one_without(tmp_path):
    for runs in permutations([(SUSPECTED,), (PROVED,)]):
        (shown,) = batch(tmp_path, *runs).findings.first_runs
        assert shown.broke.has_evidence


def test_more_kinds_than_a_summary_has_do_not_hide_a_violation(tmp_path, monkeypatch):
    others = [step("x" * number) for number in range(1, GROUPS_IN_SUMMARY + 2)]
    progress = batch(tmp_path, others, (PROVED,))
    repeat(progress, monkeypatch, {FIRST_SEED: SUSPECTED, FIRST_SEED + 1: PROVED})
    assert (progress.ending.exit_code, progress.list_findings()[0].is_confirmed) == (1, True)


def test_a_violation_stays_if_a_cheaper_run_is_not_repeated_any_more(tmp_path, monkeypatch):
    progress = batch(tmp_path, (PROVED,))
    repeat(progress, monkeypatch, {FIRST_SEED: PROVED})
    progress.add(entry(FIRST_SEED + 1, checks=(checked(step(witness="the same")),)))
    progress.findings.fall_back_on([])
    (finding,) = progress.list_findings()
    assert (progress.ending.exit_code, finding.record.result.seed) == (1, FIRST_SEED)


def test_a_hunt_makes_fewer_checks_only_after_a_step_with_evidence():
    assert (len(finding_keys(checked(PROVED))), len(finding_keys(checked(SUSPECTED)))) == (1, 0)


@pytest.mark.parametrize(
    ("kind", "is_gotest", "code"),
    [("VetFinding", True, 1), ("GoTestRefuses", True, 1), ("PollingLoop", True, 0), ("VetFinding", False, 0)],
)
def test_gotest_fails_a_lab_that_go_test_would_refuse(tmp_path, kind, is_gotest, code):
    warning = BehaviourWarning(kind=kind, summary="the reason", expected="", observed="", advice="", at_ns=0)
    progress = RunProgress(tmp_path, msgspec.structs.replace(asked(tests=1), is_gotest=is_gotest), jobs=1)
    progress.add(entry(FIRST_SEED, behaviour_warnings=(warning,)))
    assert (progress.ending.exit_code, progress.ending.counts.passed) == (code, 1)
    assert ("go test would refuse the lab" in last_counts(progress)) is bool(code)
    assert sum("the reason" in text for text, _ in summary_lines(progress)) == 1

    annotations = finding_annotations(progress.check_summary(), progress.ending)
    assert [each.level for each in annotations] == ["error"] * code
    (suite,) = ElementTree.fromstring(JunitFile(progress).content())
    assert suite.get("failures") == str(code)
    progress.write_run()
    _, row = runs_table([SavedRun(tmp_path)])
    assert row.endswith("the reason") is bool(code)
