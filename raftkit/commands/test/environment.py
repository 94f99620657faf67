"""Keeps the user's pytest plugins and options out of ``raftkit test``."""

import os
from collections.abc import Iterator, Mapping
from contextlib import contextmanager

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
