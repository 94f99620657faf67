"""The four suites: complete, in the lab's order, with the lab's titles, and runnable."""

import pytest
import yaml
from suite_fakes import run_test

from raftkit.suite import Test, find_tests, suites_dir

pytestmark = pytest.mark.slow

TESTS = find_tests([], suites_dir=suites_dir())


@pytest.mark.parametrize("test", TESTS, ids=lambda test: test.id)
@pytest.mark.sweep(by=[lambda test: test.part])
def test_every_test_runs_to_its_end_against_an_obedient_cluster(test: Test) -> None:
    """A suite that loads may still divide by zero, or never end: here it runs."""
    ran = run_test(test)
    assert ran.failed is None
    entered = [mark for mark in ran.marks if mark.entering]
    assert len(entered) * 2 == len(ran.marks)


@pytest.mark.parametrize("file", sorted(suites_dir().rglob("*.yaml")), ids=lambda file: file.stem)
def test_a_suite_means_the_same_without_libyaml(file) -> None:
    """PyYAML's parser in Python is stricter: it refuses a ``?`` without quotes between braces."""
    usual = getattr(yaml, "CBaseLoader", yaml.BaseLoader)
    assert yaml.load(file.read_bytes(), yaml.BaseLoader) == yaml.load(file.read_bytes(), usual)
