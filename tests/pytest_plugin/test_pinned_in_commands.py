"""Which commands run a test's pinned seeds. The Raft fails only with the pinned seed 5."""

import json
from xml.etree import ElementTree

import pytest
from raftkit_command import run_raftkit

from raftkit.support.option_values import DRAWN_SEED

pytest_plugins = "pytester"
pytestmark = [pytest.mark.slow, pytest.mark.nightly]

SUITE = """\
part: mine
tests:
  TestPlain: {servers: 3, steps: [{sleep: 1s}]}
  TestKept: {servers: 3, seeds: [7, 5], steps: [{sleep: 1s}]}
"""
PINNED = [("TestKept", 5), ("TestKept", 7)]


def both(*seeds):
    return [(test, seed) for seed in seeds for test in ("TestPlain", "TestKept")]


@pytest.fixture(autouse=True)
def folder(pytester, write, monkeypatch):
    monkeypatch.setenv(DRAWN_SEED, "100")
    return write('if (request.test, request.seed) == ("TestKept", 5):\n    return failed(request)', SUITE)


def runs_in(folder):
    return [(test["id"], test["seed"]) for test in json.loads((folder / "out.json").read_text())["tests"]]


def junit_names(folder):
    return [case.get("name") for case in ElementTree.parse(folder / "out.xml").iter("testcase")]


@pytest.fixture
def plain_pytest(pytester, folder):
    def run(*arguments, name="2A.yaml"):
        runner = pytester.runpytest_subprocess if "-n" in arguments else pytester.runpytest_inprocess
        result = runner(name, "--impl=raft.py", "--result-json=out.json", *arguments)
        return result.ret, runs_in(folder)

    return run


def command(name, *arguments):
    return run_raftkit(name, "2A.yaml", "--impl", "raft.py", "-j", "1", *arguments)


@pytest.mark.parametrize(
    ("arguments", "code", "runs"),
    [
        ((), 1, PINNED + both(100)),
        (("-n", "2"), 1, PINNED + both(100, 101)),
        (("--seed", "100"), 0, both(100)),
        (("--seeds", "6..7"), 0, both(6, 7)),
    ],
)
def test_raftkit_test(folder, arguments, code, runs):
    assert command("test", "--json", "out.json", *arguments).returncode == code
    assert runs_in(folder) == runs


def test_the_output_names_them_and_last_failed_repeats_only_the_failure(folder):
    lines = command("test", "--junit", "out.xml").stdout.splitlines()
    assert "seed 100 and 2 pinned" in lines[0]
    assert "--- seed 5" in lines
    assert sorted(junit_names(folder)) == ["TestKept", "TestKept[5]", "TestKept[7]", "TestPlain"]
    assert command("test", "--last-failed", "--json", "out.json").returncode == 1
    assert runs_in(folder) == [("TestKept", 5)]


def test_a_random_seed_that_is_also_pinned_runs_once(folder, monkeypatch, plain_pytest):
    monkeypatch.setenv(DRAWN_SEED, "7")
    expected = [("TestKept", 5), *both(7)]
    assert plain_pytest() == (1, expected)
    command("test", "--json", "out.json")
    assert runs_in(folder) == expected


@pytest.mark.parametrize("workers", [(), ("-n", "2")])
def test_plain_pytest(plain_pytest, workers):
    assert plain_pytest(*workers) == (1, PINNED + both(100))
    assert plain_pytest("--lf", *workers) == (1, [("TestKept", 5)])
    assert plain_pytest("--ff", *workers) == (1, PINNED + both(100))
    assert plain_pytest("--seed", "100", *workers) == (0, both(100))


def test_pytest_selects_one_by_its_id(folder, plain_pytest):
    assert plain_pytest(name="2A.yaml::TestKept[7]") == (0, [("TestKept", 7)])
    assert json.loads((folder / "out.json").read_text())["seed"] == 7


def test_stepwise_stops_at_it_again(plain_pytest):
    for _ in range(2):
        assert plain_pytest("--sw")[1] == [("TestKept", 5)]


def test_a_failure_with_a_given_seed_stays_remembered_although_the_seed_is_pinned(plain_pytest):
    plain_pytest("--seed", "5")
    for _ in range(2):
        assert plain_pytest("--lf") == (1, [("TestKept", 5)])


def test_stress_runs_them_and_does_not_repeat_them_after_resume(folder):
    assert command("stress", "-n", "1", "-o", "results", "--junit", "out.xml").returncode == 1
    assert junit_names(folder) == ["TestKept[5]", "TestKept[7]", "TestPlain", "TestKept"]

    assert run_raftkit("stress", "--resume", "results", "-n", "3", "--json", "out.json").returncode == 1
    counts = json.loads((folder / "out.json").read_text())["tests"][1]
    assert (counts["runs"], counts["failed"], counts["failure_rate"]["of"]) == (5, 1, 3)
    assert command("stress", "-n", "2", "--seed", "100").returncode == 0


def test_stress_without_end_stops_at_a_pinned_seed_that_lies_ahead(folder, write):
    write("if request.seed > 10**9:\n    return failed(request)", SUITE.replace("7, 5", str(10**12)))
    assert command("stress", "-x").returncode == 1
    assert run_raftkit("stress", "--resume", "-n", "2", "--json", "out.json").returncode == 1
    assert json.loads((folder / "out.json").read_text())["counts"]["not_run"] == 0
