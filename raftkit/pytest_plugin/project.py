"""A project's settings under plain pytest, which takes those of ``raftkit test``."""

import os
from collections.abc import Iterator
from itertools import groupby
from pathlib import Path
from typing import Any

import pytest

from raftkit.course.name_filter import parse_go_pattern, parse_keywords
from raftkit.model import Profile
from raftkit.pytest_plugin.handover import plan_from_command
from raftkit.pytest_plugin.options import given_value
from raftkit.runs.options import USUAL_LIMITS
from raftkit.runs.project_settings import MACHINE_KEYS, ProjectSettings, SettingsError, read_settings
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
        from raftkit.runs.service_settings import keys_unfit_for_service  # slow to import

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
    if plan_from_command(config) is not None:
        return []  # `raftkit test` has named them
    project = _project_of(config)
    if project is None:
        return []
    used_keys = [key for key in project.values if _is_used(config, key)]
    return [f"raftkit: {project.first_line(used_keys)}"]


def add_tests(session: pytest.Session, items: list[pytest.Item]) -> None:
    """Add the items of the settings' tests, unless pytest has found their files by itself."""
    names = setting(session.config, "tests")
    if names is None:
        return
    from raftkit.suite import find_tests  # slow to import

    found_files = {item.path.resolve() for item in items}
    tests = find_tests(names, suites_dir=suites_dir())
    for file, tests_of_file in groupby(tests, lambda test: Path(test.suite).resolve()):
        if file not in found_files and not _is_ignored(session.config, file):
            items += _collect(session, file, {test.id for test in tests_of_file})


def _is_ignored(config: pytest.Config, file: Path) -> bool:
    """Whether ``--ignore``, ``--ignore-glob`` or a conftest.py excludes a file. pytest's hook looks at no parent."""
    ignored_paths = [Path(path).resolve() for path in config.getoption("ignore") or ()]
    if any(file.is_relative_to(path) for path in ignored_paths):
        return True
    return bool(config.hook.pytest_ignore_collect(collection_path=file, config=config))


def _collect(session: pytest.Session, file: Path, test_ids: set[str]) -> Iterator[pytest.Item]:
    from raftkit.pytest_plugin.collection import SuiteFile

    # A file outside pytest's root folder would get no name at all. These names also work as arguments.
    if file.is_relative_to(suites_dir()):
        node_id = f"suites/{file.relative_to(suites_dir())}"
    else:
        node_id = os.path.relpath(file, session.config.rootpath)
    collector = SuiteFile.from_parent(session, path=file, nodeid=node_id)
    items = [item for item in collector.collect() if item.run.test in test_ids]
    # pytest counts the items of these reports.
    report = pytest.CollectReport(collector.nodeid, "passed", longrepr=None, result=list(items))
    session.config.hook.pytest_collectreport(report=report)
    yield from items


def deselect_tests(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Remove the runs that the settings' profile and filters leave out."""
    from raftkit.pytest_plugin.items import SuiteItem
    from raftkit.runs.profiles import is_skipped

    profile = Profile(setting(config, "profile") or Profile.LAB)
    filters = []
    if keyword := setting(config, "k"):
        filters.append(parse_keywords(keyword))
    if pattern := setting(config, "run"):
        filters.append(parse_go_pattern(pattern))
    # As in `raftkit test`, a profile skips no test that is named by itself.
    names = [*config.args, *(setting(config, "tests") or ())]
    named_ids = {name.rpartition("::")[2].partition("[")[0] for name in names}

    def is_left_out(item: pytest.Item) -> bool:
        if not isinstance(item, SuiteItem):
            return False
        run = item.run
        if is_skipped(profile, run.suite, run.test) and run.test not in named_ids:
            return True
        return not all(fits(f"{run.test} {run.title}") for fits in filters)

    if left_out := [item for item in items if is_left_out(item)]:
        config.hook.pytest_deselected(items=left_out)
        items[:] = [item for item in items if not is_left_out(item)]
