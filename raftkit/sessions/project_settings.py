"""Reads and checks a project's settings: ``[tool.raftkit]`` in ``pyproject.toml``, or ``raftkit.toml``.

A key is the name of an option, and its value becomes the text that one would type. ``raftkit/cli/defaults.py`` makes
the options' defaults of them, and ``raftkit/pytest_plugin/project.py`` does that for pytest.

Settings come with code that may not be trusted, such as a submission. So no key names an output or a cluster, or
changes isolation.
"""

import os
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any, TypeAlias

from raftkit.course.name_filter import parse_go_pattern, parse_keywords
from raftkit.course.names import own_part
from raftkit.errors import RaftkitError
from raftkit.model import Profile
from raftkit.sessions.options import parse_job_count, parse_run_count
from raftkit.support.decoding import unicode_text
from raftkit.support.option_values import parse_duration, parse_size
from raftkit.support.paths import (
    SUITE_SUFFIXES,
    file_in,
    impls_dir,
    split_test_name,
    suite_argument,
    suites_dir,
)
from raftkit.support.project import COMMANDS_WITH_SETTINGS, OWN_SETTINGS, settings_candidates

Value: TypeAlias = str | bool | list[str]

MACHINE_KEYS = frozenset({"cpu-limit", "memory-limit", "jobs"})
"""These protect the machine. So they do not count with ``--isolate``, which says that the project is not trusted."""
LARGEST_BYTES = 1 << 20


class SettingsError(RaftkitError):
    """The settings are refused."""

    def __init__(self, file: Path, message: str) -> None:
        super().__init__(f"{os.path.relpath(file)}: {message}")


@dataclass(frozen=True, slots=True, kw_only=True)
class ProjectSettings:
    """The settings that hold for one command.

    Attributes:
        values: By key, the value of the command's own table, or else that for all commands.
        full_keys: By key, its name in messages, such as "tool.raftkit.stress.runs".
        own_keys: The keys in the command's own table.
    """

    file: Path
    values: dict[str, Value]
    full_keys: dict[str, str]
    own_keys: frozenset[str]

    def refusal(self, key: str, reason: str) -> SettingsError:
        """Return the error for a key that the command cannot use."""
        return SettingsError(self.file, f"{self.full_keys[key]}: {reason}")

    def value_from_here(self, key: str) -> Any:
        """Return a value as one would type it in the current folder: in the file, paths are relative to the file.

        Raises:
            SettingsError: It names an implementation or a test that does not exist.
        """
        value: Any = self.values[key]
        try:
            if key == "impl":
                return _implementation_from_here(value, self.file.parent)
            if key == "tests":
                return _tests_from_here(value, self.file.parent)
        except RaftkitError as error:
            raise self.refusal(key, str(error).removeprefix("ContractError: ")) from None
        return value

    def first_line(self, used_keys: list[str]) -> str:
        """Return the line that names the file, and those of its keys that this command uses."""
        return f"settings: {os.path.relpath(self.file)} ({', '.join(used_keys) or 'none used'})"


def read_settings(command: str, folder: Path | None = None) -> ProjectSettings | None:
    """Return the settings for a command in a folder, by default the current one; None if there are none.

    Raises:
        SettingsError: The file is not well formed, or has an unknown key or a wrong value, for whichever command.
    """
    for file in settings_candidates(folder or Path.cwd()):
        prefix = "" if file.name == OWN_SETTINGS else "tool.raftkit."
        table = _read_table(file)
        if table is None:
            continue

        command_tables = {}
        for name in COMMANDS_WITH_SETTINGS:
            if isinstance(table.get(name), dict):
                command_tables[name] = table.pop(name)
        values = _checked(table, file, prefix)
        own_values: dict[str, Value] = {}
        for name, command_table in command_tables.items():
            checked_table = _checked(command_table, file, f"{prefix}{name}.")
            if name == command:
                own_values = checked_table

        full_keys = {key: prefix + key for key in values}
        full_keys |= {key: f"{prefix}{command}.{key}" for key in own_values}
        return ProjectSettings(
            file=file, values=values | own_values, full_keys=full_keys, own_keys=frozenset(own_values)
        )
    return None


# --- the file ---


