"""Implementations that are wrong on purpose: each ends as its file says, and harms nobody else.

``reference.py`` is a link to the reference implementation: each file changes the one thing that is wrong.
What a header says is told in ``expectations.py``. The runs of this file follow each other in *one* runner
child, as far as they let it live, so that the last tests see what all of them have left.
"""

import os
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import pytest
from expectations import (
    HERE,
    REFUSED,
    SOUND,
    Expectation,
    attempt,
    broken,
    expectations,
    expectations_of,
    run,
    story_of,
)
from raftkit_command import run_raftkit
from runner_children import runner_children
from table import PAGE, missing_from

from raftkit.model import Limits, Verdict
from raftkit.runner.child.client import RunnerClient
from raftkit.support.processes.stats import command_cpu_seconds

pytestmark = pytest.mark.slow

LIMITS = Limits(memory_bytes=320 * 2**20)
"""Memory need not grow by a whole gibibyte here. Thirty thousand threads take 265 MiB on Python 3.13, which is right."""
ENDED_BY_REAL_TIME = {"never_returns_from_c", "never_returns_from_c_at_import", "spins_in_a_finalizer"}
"""Only these get a short idle limit: on a slow machine, others take more than a second."""
CHECK_LIMITS = Limits(idle_seconds=1.0, cpu_seconds=20.0)
LONGEST_CPU_SECONDS = 60.0
"""What any end may cost, the test included; the longest takes ten. On a busy machine, real time may be ten times that."""
KEPT_BYTES = 30 * 2**20
DEEDS = [pytest.param(each, id=f"{each.id}-{each.test}") for each in expectations()]
CONVICTING = {each.test for each in expectations() if each.verdict != REFUSED}
ACQUITTING = sorted(test for test in CONVICTING if not test.endswith("2N"))
"""tests/cluster/faults/test_every_nemesis.py shows that the reference passes the part 2N."""


@pytest.fixture(scope="module")
def others() -> set[int]:
    """Runner children of other tests that ran in this process before."""
    return set(runner_children(os.getpid()))


@pytest.fixture(scope="module")
def child(others: set[int]) -> Iterator[RunnerClient]:
    """A runner child, as users have it: some of these take their process with them."""
    runner = RunnerClient()
    yield runner
    runner.close()


@pytest.fixture(scope="module")
def memory_at_first(child: RunnerClient) -> int:
    """What the child has before anything is wrong."""
    run(child, SOUND, "TestInitialElection2A", 1, LIMITS)
    return resident_bytes(child)


def resident_bytes(child: RunnerClient) -> int:
    sample = child.start().sample()
    assert sample is not None
    return sample.resident_bytes


@pytest.mark.parametrize("path", [pytest.param(path, id=path.stem) for path in broken()])
def test_every_file_says_what_is_wrong_and_who_writes_it(path: Path) -> None:
    """A docstring for people, a header for us."""
    wrong, who = story_of(path)
    assert wrong.endswith(".")
    assert who.startswith("Written by ")
    assert expectations_of(path)
    assert "TODO" not in path.read_text()


@pytest.mark.parametrize("expectation", DEEDS)
@pytest.mark.usefixtures("memory_at_first")
def test_it_ends_as_its_file_says(
    child: RunnerClient, monkeypatch: pytest.MonkeyPatch, expectation: Expectation
) -> None:
    """With this verdict, for this reason, before anybody loses patience."""
    limits = LIMITS
    if expectation.id in ENDED_BY_REAL_TIME:
        monkeypatch.setattr("raftkit.runner.child.client.CHECK_LIMITS", CHECK_LIMITS)
        limits = replace(LIMITS, idle_seconds=1.0)
    began = command_cpu_seconds()
    seen = attempt(child, expectation, limits)
    assert seen.verdict == expectation.verdict, seen.shown
    assert expectation.phrase in seen.shown
    assert command_cpu_seconds() - began < LONGEST_CPU_SECONDS


@pytest.mark.parametrize("test", ACQUITTING)
@pytest.mark.sweep(by=[lambda test: test[-2:]])
def test_the_reference_is_acquitted_in_the_same_child(child: RunnerClient, test: str) -> None:
    """What convicts must not convict everybody, and nothing that was wrong before may reach it."""
    assert run(child, SOUND, test, 1, LIMITS).verdict is Verdict.PASSED


def test_the_reference_has_the_same_trace_as_in_a_fresh_child(child: RunnerClient) -> None:
    """Byte for byte: nothing that was wrong before has left a mark."""
    fresh = RunnerClient(new_python=True)
    try:
        first, second = (run(each, SOUND, "TestPersist12C", 1, LIMITS) for each in (child, fresh))
    finally:
        fresh.close()
    assert first.trace_digest == second.trace_digest


def test_no_memory_is_kept(child: RunnerClient, memory_at_first: int) -> None:
    """After all of them, in the child that is left."""
    run(child, SOUND, "TestInitialElection2A", 1, LIMITS)
    assert resident_bytes(child) - memory_at_first < KEPT_BYTES


def test_nothing_is_left_running(child: RunnerClient, others: set[int]) -> None:
    """Of all children that there were, the last one lives."""
    run(child, SOUND, "TestInitialElection2A", 1, LIMITS)
    assert set(runner_children(os.getpid())) - others == {child.start().pid}


@pytest.mark.nightly
@pytest.mark.parametrize("name", ["spins_at_import", "raises_at_import"])
def test_what_cannot_be_imported_ends_the_command_before_any_test(tmp_path: Path, name: str) -> None:
    """With exit code 4, and a message that names the place."""
    done = run_raftkit("test", "2A", "--impl", HERE / f"{name}.py", "-j1", cwd=tmp_path)
    assert done.returncode == 4, done.stdout + done.stderr
    assert "ContractError: " in done.stdout + done.stderr
    assert f"{name}.py" in done.stdout + done.stderr


def test_the_page_shows_every_file() -> None:
    """README.md is made by table.py; a new file needs a new run of it."""
    assert missing_from(PAGE.read_text()) == []
