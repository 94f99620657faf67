"""Finds what a batch of runs is about: the implementation, and tests with unique names."""

import os
from collections import defaultdict
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

from raftkit.contract import default_implementation, locate, name_for_tests
from raftkit.errors import RaftkitError
from raftkit.runner.repeating.tested_source import (
    TRUSTED,
    Implementation,
    SourceScope,
    implementation,
)
from raftkit.runner.setup.subject import require_utf8_paths
from raftkit.sessions.batch.plan.spec import PlannedTest
from raftkit.sessions.saved.test_names import run_names
from raftkit.suite import Test, find_tests, suites_dir
from raftkit.support.paths import impls_dir


def name_tests(tests: Sequence[Test], *, runs_pinned_seeds: bool = False) -> tuple[PlannedTest, ...]:
    """Give each test a name that is unique in this batch."""
    found: dict[str, PlannedTest] = {}
    for test in tests:
        suite = os.path.abspath(test.suite)
        tries = [
            test.id,
            f"{test.id}.{Path(suite).stem}",
            *(f"{test.id}.{n}" for n in range(2, len(tests) + 2)),
        ]
        name = next(name for name in tries if name not in found)
        is_lab = Path(suite).parent == suites_dir().resolve()
        found[name] = PlannedTest(
            name=name,
            id=test.id,
            command=test.id if is_lab else f"{test.suite}::{test.id}",
            suite=suite,
            suite_digest=test.suite_digest,
            part=test.part,
            title=test.title,
            servers=test.servers,
            cost=test.cost,
            has_clerks=bool(test.clerks),
            pinned_seeds=test.seeds if runs_pinned_seeds else (),
        )
    return tuple(found.values())


def selection_of(tests: tuple[PlannedTest, ...]) -> list[str]:
    """Return the fewest names by which a command chooses these tests."""
    sizes: dict[str, int] = defaultdict(int)
    for suite in {test.suite for test in tests}:
        with suppress(RaftkitError):  # the file has changed meanwhile: its tests are then named one by one
            sizes[suite] = len(find_tests([suite], suites_dir=suites_dir()))
    return run_names(((test.suite, test.id) for test in tests), sizes)


def name_of_raft(named: str | None, command: str) -> str:
    """Return the Raft to test, for a command that cannot test a key/value service.

    Raises:
        RaftkitError: A service without a Raft of its own is named.
    """
    named = named or default_implementation()
    require_utf8_paths(named)
    if (service := locate(named, impls=impls_dir()).service) and service.on_reference:
        raise only_for_rafts(command)
    return name_for_tests(named, service=False)


def only_for_rafts(command: str) -> RaftkitError:
    """Refuse a key/value service."""
    return RaftkitError(
        f"raftkit {command} tests a Raft, not a key/value service. For a service, use `raftkit stress kv`."
    )


def load_implementation(named: str, scope: SourceScope = TRUSTED) -> Implementation:
    """Find an implementation.

    Raises:
        ContractError: It does not exist.
    """
    return implementation(named, locate(named, impls=impls_dir()).spec, scope)
