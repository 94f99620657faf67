"""``pytest --lf`` repeats a failure with the seed that failed."""

import json

import pytest

from raftkit.support.option_values import DRAWN_SEED

pytest_plugins = "pytester"
pytestmark = pytest.mark.slow

FAILS_WITH_SEED = """
if (request.test, request.seed) in {("TestSecond2A", 5), ("TestThird2A", 6)} and not os.path.exists("fixed"):
    return failed(request)
"""
NEW_SEED = 99


@pytest.fixture
def run(pytester, write, monkeypatch):
    """Run pytest on a Raft with rare failures. Return the exit code, and each run as its test, seed and verdict."""
    folder = write(FAILS_WITH_SEED)
    monkeypatch.setenv(DRAWN_SEED, str(NEW_SEED))

    def run(*arguments):
        runner = pytester.runpytest_subprocess if "-n" in arguments else pytester.runpytest_inprocess
        run.result = runner("2A.yaml", "--impl=raft.py", "--result-json=out.json", *arguments)
        run.report = json.loads((folder / "out.json").read_text())
        runs = [(test["id"][4:-2], test["seed"], test["verdict"]) for test in run.report["tests"]]
        return run.result.ret, runs

    run.folder = folder
    return run


@pytest.mark.parametrize("workers", [(), pytest.param(("-n", "2"), marks=pytest.mark.nightly)])
def test_a_failure_keeps_its_seed_until_it_is_fixed(run, workers):
    run("--seed", "5", *workers)
    for _ in range(2):
        assert run("--lf", *workers) == (1, [("Second", 5, "failed")])
    assert run.report["seed"] == 5
    run.result.stdout.fnmatch_lines(["raftkit: raft.py, seed 5"])

    (run.folder / "fixed").touch()
    assert run("--lf", *workers) == (0, [("Second", 5, "passed")])
    assert run("--lf", *workers) == (0, [(name, NEW_SEED, "passed") for name in ("First", "Second", "Third")])


@pytest.mark.nightly
def test_each_failure_of_several_seeds_has_its_own(run):
    run("--seeds", "4..6")
    code, runs = run("--lf")

    assert (code, sorted(runs)) == (1, [("Second", 5, "failed"), ("Third", 6, "failed")])
    assert run.report["counts"]["not_run"] == 0
    run.result.stdout.fnmatch_lines(["raftkit: raft.py, seeds 5..6"])


@pytest.mark.nightly
def test_failed_first_gives_all_tests_the_old_seed(run):
    run("--seed", "5")
    assert run("--ff") == (1, [("Second", 5, "failed"), ("First", 5, "passed"), ("Third", 5, "passed")])


@pytest.mark.parametrize("option", ["--sw-skip", pytest.param("--sw-reset", marks=pytest.mark.nightly)])
def test_an_option_that_implies_stepwise_keeps_the_seed(run, option):
    run("--sw", "--seed", "5")
    assert ("Second", 5, "failed") in run(option)[1]


@pytest.mark.nightly
def test_the_seed_of_a_removed_test_is_forgotten(run):
    run("--seed", "5")
    suite = run.folder / "2A.yaml"
    suite.write_text(suite.read_text().replace("TestSecond2A", "TestOther2A"))
    run("--ff")
    assert {seed for _, seed, _ in run("--ff")[1]} == {NEW_SEED}


def test_a_given_seed_wins_and_a_plain_run_gets_a_new_one(run):
    run("--seed", "5")
    assert run("--lf", "--seed", "8") == (0, [("Second", 8, "passed")])
    run("--seed", "5")
    assert {seed for _, seed, _ in run()[1]} == {NEW_SEED}


@pytest.mark.parametrize(("option", "seeds"), [("--lf", "3"), ("--lf", "3..4"), ("--ff", "3"), ("--sw", "3")])
def test_the_total_limit_is_reached_again_with_its_seed(run, option, seeds):
    first = run("--seeds", seeds, "--total-limit", "4s")
    assert first[0] == 1
    code, runs = run(option, "--total-limit", "4s")
    assert code != 0
    assert runs[:2] == first[1][:2]
    assert runs == first[1] or option == "--sw"  # that stops at the failure


@pytest.mark.parametrize(
    "damage", ["[]", '{"2A.yaml::TestSecond2A": {"TestSecond2A": "x"}}', '{"a": {}}', "{"]
)
def test_a_damaged_cache_counts_as_absent(run, damage):
    run("--seed", "5")
    (run.folder / ".pytest_cache/v/raftkit/failed_seeds").write_text(damage)
    assert run("--lf") == (0, [("Second", NEW_SEED, "passed")])
