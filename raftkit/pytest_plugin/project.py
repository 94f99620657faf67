"""A project's settings under plain pytest, which takes those of ``raftkit test``."""

import os
from pathlib import Path
from typing import Any

import pytest

from raftkit.pytest_plugin.options import given_value
from raftkit.sessions.options import USUAL_LIMITS
from raftkit.sessions.project_settings import MACHINE_KEYS, ProjectSettings, SettingsError, read_settings
from raftkit.support.paths import suites_dir

_PROJECT = pytest.StashKey["ProjectSettings | None"]()
_KEYS_OF_OPTIONS = ("impl", *(name.removeprefix("--") for name in USUAL_LIMITS))
_KEYS_WITHOUT_ARGUMENTS = ("tests", "k", "run")


def _project_of(config: pytest.Config) -> ProjectSettings | None:
    if _PROJECT not in config.stash:
        try:
            config.stash[_PROJECT] = read_settings("test")
        except SettingsError as error:
            raise pytest.UsageError(str(error)) from None
    return config.stash[_PROJECT]


def _is_used(config: pytest.Config, key: str) -> bool:
    """Whether a setting counts. pytest has its own ways to repeat tests, and to run them in parallel."""
    if key in _KEYS_OF_OPTIONS:
        is_untrusted = key in MACHINE_KEYS and given_value(config, "--isolate")
        if is_untrusted or given_value(config, f"--{key}") is not None:
            return False
    elif key in _KEYS_WITHOUT_ARGUMENTS:
        is_replaced = key == "k" and config.getoption("keyword")
        if is_replaced or config.args_source is pytest.Config.ArgsSource.ARGS:
            return False
    elif key != "profile":
        return False

    if key in ("impl", "tests") and (project := _project_of(config)):
        from raftkit.sessions.service_settings import keys_unfit_for_service  # slow to import

        return key not in keys_unfit_for_service(project, given_value(config, "--impl") or "")
    return True


def refuse_other_project(config: pytest.Config, suite: Path) -> None:
    """Refuse a suite whose own project names a Raft, if this session has not read that project's settings.

    Raises:
        pytest.UsageError: Another Raft could pass in the place of that one.
    """
    if given_value(config, "--impl") or suite.is_relative_to(suites_dir()):
        return
    try:
        own_project = read_settings("test", suite.resolve().parent)
    except SettingsError as error:
        raise pytest.UsageError(str(error)) from None
    if own_project is None or "impl" not in own_project.values or own_project == _project_of(config):
        return
    raise pytest.UsageError(
        f"{suite.name} belongs to the project of {os.path.relpath(own_project.file)}: "
        "run pytest in that project, or give --impl"
    )


def setting(config: pytest.Config, key: str) -> Any:
    """Return the value of a setting; None if there is none, or the command line overrules it.

    Raises:
        pytest.UsageError: The settings are refused.
    """
    if not _is_used(config, key):
        return None
    project = _project_of(config)
    if project is None or key not in project.values:
        return None
    try:
        return project.value_from_here(key)
    except SettingsError as error:
        raise pytest.UsageError(str(error)) from None


def header_lines(config: pytest.Config) -> list[str]:
    """Return the line that names the settings, if there are any."""
    project = _project_of(config)
    if project is None:
        return []
    used_keys = [key for key in project.values if _is_used(config, key)]
    return [f"raftkit: {project.first_line(used_keys)}"]
