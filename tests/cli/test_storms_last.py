"""``raftkit test`` without names: the lab's tests, and storms and some scenarios once these have passed."""

import json
import re
from pathlib import Path

import pytest

from raftkit.commands.default_scenarios import DEFAULT_SCENARIOS
from raftkit.commands.test.options import Options
from raftkit.commands.test.session import next_step
from raftkit.model import USUAL_MODE, Limits

pytestmark = pytest.mark.slow

LAB = 28
"""Tests of 2A-2D."""
STORMS = 4
SWARM = [
    f"Test{name}{n + 1}"
    for name, count in (
        ("Swarm", 8),
        ("AimedElections", 4),
        ("AimedSnapshots", 6),
        ("CommandSizes", 2),
        ("SnapshotSizes", 2),
    )
    for n in range(count)
]
SEEDS = 2
SCENARIOS = sorted(name.partition("::")[2] for name in DEFAULT_SCENARIOS)
AS_THEIR_PART = (
    "part = {'part': 'swarm' if request.test[-1].isdigit() else request.test[-5:].lower(), 'title': request.test} "
    "if request.test.endswith(('Storm', 'Chaos', *'12345678')) "
    "else {'part': 'saves', 'title': request.test} if 'AfterEach' in request.test else {}"
)
PASS = (AS_THEIR_PART, "return part")
ONE_FAILS = (AS_THEIR_PART, "return part | ({'verdict': Verdict.FAILED} if request.test == %r else {})")


def ran(folder: Path) -> dict[str, list[int]]:
    """The seeds of each test, from the JSON report."""
    seeds: dict[str, list[int]] = {}
    for test in json.loads((folder / "r.json").read_text())["tests"]:
        seeds.setdefault(test["id"], []).append(test["seed"])
    return seeds


@pytest.mark.nightly
@pytest.mark.parametrize("jobs", ["1", "2"])
def test_storms_follow_with_two_seeds(lab, raftkit, jobs: str) -> None:
    """However many run at a time, and each is named once."""
    folder = lab(*PASS)
    limit = f"{3 * LAB}s"  # the lab's tests use it up, and storms have one of their own
    done = raftkit("test", "--seed", "7", "-j", jobs, "--json", "r.json", "--total-limit", limit)
    assert (done.returncode, done.stderr) == (0, "")
    seeds = ran(folder)
    storms = {test: found for test, found in seeds.items() if "Storm" in test}
    assert list(storms.values()) == [[7, 8]] * STORMS
    assert [found for test, found in seeds.items() if "Storm" not in test] == [[7]] * (
        LAB + len(SWARM + SCENARIOS)
    )
    assert list(seeds)[LAB : LAB + STORMS] == list(storms)
    assert sorted(list(seeds)[LAB + STORMS :]) == sorted(SWARM + SCENARIOS)
    assert len(re.findall(r"Test \(storm\)", done.stdout)) == STORMS
    assert re.search(rf"\nstorm +{STORMS * SEEDS}/{STORMS * SEEDS} ", done.stdout)
    assert f"\nPASS  {LAB + STORMS * SEEDS + len(SWARM + SCENARIOS)} passed  " in done.stdout


def test_no_storm_runs_only_the_labs_tests(lab, raftkit) -> None:
    """No scenario, either."""
    folder = lab(*PASS)
    assert raftkit("test", "--no-storm", "--seed", "7", "-j", "1", "--json", "r.json").returncode == 0
    assert len(ran(folder)) == LAB


@pytest.mark.nightly
def test_after_a_failure_there_are_none(lab, raftkit) -> None:
    """The run looks as if there were none at all."""
    folder = lab(ONE_FAILS[0], ONE_FAILS[1] % "TestPersist12C")
    done = raftkit("test", "--seed", "7", "-j", "2", "--json", "r.json")
    assert done.returncode == 1
    assert len(ran(folder)) == LAB
    assert "torm" not in done.stdout
    assert re.search(rf"\nFAIL  {LAB - 1} passed, 1 failed, \d+ not run  ", done.stdout)


def test_a_storm_that_fails_fails_the_run(lab, raftkit) -> None:
    """The others run all the same, and the command repeats it with the first of the seeds that failed."""
    folder = lab(ONE_FAILS[0], ONE_FAILS[1] % "TestMinorityStorm")
    done = raftkit("test", "--seed", "7", "-j", "1", "--json", "r.json")
    assert done.returncode == 1
    assert len(ran(folder)["TestSnapshotCrashStorm"]) == SEEDS
    assert "raftkit test TestMinorityStorm --impl raft.py --seed 7" in done.stdout


@pytest.mark.parametrize(
    ("names", "command"),
    [
        ([], "storm"),
        (["2A", "2D"], "storm"),
        (["3b"], "TestLateMessagesStorm TestLateRepliesStorm TestMinorityStorm"),
        (["2C"], "TestLateMessagesStorm TestLateRepliesStorm TestCrashStorm TestMinorityStorm"),
        (["2A"], ""),
        (["TestFigure82C"], ""),
        (["2D", "storm"], ""),
    ],
)
def test_a_run_knows_which_storms_it_left_out(names: list[str], command: str) -> None:
    """Those that take for granted what has been tested, and no others."""
    options = Options(names=names, implementation=None, seeds=[7], limits=Limits(), jobs=1, mode=USUAL_MODE)
    storms = f"next, run the chaos tests: raftkit test {command} --impl reference --seeds 7..10"
    stress = f"next, try many seeds: raftkit stress {' '.join(names)} --impl reference --for 5m"
    assert next_step(options, "reference") == (storms if command else stress)
