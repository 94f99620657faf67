"""Starts pytest for ``raftkit test``. The arguments only set up pytest and name the tests; settings go as a value."""

from __future__ import annotations

import importlib
import os
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import TYPE_CHECKING

from raftkit.pytest_plugin.environment import UNUSED_PLUGINS, without_user_pytest_config
from raftkit.support.exit_codes import Exit

if TYPE_CHECKING:
    from raftkit.pytest_plugin.chosen_runs import ChosenRuns
    from raftkit.pytest_plugin.reporter import Reporter
    from raftkit.pytest_plugin.settings import Settings
    from raftkit.suite import Test

PLUGIN_MODULES = (
    "raftkit.pytest_plugin._items",
    "raftkit.pytest_plugin.controller",
    "raftkit.pytest_plugin.results.run_results",
)
XDIST_MODULES = ("xdist.plugin", "xdist.remote")
"""What pytest would import in each process."""


def run_pytest(
    settings: Settings, chosen: ChosenRuns, reporter: Reporter, *, jobs: int, fail_fast: bool
) -> int:
    """Run the chosen tests, and return pytest's exit code. pytest goes on with the hooks in ``__init__.py``."""
    import pytest

    from raftkit.pytest_plugin.handover import Handover

    import_all([test for test, _ in chosen.tests], jobs)
    arguments = _arguments(chosen, jobs, fail_fast)
    with _processes(jobs):
        try:
            return int(pytest.main(arguments, plugins=[Handover(settings, chosen), reporter]))
        except KeyboardInterrupt:  # pytest takes one itself, but not a second, nor one at its very end
            if reporter.controller is not None:
                reporter.controller.end_interrupted()
            return Exit.INTERRUPTED


def import_all(tests: list[Test], jobs: int) -> None:
    """Load what workers and runner children need, so that each fork of this process has it."""
    from raftkit.runner.child.main import load_harness
    from raftkit.runner.child.process import can_copy
    from raftkit.suite import load_suite

    if can_copy():
        load_harness()
    for module in (*PLUGIN_MODULES, *(XDIST_MODULES if jobs > 1 else ())):
        importlib.import_module(module)
    for suite in {test.suite for test in tests}:
        load_suite(Path(suite).resolve())


@contextmanager
def _processes(jobs: int) -> Iterator[None]:
    """Start the processes that run the tests, and give pytest its environment."""
    from raftkit.runner.child.client import prestarted

    if jobs == 1:
        with prestarted(1), without_user_pytest_config():
            yield
    else:
        from raftkit.pytest_plugin.forked_workers import forked_workers

        with without_user_pytest_config(), forked_workers(jobs):
            yield


def _arguments(chosen: ChosenRuns, jobs: int, fail_fast: bool) -> list[str]:
    root = chosen.root
    arguments = [
        *("-c", os.devnull, "--rootdir", root, "--noconftest", "-p", "raftkit.pytest_plugin"),
        *("--confcutdir", root),  # else pytest lists every folder above the suites
        "--assert=plain",  # else pytest reads the file lists of all installed packages
    ]
    for plugin in UNUSED_PLUGINS:
        arguments += ["-p", f"no:{plugin}"]
    if jobs > 1:
        arguments += ["-p", "xdist.plugin", "-n", str(jobs), "--dist", "load", "--maxschedchunk", "1"]
    if fail_fast:
        arguments.append("-x")
    return arguments + [f"{Path(test.suite).resolve()}::{test.id}" for test, _ in chosen.tests]
