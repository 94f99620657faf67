"""Declares the options of plain pytest, and finds out whether its arguments name suites.

``option_values.py`` parses the options. ``raftkit test`` uses none of them. Names such as ``--seed`` are common in
other projects. So the options exist only if pytest is given suites, and only if no other plugin has declared them.
``--trace`` belongs to pytest's debugger, which is why ours is ``--trace-dir``.
"""

import os
from collections.abc import Collection, Iterable, Iterator, Sequence
from itertools import pairwise
from pathlib import Path
from typing import Any

import pytest

from raftkit.support.paths import suites_dir
from raftkit.support.suite_files import has_suite_suffix, is_suite, read_beginning

NO_FIELD_CHECKS = "pytest does not check state invariants; `raftkit test --oracles all` does"

_METAVARS = {
    "--impl": "SPEC",
    "--seed": "N",
    "--seeds": "LIST",
    "--test-limit": "TIME",
    "--total-limit": "TIME",
    "--cpu-limit": "TIME",
    "--memory-limit": "SIZE",
    "--latency": "TIME",
    "--trace-dir": "DIR",
    "--result-json": "FILE",
}
_FLAGS = (
    "--isolate",
    "--apart",
    "--preempt",
    "--no-held-calls",
    "--replace-persister",
    "--race",
    "--fail-on-warnings",
    "--check-determinism",
    "--live-logs",
)
_TYPED_OPTIONS = ("--oracles", "--clock", "--disk", "--clock-factor", "--schedule")
"""pytest's parser checks the values of these itself."""
_OPTIONS = (*_METAVARS, *_FLAGS, *_TYPED_OPTIONS)


def add_options(parser: pytest.Parser, taken: Collection[str] = ()) -> None:
    """Declare the options, except those whose names are ``taken`` by the project's conftest.py or another plugin."""
    from raftkit.model import (  # other projects do not pay for this import
        Clock,
        DiskModel,
        OracleSet,
    )

    attributes: dict[str, dict[str, Any]] = {
        "--oracles": {"choices": [oracles.value for oracles in OracleSet]},
        "--clock": {"choices": [clock.value for clock in Clock]},
        "--disk": {"choices": [disk.value for disk in DiskModel]},
        "--clock-factor": {"type": int, "metavar": "N"},
        "--schedule": {"type": int, "metavar": "N"},
    }
    for name, metavar in _METAVARS.items():
        attributes[name] = {"metavar": metavar}
    for name in _FLAGS:
        attributes[name] = {"action": "store_true"}

    help_texts = _help_texts()
    group = parser.getgroup("raftkit", "Raft implementations in virtual time (raftkit)")
    for name in _OPTIONS:
        if name not in taken:
            group.addoption(name, dest=_dest(name), help=help_texts[name], **attributes[name])


def _help_texts() -> dict[str, str]:
    from raftkit.sessions.options import RUN_OPTIONS, USUAL_LIMITS, WHICH_ORACLES

    return {
        **RUN_OPTIONS,
        **{name: f"{RUN_OPTIONS[name]} Default: {usual}." for name, usual in USUAL_LIMITS.items()},
        "--oracles": f"{WHICH_ORACLES} {NO_FIELD_CHECKS}.",
        "--trace-dir": "Write the trace of every test to DIR.",
        "--result-json": "Write the results to FILE as JSON, and update it while tests run.",
        "--live-logs": "Print the implementation's log messages. Does not work with pytest-xdist's -n.",
    }


def are_wanted(arguments: Sequence[str], start_folder: Path, *, has_project: bool = False) -> bool:
    """Whether to declare the options: for the help, if the plugin is named, or if one is given with suites.

    Args:
        has_project: Whether there may be a project's settings, which can name suites, too.
    """
    given_names = {argument.partition("=")[0] for argument in arguments}
    if not given_names.isdisjoint({"-h", "--help"}):
        return True
    if any("raftkit.pytest_plugin" in text for text in (*arguments, os.environ.get("PYTEST_PLUGINS", ""))):
        return True
    if given_names.isdisjoint(_OPTIONS):
        return False
    if has_project:
        return True

    # A worker must answer as the controller did. But the controller has since created the folders of these two
    # options, which would now look like folders with tests.
    paths = []
    for previous, argument in pairwise(["", *arguments]):
        if previous not in ("--basetemp", "--trace-dir"):
            paths.append(argument)
    return names_suites(paths, start_folder, has_raftkit_option=True)


