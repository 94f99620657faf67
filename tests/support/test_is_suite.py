"""Which YAML files count as suites. tests/suite/test_suite_files.py has the ways to spell and encode one."""

import os
import time
import tracemalloc

import pytest

from raftkit.support.paths import suites_dir
from raftkit.support.suite_files import MAX_SUITE_BYTES, is_suite, read_beginning

SUITE = "part: mine\ntests:\n  TestX:\n    servers: 3\n    steps: [check_one_leader]\n"


def test_every_included_suite_is_one():
    files = list(suites_dir().rglob("*.yaml"))
    assert files
    assert [file for file in files if not is_suite(read_beginning(file))] == []


@pytest.mark.parametrize(
    "text",
    [
        "",
        "part: 3\ntests:\n  - unit\n  - lint\n",
        "part: gearbox\ntests: [torque]\n",
        "tests:\n  - name: a\n    steps: []\n",
        "jobs:\n  part: 1\n  tests:\n    servers: 2\n    steps: []\n",
        "# part: a\n# tests: b\nservers: []\nsteps: []\n",
    ],
)
def test_other_yaml_is_none_even_where_suites_are_expected(text):
    assert not is_suite(text, is_expected=True)


@pytest.mark.parametrize("key", ["part", "tests", "servers", "steps"])
def test_a_missing_key_is_excused_only_if_the_user_asks_for_suites(key):
    text = SUITE.replace(key, "other")
    assert not is_suite(text)
    assert is_suite(text, is_expected=True)


def test_a_mapping_of_tests_without_both_keys_counts_only_if_the_user_asks_for_suites():
    text = "part: gearbox\ntests:\n  torque: {server: 3, step: []}\n"
    assert not is_suite(text)
    assert is_suite(text, is_expected=True)


@pytest.mark.parametrize(
    ("right", "wrong"), [("TestX:", "TestX: ["), ("  ", "\t"), (": ", ":\t"), ("t", "T")]
)
def test_a_syntax_error_does_not_hide_a_suite(right, wrong):
    assert is_suite(SUITE.replace(right, wrong))


def test_only_the_beginning_of_a_huge_file_is_read(tmp_path):
    file = tmp_path / "data.yaml"
    file.write_text("data: ")  # a file of only zeros would be read as UTF-32
    os.truncate(file, 3 << 30)
    tracemalloc.start()
    try:
        assert len(read_beginning(file)) == MAX_SUITE_BYTES
        assert tracemalloc.get_traced_memory()[1] < 5 * MAX_SUITE_BYTES
    finally:
        tracemalloc.stop()


@pytest.mark.parametrize("filler", [" ", ", ", "\n", "- ", "{", " \n", "-", "servers "])
def test_no_text_takes_quadratic_time(filler):
    text = filler * (50_000 // len(filler)) + "part tests"
    before = time.process_time()
    assert not is_suite(text, is_expected=True)
    assert time.process_time() - before < 1
