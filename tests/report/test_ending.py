"""One ending gives the verdict, the exit code, and the reports."""

from dataclasses import replace
from pathlib import Path
from xml.etree import ElementTree

import pytest

from raftkit.report.ending import CommandEnding, Counts, count_texts
from raftkit.report.files.junit import JunitCase, JunitOutcome, command_junit_xml, junit_xml
from raftkit.report.files.report_files import ReportFiles
from raftkit.support.files import AtomicFile
from raftkit.support.output_files import JSON_REPORT, OutputFile

PASSED = CommandEnding(counts=Counts(passed=1))
CASE = JunitCase(classname="2A", name="TestOne", seconds=1.5, outcome=None)


@pytest.mark.parametrize(
    ("counts", "facts", "word", "code"),
    [
        (Counts(passed=1, missing=9), {}, "PASS", 0),
        (Counts(passed=1, missing=9), {"lacks_tests": True}, "INCONCLUSIVE", 3),
        (Counts(passed=1, missing=9), {"was_signalled": True}, "INTERRUPTED", 2),
        (Counts(passed=1), {"was_signalled": True}, "PASS", 0),
        (Counts(passed=1), {"was_signalled": True, "is_endless": True}, "INTERRUPTED", 2),
        (Counts(passed=1), {"has_lost_output": True}, "INTERRUPTED", 2),
        (Counts(passed=1, inconclusive=1), {}, "INCONCLUSIVE", 3),
        (Counts(failed=1), {"troubles": ("the disk is full",)}, "FAIL", 1),
        (Counts(), {"troubles": ("the disk is full",)}, "INCONCLUSIVE", 3),
        (Counts(not_applicable=1), {}, "NOTHING RUN", 5),
        (Counts(missing=1), {"refusal": "it has no class"}, "NOTHING RUN", 4),
        (Counts(passed=1), {"refusal": "does it save?"}, "INCONCLUSIVE", 4),
        (Counts(passed=1), {"is_under_way": True}, "INCOMPLETE", 3),
        (Counts(passed=1), {"fails_on_finding": True}, "FAIL", 1),
        (Counts(passed=1, over_limit=1), {}, "FAIL", 1),
        (Counts(), {"was_signalled": True}, "INTERRUPTED", 2),
    ],
)
def test_the_facts_decide_the_word_the_exit_code_and_the_colour_of_junit(counts, facts, word, code):
    ending = CommandEnding(counts=counts, **facts)
    assert (ending.word, ending.exit_code) == (word, code)
    assert ending.has_passed is (word == "PASS")
    [suite] = ElementTree.fromstring(command_junit_xml("lab", [CASE], ending, 2))
    assert suite.get("errors") == ("1" if code else "0")


def test_junit_needs_no_further_case_beside_a_failure():
    case = replace(CASE, outcome=JunitOutcome("failure", "it broke"))
    [suite] = ElementTree.fromstring(
        command_junit_xml("lab", [case], CommandEnding(counts=Counts(failed=1)), 2)
    )
    assert [suite.get(name) for name in ("tests", "failures", "errors", "time")] == ["1", "1", "0", "2.000"]


def test_the_suite_of_a_grading_has_the_time_of_its_cases():
    assert ElementTree.fromstring(junit_xml("lab", [CASE, CASE]))[0].get("time") == "3.000"


@pytest.mark.parametrize(("is_asked_for", "word"), [(True, "INCONCLUSIVE"), (False, "PASS")])
def test_a_lost_report_corrects_those_that_were_written_before_it(tmp_path: Path, is_asked_for, word):
    def ending():
        return replace(PASSED, troubles=tuple(files.lost))

    files = ReportFiles(ending)
    files.add(AtomicFile(tmp_path / "first"), lambda: ending().word.encode())
    second = tmp_path / "no folder/second"
    files.add(OutputFile(second, JSON_REPORT) if is_asked_for else AtomicFile(second), bytes)
    files.write()
    assert (tmp_path / "first").read_text() == word


def test_only_the_passes_are_named_even_if_there_are_none():
    assert count_texts(Counts(missing=2).shown) == ["0 passed", "2 not run"]


def test_a_finding_whose_seed_has_no_case_is_the_output_of_the_suite():
    finding = replace(CASE, name="TestOne[10000001]", output="two leaders")
    [suite] = ElementTree.fromstring(command_junit_xml("lab", [CASE], PASSED, 2, [finding]))
    assert (suite.get("tests"), suite.get("failures")) == ("1", "0")
    assert suite.findtext("system-out").endswith("two leaders")
