"""Starts pytest for ``raftkit test``, and keeps the user's pytest plugins and options out of it.

pytest's arguments only set up pytest itself, and name no test. The settings and the plan go as values, through
``Handover``. pytest then calls the hooks in ``raftkit/pytest_plugin/__init__.py``.
"""

import importlib
import os
from collections.abc import Iterator, Mapping
from contextlib import contextmanager

import pytest

from raftkit.commands.test.reporter import Reporter
from raftkit.pytest_plugin.controller import controller_of
from raftkit.pytest_plugin.handover import Handover
from raftkit.runner.child.client import prestarted
from raftkit.runner.child.main import load_harness
from raftkit.runner.child.process import can_copy
from raftkit.sessions.test_session.results import SessionResults

UNUSED_PLUGINS = (
    "cacheprovider",
    "capture",
    "debugging",
    "doctest",
    "faulthandler",
    "junitxml",
    "legacypath",
    "logging",
    "monkeypatch",
    "pastebin",
    "python",
    "recwarn",
    "setuponly",
    "setupplan",
    "stepwise",
    "subtests",
    "terminal",
    "threadexception",
    "tmpdir",
    "unittest",
    "unraisableexception",
    "warnings",
)
"""pytest's built-in plugins that ``raftkit test`` turns off. Without them, pytest starts faster and prints nothing."""

_PYTEST_VARIABLES = {
    "PYTEST_ADDOPTS": None,
    "PYTEST_PLUGINS": None,
    "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1",
}
"""The environment in which pytest runs. None removes a variable."""


def run_pytest(handover: Handover, reporter: Reporter, *, jobs: int, max_failures: int) -> int:
    """Make the runs of the plan, and return pytest's exit status.

    Raises:
        KeyboardInterrupt: pytest handles one Ctrl-C during its session, but not a second, and none before or after it.
    """
    preload_modules(jobs)
    with _pytest_processes(jobs):
        return int(pytest.main(_pytest_arguments(jobs, max_failures), plugins=[handover, reporter]))


def results_of(handover: Handover) -> SessionResults | None:
    """Return the results, or None if pytest has ended before it configured its plugins."""
    controller = controller_of(handover.config) if handover.config else None
    return controller.results if controller else None


def close_interrupted(handover: Handover) -> SessionResults:
    """Close the results after Ctrl-C, which may have kept pytest from doing so, and return them.

    Raises:
        KeyboardInterrupt: It came before pytest had started, so there is nothing to report.
    """
    controller = controller_of(handover.config) if handover.config else None
    if controller is None:
        raise KeyboardInterrupt
    controller.close(is_interrupted=True)
    assert controller.results is not None, "an interrupted session always gets a record"
    return controller.results


def preload_modules(jobs: int) -> None:
    """Import what workers and runner children need. They are forks of this process, so each would do it again."""
    if can_copy():
        load_harness()
    if jobs > 1:
        importlib.import_module("xdist.plugin")
        importlib.import_module("xdist.remote")


@contextmanager
def _pytest_processes(jobs: int) -> Iterator[None]:
    """Fork the processes that pytest will need, which is safe only before it starts a thread."""
    if jobs == 1:
        # This process is the only worker. Its runner child is forked first, and so keeps the user's environment.
        with prestarted(1), without_user_pytest_config():
            yield
    else:
        from raftkit.commands.test.forked_workers import forked_workers  # slow to import

        # Each worker runs pytest, and so must be forked within pytest's environment.
        with without_user_pytest_config(), forked_workers(jobs):
            yield


def _pytest_arguments(jobs: int, max_failures: int) -> list[str]:
    # The user's pytest.ini and conftest.py are about their own tests, and must not change these.
    arguments = ["-c", os.devnull, "--noconftest"]
    # To rewrite assertions, pytest would read the file lists of all installed packages.
    arguments += ["--assert=plain"]
    arguments += ["-p", "raftkit.pytest_plugin"]
    for plugin in UNUSED_PLUGINS:
        arguments += ["-p", f"no:{plugin}"]
    if jobs > 1:
        arguments += ["-p", "xdist.plugin", "-n", str(jobs), "--dist", "load"]
    if max_failures:
        arguments.append(f"--maxfail={max_failures}")
    return arguments


@contextmanager
def without_user_pytest_config() -> Iterator[None]:
    """Set pytest's environment variables for the duration of a block."""
    old_values = {name: os.environ.get(name) for name in _PYTEST_VARIABLES}
    _set_environment(_PYTEST_VARIABLES)
    try:
        yield
    finally:
        _set_environment(old_values)


def _set_environment(values: Mapping[str, str | None]) -> None:
    for name, value in values.items():
        if value is None:
            os.environ.pop(name, None)
        else:
            os.environ[name] = value
