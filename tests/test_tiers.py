"""Which tests each tier runs, and what it says of a quick test that has grown costly."""

import os
import subprocess
import sys
from itertools import product
from pathlib import Path

import pytest
from tiers import choose_sample, kinds_of

CONFTEST = """
import slowest_tests, tiers

slowest_tests.COSTLY_SECONDS = 0.2

def pytest_configure(config):
    config.pluginmanager.register(tiers)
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
"""
QUICK = ["test_cheap", "test_grown", "test_command"]
SAMPLED = [*QUICK, "test_long", "test_many[0]", "test_many[1]"]


def test_the_sample_of_a_product_has_each_value_of_each_parameter():
    cases = [{"raft": raft, "suite": suite} for raft, suite in product("abc", "wxyz")]
    sample = [cases[place] for place in choose_sample([kinds_of(case, ["raft", "suite"]) for case in cases])]
    assert sorted(case["suite"] for case in sample) == list("wxyz")
    assert {case["raft"] for case in sample} == set("abc")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("marks", "names"),
    [("not slow", QUICK), ("not unsampled", SAMPLED), ("", [*SAMPLED, "test_many[2]", "test_many[3]"])],
)
def test_a_tier_runs_its_tests_and_names_only_the_one_that_has_grown(tmp_path, marks, names):
    (tmp_path / "conftest.py").write_text(CONFTEST)
    (tmp_path / "test_some.py").write_text(TESTS)
    environment = {"PYTHONPATH": str(Path(__file__).parent), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    lines = subprocess.check_output(
        [sys.executable, "-m", "pytest", "-rp", "-W", "ignore", "-m", marks],
        cwd=tmp_path,
        env=os.environ | environment,
        text=True,
    ).splitlines()
    assert [line.partition("::")[2] for line in lines if line.startswith("PASSED")] == names
    assert [line.partition("::")[2] for line in lines if " s  test_some.py" in line] == ["test_grown"]
    assert f" {len(names)} passed" in lines[-1]
