"""Servers that a missing lock breaks: ordinary runs do not show it, and ``--race`` does.

They are in the zoo; each file's docstring says what is missing, and what its author thought.
"""

from collections.abc import Callable
from pathlib import Path

import pytest

from raftkit.commands.zoo.mutants import read_mutants
from raftkit.model import Failure, Result, RunMode, Verdict

pytestmark = pytest.mark.slow

ROOT = Path(__file__).parents[3]
Run = Callable[..., Result]
MUTANTS = ROOT / "impls" / "mutants"
PREEMPT, RACE, USUAL = RunMode(preempt=True), RunMode(race=True), RunMode()
SEEDS = range(1, 21)
"""Within so many a race must be found."""

RACES = {
    "answers_get_state_without_a_lock": ("TestReElection2A", "Raft.current_term", "get_state"),
    "builds_its_quorum_when_it_is_needed": ("TestReElection2A", "Raft.quorum", "needed"),
    "counts_calls_without_a_lock": ("TestReElection2A", "Raft.calls", "_run_call"),
    "looks_at_its_role_before_it_locks": ("TestBasicAgree2B", "Raft.role", "start"),
    "starts_without_a_lock": ("TestBasicAgree2B", "Raft.current_term", "start"),
    "takes_in_a_match_without_a_lock": ("TestBasicAgree2B", "the list self.match_index", "_run_call"),
}
"""By file: a test that comes by, what is shared, and the function that goes without a lock."""
LOST = ("numbers_before_it_appends", "starts_without_a_lock")
"""Those that a test of the lab convicts, when threads are interrupted."""


def test_all_that_the_lab_overlooks_and_a_race_shows_are_in_the_tables() -> None:
    """None is forgotten. Some of them the lab finds, too, when their threads happen to run at a bad moment."""
    racy = {each.name: each for each in read_mutants(MUTANTS) if each.caught.get("race")}
    overlooked = {name for name, each in racy.items() if not each.caught.get("lab")}
    assert overlooked <= {*RACES, *LOST} <= racy.keys()


@pytest.mark.parametrize(("name", "test", "what", "where"), [(name, *row) for name, row in RACES.items()])
def test_a_missing_lock_is_found_at_once(run: Run, name: str, test: str, what: str, where: str) -> None:
    """The first seed does, whatever the threads happened to do; and both places are told."""
    failure = failed(run(MUTANTS / f"{name}.py", test, 1, RACE))
    assert failure.kind == "DataRace"
    assert f"two threads use {what} at the same time" in failure.summary
    assert f"in Raft.{where}, holding no lock" in failure.observed
    assert failure.observed.count(".py:") == 2


def test_a_message_that_is_the_log_itself_is_found(run: Run) -> None:
    """It is encoded in the thread that sends it, while ``start`` appends."""
    failure = failed(run(MUTANTS / "sends_its_log_itself.py", "TestConcurrentStarts2B", 1, RACE))
    assert "two threads use the list self.entries at the same time" in failure.summary
    assert "reads it at" in failure.observed
    assert "in Raft._run_call, holding no lock" in failure.observed


@pytest.mark.nightly
@pytest.mark.parametrize("name", LOST)
def test_an_interruption_loses_a_command(run: Run, name: str) -> None:
    """Raft breaks, and the lab's own test says so: without a look at any lock."""
    file, test = MUTANTS / f"{name}.py", "TestConcurrentStarts2B"
    never_held_up = RunMode(delays=False)  # delays hold threads up before a lock, and can show it, too
    uninterrupted = {run(file, test, seed, never_held_up).verdict for seed in range(1, 41)}
    assert uninterrupted == {Verdict.PASSED}
    broken = [result for seed in SEEDS if (result := run(file, test, seed, PREEMPT)).failure is not None]
    assert any("is missing from the log" in result.reason for result in broken)


@pytest.mark.nightly
def test_each_step_under_the_lock_is_no_data_race(run: Run) -> None:
    """What is wrong there is that the lock is let go in between: only an interruption shows that."""
    file = MUTANTS / "numbers_before_it_appends.py"
    kinds = {
        result.failure.kind
        for seed in SEEDS
        if (result := run(file, "TestConcurrentStarts2B", seed, RACE)).failure is not None
    }
    assert kinds == {"CheckFailed"}


@pytest.mark.nightly
@pytest.mark.parametrize("implementation", ["reference", "reference_asyncio"])
@pytest.mark.parametrize(
    "test", ["TestManyElections2A", "TestConcurrentStarts2B", "TestPersist22C", "TestSnapshotInstall2D"]
)
@pytest.mark.sweep(by=["test", "implementation"])
def test_who_is_right_is_left_alone(run: Run, implementation: str, test: str) -> None:
    """No race, and no time-out since a thread was interrupted."""
    result = run(ROOT / "impls" / implementation / "raft.py", test, 1, RACE)
    assert (result.verdict, result.reason) == (Verdict.PASSED, "")


def test_the_skeleton_has_no_race(run: Run) -> None:
    """It does nothing yet, and that under its lock."""
    assert failed(run(ROOT / "impls/skeleton/raft.py", "TestInitialElection2A", 1, RACE)).kind == "NoLeader"


@pytest.mark.sandbox
def test_a_locked_world_runs_the_same_race(run: Run) -> None:
    """In a process of its own, the same threads are interrupted at the same places."""
    file = ROOT / "impls" / "reference" / "raft.py"
    here = run(file, "TestReElection2A", 5, RACE)
    there = run(file, "TestReElection2A", 5, RunMode(race=True, isolate=True))
    usual = run(file, "TestReElection2A", 5, USUAL)
    assert here.trace_digest == there.trace_digest != usual.trace_digest


def failed(result: Result) -> Failure:
    """The failure of a test that has one."""
    assert result.verdict is Verdict.FAILED
    assert result.failure is not None
    return result.failure
