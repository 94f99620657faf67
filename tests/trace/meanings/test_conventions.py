"""Whatever a Raft's conventions, a correct one is not accused, and a wrong one never gets a plain PASS.

Each case of a mutant records the property ``outcome``, which ``--junitxml`` writes: "failure", "finding" or "skipped".
To debug a case, give the conventions in its id to the script conventions.py.
"""

import json
import os
import re
from functools import cache

import pytest
from conventions import BUG_VARIABLE, BUGS, CHOICES, PLAIN, TESTS, draw_conventions, write_go, write_python
from packages import needs_go
from raftkit_command import run_raftkit

IN_PYTHON = draw_conventions(seed=139, count=16)
IN_GO = draw_conventions(seed=11, count=7)
MORE_SEEDS = "2..8"
"""A convention can change the run of a seed, so the bug may need another seed than 1 to show."""


def mutants_of(drawn):
    """Return each bug with the plain conventions, and with every second one of ``drawn``."""
    cases = []
    for position, conventions in enumerate(drawn):
        cases += [(bug, conventions) for bug in list(BUGS)[position % 2 :: 2]]
    return cases + [(bug, PLAIN) for bug in BUGS]


@pytest.fixture(scope="module")
def go_lab(tmp_path_factory):
    """A function that returns the lab with some conventions. All its cases share one folder, and so one build."""
    return cache(lambda conventions: write_go(tmp_path_factory.mktemp("lab"), conventions))


def run_tests(lab, folder, *arguments, bug_in_go=""):
    """Return the JSON report of ``raftkit test --oracles all``, and its output."""
    report = folder / "report.json"
    options = ["--impl", lab, "--oracles", "all", "-j", "1", "-q", "--json", report]
    done = run_raftkit("test", *arguments, *options, cwd=folder, env=os.environ | {BUG_VARIABLE: bug_in_go})
    assert done.returncode in (0, 1), done.stdout + done.stderr
    return json.loads(report.read_text()), done.stdout


def assert_not_accused(lab, folder, tests=TESTS):
    report, output = run_tests(lab, folder, *tests, "--seed", "1")
    failures = [f"{test['id']}: {test['reason']}" for test in report["tests"] if test["verdict"] != "passed"]
    findings = [finding["summary"] for finding in report["findings"]]
    assert not failures + findings, "\n".join([*failures, *findings, output])
    assert report["checked"]["with_fields"] == len(tests), output


def outcome_of_mutant(lab, folder, test, bug_in_go=""):
    """Return "failure", "finding" or "skipped". Fail if the mutant has only plain passes."""
    last_lines = []
    for seeds in ("1", MORE_SEEDS):
        report, output = run_tests(lab, folder, test, "--seeds", seeds, "-x", bug_in_go=bug_in_go)
        if report["counts"]["failed"]:
            return "failure"
        if report["findings"]:
            return "finding"
        last_lines.append(output.splitlines()[-1])
    assert any(re.search(r"\b\d+ checks? skipped", line) for line in last_lines), last_lines
    return "skipped"


@pytest.mark.parametrize("drawn", [IN_PYTHON, IN_GO], ids=["python", "go"])
def test_each_value_of_each_convention_is_drawn(drawn):
    drawn_values = set().union(*(conventions.values for conventions in drawn))
    assert drawn_values == {(field, value) for field, values in CHOICES.items() for value in values}


@pytest.mark.sweep(by=[lambda: "any"])
@pytest.mark.parametrize("conventions", [*IN_PYTHON, PLAIN], ids=str)
def test_a_correct_raft_in_python_has_no_failure_and_no_finding(tmp_path, conventions):
    assert_not_accused(write_python(tmp_path, conventions), tmp_path)


@pytest.mark.nightly
@pytest.mark.parametrize("conventions", [*IN_PYTHON, PLAIN], ids=str)
def test_a_correct_raft_with_snapshots_has_no_failure_and_no_finding(tmp_path, conventions):
    lab = write_python(tmp_path, conventions, has_snapshots=True)
    assert_not_accused(lab, tmp_path, ["TestSnapshotInstallUnCrash2D"])


@pytest.mark.sweep(by=[lambda bug: bug.startswith("commits")])
@pytest.mark.parametrize(("bug", "conventions"), mutants_of(IN_PYTHON), ids=str)
def test_a_mutant_in_python_is_convicted_or_the_last_line_has_a_skipped_check(
    tmp_path, request, bug, conventions
):
    outcome = outcome_of_mutant(write_python(tmp_path, conventions, bug), tmp_path, BUGS[bug])
    request.node.user_properties.append(("outcome", outcome))
    assert outcome != "skipped" or conventions != PLAIN


# The gate has only the first conventions in Go, because each needs its own builds.
@needs_go
@pytest.mark.sweep(by=[lambda: "any"])
@pytest.mark.parametrize("conventions", [*IN_GO, PLAIN], ids=str)
def test_a_correct_raft_in_go_has_no_failure_and_no_finding(tmp_path, go_lab, conventions):
    assert_not_accused(go_lab(conventions), tmp_path)


@needs_go
@pytest.mark.sweep(by=[lambda: "any"])
@pytest.mark.parametrize(("bug", "conventions"), mutants_of(IN_GO), ids=str)
def test_a_mutant_in_go_is_convicted_or_the_last_line_has_a_skipped_check(
    tmp_path, request, go_lab, bug, conventions
):
    outcome = outcome_of_mutant(go_lab(conventions), tmp_path, BUGS[bug], bug_in_go=bug)
    request.node.user_properties.append(("outcome", outcome))
    assert outcome != "skipped" or conventions != PLAIN
