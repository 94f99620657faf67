"""Whatever a Raft's conventions, a correct one is not accused, and a wrong one never gets a plain PASS.

Each case of a mutant records the property ``outcome``, which ``--junitxml`` writes: "failure", "finding" or "skipped".
"""

import json
import re

import pytest
from conventions import BUGS, CHOICES, PLAIN, TESTS, draw_conventions, write_python
from raftkit_command import run_raftkit

IN_PYTHON = draw_conventions(seed=139, count=16)
WITH_BUGS = [PLAIN, *IN_PYTHON[:8]]
MORE_SEEDS = "2..8"
"""A convention can change the run of a seed, so the bug may need another seed than 1 to show."""


def run_tests(lab, folder, *arguments):
    """Return the JSON report of ``raftkit test --oracles all``, and its output."""
    report = folder / "report.json"
    done = run_raftkit(
        "test", *arguments, "--impl", lab, "--oracles", "all", "-j", "1", "-q", "--json", report, cwd=folder
    )
    assert done.returncode in (0, 1), done.stdout + done.stderr
    return json.loads(report.read_text()), done.stdout


def accusations(report):
    failures = [f"{test['id']}: {test['reason']}" for test in report["tests"] if test["verdict"] != "passed"]
    return failures + [finding["summary"] for finding in report["findings"]]


def outcome_of_mutant(lab, folder, test):
    """Return "failure", "finding" or "skipped". Fail if the mutant has only plain passes."""
    last_lines = []
    for seeds in ("1", MORE_SEEDS):
        report, output = run_tests(lab, folder, test, "--seeds", seeds, "-x")
        if report["counts"]["failed"]:
            return "failure"
        if report["findings"]:
            return "finding"
        last_lines.append(output.splitlines()[-1])
    assert any(re.search(r"\b\d+ checks? skipped", line) for line in last_lines), last_lines
    return "skipped"


def test_the_mutants_have_each_value_of_each_convention():
    drawn = set().union(*(conventions.values for conventions in WITH_BUGS[1:]))
    assert drawn == {(field, value) for field, values in CHOICES.items() for value in values}


@pytest.mark.sweep(by=[lambda conventions: conventions.first_index])
@pytest.mark.parametrize("conventions", [PLAIN, *IN_PYTHON], ids=str)
def test_a_correct_raft_in_python_has_no_failure_and_no_finding(tmp_path, conventions):
    report, output = run_tests(write_python(tmp_path, conventions), tmp_path, *TESTS, "--seed", "1")
    assert accusations(report) == [], output
    assert report["checked"]["with_fields"] == len(TESTS), output


@pytest.mark.sweep(by=["conventions", "bug"])
@pytest.mark.parametrize("conventions", WITH_BUGS, ids=str)
@pytest.mark.parametrize("bug", BUGS)
def test_a_mutant_in_python_is_convicted_or_the_last_line_has_a_skipped_check(
    tmp_path, bug, conventions, request
):
    outcome = outcome_of_mutant(write_python(tmp_path, conventions, bug), tmp_path, BUGS[bug])
    request.node.user_properties.append(("outcome", outcome))
    if conventions == PLAIN:
        assert outcome != "skipped"
