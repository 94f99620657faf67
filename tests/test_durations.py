"""The gate and the shards stay within their budgets. These tests read the recorded durations, and never a clock."""

import re
from pathlib import Path

import pytest
import yaml
from durations import (
    GATE_SECONDS,
    LOWEST_DEPENDENCIES_SECONDS,
    ROOT,
    SHARD_SECONDS,
    UNRECORDED_TEST_SECONDS,
    Duration,
    divide,
    files_of_tests,
    gate_seconds,
    read_durations,
    updated,
    write_durations,
)
from tiers import GATE_TESTS

PROMISES = re.compile(r"tests/end_to_end/(stored|surface)/")
SANDBOX = re.compile(r"tests/worlds/sandbox/|isolat|secret_seeds")
DURATIONS = read_durations()


def files_with(root, marks):
    """Return the test files whose source uses one of the marks. This works whichever files pytest has collected."""
    pattern = re.compile(rf"\bpytest\.mark\.({marks})\b")
    return {file for file in files_of_tests(root) if pattern.search((root / file).read_text("utf-8"))}


def test_each_file_with_slow_tests_has_a_row(pytestconfig):
    slow_files = files_with(ROOT, "slow|sweep|nightly") | pytestconfig.stash[GATE_TESTS].keys()
    missing = sorted(slow_files - DURATIONS.keys())
    assert not missing, f"run: make durations TESTS='{' '.join(missing)}'"


def test_each_row_has_a_file():
    gone = [file for file in DURATIONS if not (ROOT / file).is_file()]
    assert not gone, "rename or remove these rows of tests/durations.tsv"


def test_the_gate_is_within_its_budget(pytestconfig):
    gate_tests = pytestconfig.stash[GATE_TESTS]
    grown = [file for file, count in gate_tests.items() if count > DURATIONS.get(file, Duration()).gate_tests]
    advice = 'see "Keep the gate short" in tests/README.md'
    if grown:
        advice = f"first run: make durations TESTS='{' '.join(grown)}'"
    assert gate_seconds(DURATIONS, gate_tests) <= GATE_SECONDS, advice


def test_each_shard_of_the_workflow_is_within_its_budget():
    workflow = yaml.safe_load((ROOT / ".github/workflows/test-all.yml").read_text())
    shards = workflow["jobs"]["test-all"]["strategy"]["matrix"]["shard"]
    assert shards == [f"{number}/{len(shards)}" for number in range(1, len(shards) + 1)]
    longest = max(shard.seconds for shard in divide(files_of_tests(ROOT), DURATIONS, len(shards)))
    assert longest <= SHARD_SECONDS, "add a shard to the workflow, and to the commands in the documentation"


def test_all_tests_of_the_promises_are_in_the_gate():
    assert list(filter(PROMISES.search, files_with(ROOT, "sweep|nightly"))) == []


def test_all_tests_of_the_sandbox_are_in_the_gate():
    assert list(filter(SANDBOX.search, files_with(ROOT, "sweep|nightly"))) == []


def test_each_folder_with_slow_tests_has_some_in_the_gate():
    folders = {Path(file).parent for file in DURATIONS}
    assert folders == {Path(file).parent for file, row in DURATIONS.items() if row.gate_tests}


@pytest.mark.parametrize(("mark", "is_found"), [("slow", True), ("nightly", True), ("slowly", False)])
def test_a_slow_file_is_found_by_its_mark(tmp_path, mark, is_found):
    (tmp_path / "tests/deep").mkdir(parents=True)
    (tmp_path / "tests/deep/test_new.py").write_text(f"pytestmark = [pytest.mark.{mark}]")
    assert files_with(tmp_path, "slow|nightly") == ({"tests/deep/test_new.py"} if is_found else set())


@pytest.mark.parametrize(
    ("gate_tests", "unrecorded"),
    [({}, 0), ({"a": 1}, 0), ({"a": 2}, 0), ({"a": 5, "b": 0}, 3), ({"new": 2}, 2)],
)
def test_a_test_that_has_joined_the_gate_counts_before_it_is_recorded(gate_tests, unrecorded):
    durations = {"a": Duration(2, 10.0, 500.0), "b": Duration(4, 1.5, 0.0)}
    assert gate_seconds(durations, gate_tests) == 11.5 + unrecorded * UNRECORDED_TEST_SECONDS


def test_shards_are_even_and_have_each_file_once():
    durations = {f"{seconds}.py": Duration(1, seconds / 2, seconds / 2) for seconds in range(1, 200, 3)}
    files = [*durations, "quick.py"]
    shards = divide(files, durations, 4)
    assert sorted(file for shard in shards for file in shard.files) == sorted(files)
    assert max(shard.seconds for shard in shards) < 1.02 * min(shard.seconds for shard in shards)
    assert divide(reversed(files), durations, 4) == shards
    assert divide([], durations, 2)[0].seconds == LOWEST_DEPENDENCIES_SECONDS


def test_recording_replaces_only_the_rows_of_its_paths(tmp_path):
    before = {
        name: Duration(9, 9.0, 9.0)
        for name in ("tests/a/test_x.py", "tests/a/test_gone.py", "tests/ab/test_y.py")
    }
    gate = {"tests/a/test_x.py::test_1[::]": 1.0, "tests/a/test_x.py::test_2": 0.5}
    nightly = {"tests/a/test_z.py::test_3": 7.0}
    write_durations(updated(before, ["tests/a"], gate, nightly), tmp_path / "table")
    assert read_durations(tmp_path / "table") == {
        "tests/a/test_x.py": Duration(2, 1.5, 0.0),
        "tests/a/test_z.py": Duration(0, 0.0, 7.0),
        "tests/ab/test_y.py": Duration(9, 9.0, 9.0),
    }
