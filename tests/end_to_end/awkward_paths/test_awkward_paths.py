"""No result depends on the names of the folders that hold a suite, a Raft and raftkit, or on the suite's name."""

import json
import re

import pytest
from awkward_layout import FRAGMENTS, Layout, Names, random_names

from raftkit.support.exit_codes import Exit

BUNDLED_TEST = "TestInitialElection2A"
OWN_TESTS = ("TestPasses", "TestFails")
REPORT = "report.json"

ALL_FRAGMENTS = "".join(FRAGMENTS)
WORST_NAMES = Names(
    installation=f"@{ALL_FRAGMENTS}",
    lab=f"~{ALL_FRAGMENTS}",
    raft_folder=f"-{ALL_FRAGMENTS}",
    suite_folder=f"-{ALL_FRAGMENTS}",
    suite_file=f"{ALL_FRAGMENTS}::TestPasses",
)
GATE_SEED = 10
"""Plain pytest can address the suite of this seed."""
NIGHTLY_SEEDS = (*range(1, 10), 14, 21, 42)
CASES = [
    pytest.param(WORST_NAMES, id="worst", marks=pytest.mark.slow),
    pytest.param(random_names(GATE_SEED), id=str(GATE_SEED), marks=pytest.mark.slow),
    *(pytest.param(random_names(seed), id=str(seed), marks=pytest.mark.nightly) for seed in NIGHTLY_SEEDS),
]


def outcomes_of(results):
    return {result["id"]: (result["verdict"], result["trace_digest"]) for result in results}


def reported_outcomes(layout, ended):
    """Return the verdict and digest of each test. The report is deleted, so that the next command must write its own."""
    assert ended.returncode == Exit.FAILED, ended.stdout + ended.stderr
    report = layout.lab / REPORT
    results = json.loads(report.read_text())["tests"]
    report.unlink()
    return outcomes_of(results)


def run_all_tests(layout, command, *options):
    return layout.run("raftkit", command, BUNDLED_TEST, layout.suite, "--impl", layout.raft, *options)


def paste_repeat_command(layout):
    """Run the repeat command of the last failure. With long paths, only ``why`` has room to print it."""
    explained = layout.run("raftkit", "why")
    row = re.search(r"^ +repeat +(?P<command>.*)$", explained.stdout, re.MULTILINE)
    assert row, explained.stdout + explained.stderr
    return layout.paste(f"{row['command']} --json {REPORT}")


def can_pytest_address(suite):
    """Whether plain pytest takes this argument for a file. To pytest, "::" and "[" begin the name of a test."""
    return not suite.endswith(".py") and "::" not in suite and "[" not in suite


@pytest.fixture(scope="module")
def expected(tmp_path_factory):
    """The outcomes with ordinary names."""
    layout = Layout(tmp_path_factory.mktemp("ordinary"), Names())
    outcomes = reported_outcomes(layout, run_all_tests(layout, "test", "--seed", "1", "--json", REPORT))
    verdicts = {test: verdict for test, (verdict, _) in outcomes.items()}
    assert verdicts == {BUNDLED_TEST: "passed", "TestPasses": "passed", "TestFails": "failed"}
    return outcomes


@pytest.mark.parametrize("names", CASES)
def test_names_change_no_result(names, expected, tmp_path):
    layout = Layout(tmp_path, names)
    expected_failure = {"TestFails": expected["TestFails"]}

    for jobs in ("1", "2"):
        tested = run_all_tests(layout, "test", "--seed", "1", "-j", jobs, "--json", REPORT)
        assert reported_outcomes(layout, tested) == expected

    assert reported_outcomes(layout, paste_repeat_command(layout)) == expected_failure
    replayed = layout.run("raftkit", "replay")
    assert replayed.returncode == Exit.PASSED, replayed.stdout + replayed.stderr
    repeated = layout.run("raftkit", "test", "--last-failed", "--json", REPORT)
    assert reported_outcomes(layout, repeated) == expected_failure

    stressed = run_all_tests(layout, "stress", "--seeds", "1", "-j", "1", "--keep", "all", "-o", "batch")
    assert stressed.returncode == Exit.FAILED, stressed.stdout + stressed.stderr
    kept_results = [json.loads(file.read_text()) for file in layout.lab.glob("batch/*/result.json")]
    assert outcomes_of(kept_results) == expected
    assert reported_outcomes(layout, paste_repeat_command(layout)) == expected_failure

    if can_pytest_address(layout.suite):
        options = [f"--impl={layout.raft}", "--seed", "1", "--result-json", REPORT]
        collected = layout.run("pytest", layout.suite, *options)
        assert reported_outcomes(layout, collected) == {test: expected[test] for test in OWN_TESTS}
        assert reported_outcomes(layout, paste_repeat_command(layout)) == expected_failure


def test_the_gate_has_a_case_with_plain_pytest():
    names = random_names(GATE_SEED)
    assert can_pytest_address(f"{names.suite_folder}/{names.suite_file}")