def _read_table(file: Path) -> dict[str, Any] | None:
    """Return the table with the settings; None for a ``pyproject.toml`` without one."""
    import tomllib  # only projects with settings pay for this import

    try:
        if file.stat().st_size > LARGEST_BYTES:
            raise SettingsError(file, "the file is larger than 1 MiB")
        document = tomllib.loads(unicode_text(file.read_bytes()))
    except OSError as error:
        raise SettingsError(file, f"the file cannot be read: {error.strerror}") from None
    except UnicodeDecodeError:
        raise SettingsError(file, "the file is not in UTF-8: save it with that encoding") from None
    except (ValueError, RecursionError) as error:
        raise SettingsError(file, f"this is not valid TOML: {error}") from None

    match document:
        case {"tool": {"raftkit": _}} if file.name == OWN_SETTINGS:
            raise SettingsError(file, "tool.raftkit: in this file, write the keys without that prefix")
        case _ if file.name == OWN_SETTINGS:
            return document
        case {"tool": {"raftkit": dict(table)}}:
            return table
        case {"tool": {"raftkit": _}}:
            raise SettingsError(file, "tool.raftkit: this must be a table: write [tool.raftkit]")
    return None


def _checked(table: dict[str, Any], file: Path, prefix: str) -> dict[str, Value]:
    values = {}
    for key, value in table.items():
        if key not in _READERS:
            raise SettingsError(file, f"{prefix}{key}: {_advice_on_unknown(key, value)}")
        try:
            values[key] = _READERS[key](value)
        except ValueError as error:
            raise SettingsError(file, f"{prefix}{key}: {error}") from None
    return values


def _advice_on_unknown(key: str, value: object) -> str:
    from difflib import get_close_matches

    if isinstance(value, dict):
        return f"there is no such table\n  try: choose from {', '.join(COMMANDS_WITH_SETTINGS)}"
    if close := get_close_matches(key, _READERS, n=1, cutoff=0.75):
        return f"there is no such setting\n  try: did you mean `{close[0]}`?"
    return f"there is no such setting\n  try: choose from {', '.join(_READERS)}"


# --- values ---


def _string(parse: Callable[[str], object] = str) -> Callable[[object], str]:
    """Return the reader of a string that an option's own parser accepts."""

    def read(value: object) -> str:
        if not isinstance(value, str) or not value.strip():
            raise ValueError(f"{value!r} is not allowed: write a string that is not empty, in quotes")
        parse(value)
        return value

    return read


def _quantity(parse: Callable[[str], object]) -> Callable[[object], str]:
    """Return the reader of a value that may also be a number, as in ``runs = 200``."""
    return lambda value: _string(parse)(str(value))


def _names(value: object) -> list[str]:
    if not isinstance(value, list) or not value:
        raise ValueError(f'{value!r} is not a list of tests: write, for example, ["2A", "tests/raft"]')
    return [_string()(name) for name in value]


def _flag(value: object) -> bool:
    if isinstance(value, bool):
        return value
    raise ValueError(f"{value!r} is not allowed: write true or false, without quotes")


def _parse_profile(text: str) -> None:
    if text not in list(Profile):
        raise ValueError(f"{text!r} is not a profile: choose from {', '.join(Profile)}")


_READERS: dict[str, Callable[[object], Value]] = {
    "impl": _string(),
    "tests": _names,
    "profile": _string(_parse_profile),
    "k": _string(parse_keywords),
    "run": _string(parse_go_pattern),
    "no-storm": _flag,
    "test-limit": _quantity(parse_duration),
    "total-limit": _quantity(parse_duration),
    "cpu-limit": _quantity(parse_duration),
    "memory-limit": _quantity(parse_size),
    "for": _quantity(parse_duration),
    "runs": _quantity(parse_run_count),
    "jobs": _quantity(parse_job_count),
}
KEYS = frozenset(_READERS)


# --- paths ---


def _implementation_from_here(named: str, folder: Path) -> str:
    from raftkit.contract import locate

    if os.path.exists(file_in(os.path.join(folder, named))):
        return os.path.relpath(folder / named)
    # It is a module, or comes with raftkit. A module may be found only from the project's folder.
    location = locate(named, impls=impls_dir(), cwd=folder)
    is_in_project = location.path.is_relative_to(folder) and not location.path.is_relative_to(impls_dir())
    return os.path.relpath(location.spec) if is_in_project else named


def _tests_from_here(names: list[str], folder: Path) -> list[str]:
    from raftkit.suite import find_tests

    names = [_test_from_here(name, folder) for name in names]
    find_tests(names, suites_dir=suites_dir())  # it refuses a name that means nothing
    return names


def _test_from_here(name: str, folder: Path) -> str:
    # As on the command line, a folder of the project that is called 2A or chaos must be written ./2A.
    if _is_bundled(split_test_name(name)[0]):
        return name
    path = file_in(os.path.join(folder, name))
    if os.path.exists(path) or "/" in name or path.lower().endswith(SUITE_SUFFIXES):
        return suite_argument(os.path.relpath(folder / name))
    return name


def _is_bundled(suite: str) -> bool:
    if suite.startswith(("/", ".")):
        return False
    path = suites_dir() / suite.lower()
    return bool(own_part(suite)) or os.path.isdir(path) or os.path.isfile(f"{path}.yaml")
