"""Remembers the seeds of failures in pytest's cache, for ``pytest --lf``.

pytest remembers only the names of failed items. With a new seed, a rare failure would pass, and pytest would forget it.
"""

from __future__ import annotations

import os
from collections.abc import Iterable
from typing import TYPE_CHECKING, TypeAlias

import pytest

from raftkit.model import Result, Verdict
from raftkit.support.option_values import SEED_BOUND

if TYPE_CHECKING:
    from raftkit.sessions.test_session.plan import SessionRun

FailedSeeds: TypeAlias = dict[str, dict[str, int]]
"""For the key of a test, the name and the seed of each failed item.

An example is ``{"suites/my.yaml::TestX": {"TestX": 7, "TestX[3]": 3}}``. An item must get its old name again, because
pytest selects it by that.
"""

_CACHE_KEY = "raftkit/failed_seeds"


def key_of_test(config: pytest.Config, suite: str, test: str) -> str:
    """Return the key of a test. Like pytest's own cache, it stays valid if the project is moved."""
    return f"{os.path.relpath(suite, config.rootpath)}::{test}"


def all_seeds(failed_seeds: FailedSeeds) -> list[int]:
    """Return each seed with which some test has failed, in ascending order."""
    seeds: set[int] = set()
    for seeds_by_name in failed_seeds.values():
        seeds.update(seeds_by_name.values())
    return sorted(seeds)


def load_failed_seeds(config: pytest.Config) -> FailedSeeds:
    """Return the remembered failures. Damaged entries count as absent, as they do in pytest."""
    if not _has_cache(config):
        return {}
    stored = config.cache.get(_CACHE_KEY, {})
    if not isinstance(stored, dict):
        return {}
    return {key: seeds_by_name for key, seeds_by_name in stored.items() if _is_valid(seeds_by_name)}


def _has_cache(config: pytest.Config) -> bool:
    """There is none with ``-p no:cacheprovider``, and so none under ``raftkit test``."""
    return config.pluginmanager.has_plugin("cacheprovider")


def _is_valid(seeds_by_name: object) -> bool:
    if not (isinstance(seeds_by_name, dict) and seeds_by_name):
        return False
    return all(type(seed) is int and 0 <= seed < SEED_BOUND for seed in seeds_by_name.values())


def update_failed_seeds(config: pytest.Config, results: Iterable[tuple[SessionRun, Result]]) -> None:
    """Remember the runs that have not passed, and forget the items that have."""
    if not _has_cache(config):
        return
    failed_seeds = load_failed_seeds(config)
    had_failures = bool(failed_seeds)
    for run, result in results:
        if result.verdict is Verdict.NOT_RUN:
            continue
        key = key_of_test(config, run.suite, run.test)
        seeds_by_name = failed_seeds.pop(key, {})
        seeds_by_name.pop(run.name, None)
        # A pinned run is collected again anyway. If its seed were remembered, all other tests would get it too.
        if not (result.verdict.is_fine or run.is_pinned):
            seeds_by_name[run.name] = run.seed
        if seeds_by_name:
            failed_seeds[key] = seeds_by_name

    # A test that is gone can never pass, so its seed would stay in use forever.
    failed_seeds = {key: seeds for key, seeds in failed_seeds.items() if not _is_gone(config, key)}
    if failed_seeds or had_failures:
        config.cache.set(_CACHE_KEY, failed_seeds)


def _is_gone(config: pytest.Config, key: str) -> bool:
    from raftkit.errors import SuiteError
    from raftkit.suite import load_suite  # slow to import

    suite, _, test_id = key.rpartition("::")
    path = os.path.normpath(config.rootpath / suite)
    try:
        return all(test.id != test_id for test in load_suite(path).tests)
    except SuiteError:
        return not os.path.isfile(path)  # otherwise the user is editing it