def taken_names(parser: pytest.Parser) -> set[str]:
    """Return the option names that other plugins have declared; pytest has no public API for this."""
    names: set[str] = set()
    for group in (parser._anonymous, *parser._groups):
        for option in group.options:
            names.update(option.names())
    return names


def has_options(config: pytest.Config) -> bool:
    """Whether any of the options with a free value was given, such as ``--impl`` or ``--seed``."""
    return any(given_value(config, name) is not None for name in _METAVARS)


def asks_for_field_checks(config: pytest.Config) -> bool:
    """Whether the user has typed ``--oracles all``. That means more to ``raftkit test`` than pytest can do."""
    return bool(given_value(config, "--oracles") == "all")


def given_value(config: pytest.Config, name: str) -> Any:
    """Return an option's value; None if it was not given, or not even declared."""
    return config.getoption(_dest(name), None)


def _dest(name: str) -> str:
    return "raftkit_" + name.removeprefix("--").replace("-", "_")


# Whether the arguments name suites is asked before pytest has collected anything, and in every project in which raftkit
# is installed. So the answer must be quick.

MOST_FOLDERS = 500
"""How many folders are searched below each argument."""


def names_suites(arguments: Iterable[str], start_folder: Path, *, has_raftkit_option: bool = False) -> bool:
    """Whether the arguments name a suite, or a folder with one.

    Args:
        arguments: Files, folders and options.
        start_folder: The folder in which pytest was started.
        has_raftkit_option: Whether one of the options has a name such as ``--impl``. Only then is a longer search worth
            its time: in subfolders, and in ``start_folder`` if no place is named.
    """
    folders = []
    names_other_yaml = False
    for argument in arguments:
        if argument.startswith("-"):
            continue
        path = start_folder / argument.partition("::")[0]
        if os.path.isdir(path):
            folders.append(path)
        elif is_named_suite(path):
            return True
        elif has_suite_suffix(path):
            names_other_yaml = True
        # Any other argument is a test in Python, or the value of an option.

    if has_raftkit_option and not (folders or names_other_yaml):
        folders = [start_folder]
    for folder in folders:
        for file in _files(folder, in_subfolders=has_raftkit_option):
            if is_found_suite(file, is_expected=has_raftkit_option):
                return True
    return False


def is_named_suite(path: Path) -> bool:
    """Whether a file on the command line is a suite. As for ``raftkit test``, it may have any suffix."""
    if path.suffix == ".py":
        return False
    # A file with another suffix is more likely meant for another plugin, such as doctest.
    return is_suite(read_beginning(path) or "", is_expected=has_suite_suffix(path))


def is_found_suite(path: Path, *, is_expected: bool) -> bool:
    """Whether a file that was found in a folder is a suite. It ``is_expected`` if the user has asked for suites."""
    if not has_suite_suffix(path):
        return False
    text = read_beginning(path) or ""
    if not is_suite(text, is_expected=True):
        return False
    if is_expected or is_suite(text):
        return True
    # A key is missing, so this is either a suite with a mistake or another tool's file.
    from raftkit.suite import has_test_with_steps  # slow to import

    return has_test_with_steps(text)


def with_included_suites(arguments: list[str], start_folder: Path) -> list[str]:
    """Let ``suites/2A.yaml`` mean the suite that comes with raftkit, if the user's folder has no such file."""
    return [_with_included_suite(argument, start_folder) for argument in arguments]


def _with_included_suite(argument: str, start_folder: Path) -> str:
    file = argument.partition("::")[0]
    if not (file.startswith("suites/") and has_suite_suffix(Path(file))):
        return argument
    if os.path.exists(start_folder / file):
        return argument
    installation = suites_dir().parent
    if not os.path.isfile(installation / file):
        return argument
    # pytest refuses a path with `[` or `::`. If raftkit is installed within the project, a relative path has neither,
    # whatever the project's folder is called.
    return f"./{os.path.relpath(installation, start_folder)}/{argument}"


def _files(top_folder: Path, *, in_subfolders: bool) -> Iterator[Path]:
    for count, (folder, subfolders, files) in enumerate(os.walk(top_folder)):
        for name in sorted(files):
            yield Path(folder, name)
        if not in_subfolders or count == MOST_FOLDERS:
            return
        # os.walk enters only the subfolders that stay in this list.
        subfolders[:] = sorted(name for name in subfolders if not name.startswith("."))
