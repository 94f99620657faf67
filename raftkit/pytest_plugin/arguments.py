"""Finds out whether pytest's arguments name suites, before pytest has collected anything.

pytest asks this in every project in which raftkit is installed, so it must be quick.
"""

import os
from collections.abc import Iterable, Iterator
from pathlib import Path

from raftkit.support.paths import suites_dir
from raftkit.support.suite_files import has_suite_suffix, is_suite, read_beginning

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
