"""Keeps the user's pytest plugins and options out of a run of suites."""

import os
from collections.abc import Iterator, Mapping
from contextlib import contextmanager

UNUSED_PLUGINS = (
    *(
        "cacheprovider",
        "capture",
        "debugging",
        "doctest",
        "faulthandler",
        "junitxml",
        "legacypath",
        "logging",
    ),
    *("monkeypatch", "pastebin", "python", "recwarn", "setuponly", "setupplan", "stepwise", "subtests"),
    *("terminal", "threadexception", "tmpdir", "unittest", "unraisableexception", "warnings"),
)
"""Parts of pytest that a run of suites does without: it starts faster, and owns its output."""


@contextmanager
def without_user_pytest_config() -> Iterator[None]:
    """Keep the user's pytest plugins and options out of a run of suites."""
    wanted = {
        "PYTEST_ADDOPTS": None,
        "PYTEST_PLUGINS": None,
        "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1",
        "PYTHONSAFEPATH": "1",  # for workers: a file here, say queue.py, must not hide a module
    }
    kept = {name: os.environ.get(name) for name in wanted}
    _set_environment(wanted)
    try:
        yield
    finally:
        _set_environment(kept)


def _set_environment(values: Mapping[str, str | None]) -> None:
    for name, value in values.items():
        os.environ.pop(name, None)
        if value is not None:
            os.environ[name] = value
