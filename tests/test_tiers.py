"""Which tests each tier runs, and what it says of a quick test that has grown costly."""

import argparse
import os
import subprocess
import sys
from itertools import product
from pathlib import Path

import pytest
from tiers import choose_sample, kinds_of, parse_shard

CONFTEST = """
import slowest_tests, tiers

slowest_tests.COSTLY_SECONDS = 0.2

def pytest_addoption(pluginmanager):
    pluginmanager.register(tiers)

def pytest_configure(config):
    config.pluginmanager.register(slowest_tests.CpuTimes())
"""
TESTS = """
import time, pytest

def compute():
    end = time.process_time() + 0.3
    while time.process_time() < end: pass

def test_cheap(): pass

def test_grown(): compute()

@pytest.mark.smoke
def test_command(): compute()

@pytest.mark.slow
def test_long(): compute()

@pytest.mark.sweep(by=[lambda number: number % 2])
@pytest.mark.parametrize("number", range(4))
def test_many(number): pass

@pytest.mark.nightly
def test_costly(): pass
"""
QUICK = ["test_cheap", "test_grown", "test_command"]
SAMPLED = [*QUICK, "test_long", "test_many[0]", "test_many[1]"]


def run_pytest(folder, *arguments):
    environment = {"PYTHONPATH": str(Path(__file__).parent), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    command = [sys.executable, "-m", "pytest", "-W", "ignore", *arguments]
    return subprocess.check_output(command, cwd=folder, env=os.environ | environment, text=True).splitlines()


def test_the_sample_of_a_product_has_each_value_of_each_parameter():
    cases = [{"raft": raft, "suite": suite} for raft, suite in product("abc", "wxyz")]
    sample = [cases[place] for place in choose_sample([kinds_of(case, ["raft", "suite"]) for case in cases])]
    assert sorted(case["suite"] for case in sample) == list("wxyz")
    assert {case["raft"] for case in sample} == set("abc")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("marks", "names"),
    [
        ("not slow", QUICK),
        ("not nightly", SAMPLED),
        ("", [*SAMPLED, "test_many[2]", "test_many[3]", "test_costly"]),
    ],
)
def test_a_tier_runs_its_tests_and_names_only_the_one_that_has_grown(tmp_path, marks, names):
    (tmp_path / "conftest.py").write_text(CONFTEST)
    (tmp_path / "test_some.py").write_text(TESTS)
    lines = run_pytest(tmp_path, "-rp", "-m", marks)
    assert [line.partition("::")[2] for line in lines if line.startswith("PASSED")] == names
    assert [line.partition("::")[2] for line in lines if " s  test_some.py" in line] == ["test_grown"]
    assert f" {len(names)} passed" in lines[-1]


@pytest.mark.slow
def test_each_test_is_in_one_shard_with_the_rest_of_its_file(tmp_path):
    (tmp_path / "conftest.py").write_text(CONFTEST)
    files = [f"test_{name}.py" for name in "abcde"]
    for file in files:
        (tmp_path / file).write_text("def test_one(): pass\ndef test_two(): pass\n")
    shards = []
    for number in (2, 3):  # the first has the lowest dependencies, which take longer than these files
        lines = run_pytest(tmp_path, "--collect-only", "-q", f"--shard={number}/3")
        shards.append([line for line in lines if "::" in line])
    assert sorted(shards[0] + shards[1]) == [
        f"{file}::test_{name}" for file in files for name in ("one", "two")
    ]
    assert [len(shard) for shard in shards] == [6, 4]


@pytest.mark.slow
def test_a_file_that_one_machine_skips_moves_no_other_file(tmp_path):
    (tmp_path / "conftest.py").write_text(CONFTEST)
    (tmp_path / "tests").mkdir()
    for name in "abcde":
        (tmp_path / f"tests/test_{name}.py").write_text("def test_one(): pass\n")

    def last_shard():
        return [line for line in run_pytest(tmp_path, "--collect-only", "-q", "--shard=3/3") if "::" in line]

    before = last_shard()
    (tmp_path / "tests/test_a.py").write_text("import pytest\npytest.importorskip('not_installed')\n")
    assert last_shard() == before == ["tests/test_b.py::test_one", "tests/test_d.py::test_one"]


@pytest.mark.parametrize("text", ["0/4", "5/4", "2", "2/0", "a/b", ""])
def test_a_shard_that_does_not_exist_is_refused(text):
    with pytest.raises(argparse.ArgumentTypeError):
        parse_shard(text)
