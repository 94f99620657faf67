"""How a printed command names a run or a failure, so that it still leads there later, and from a subfolder."""

import hashlib
import os
import re
import shlex
import stat
from collections.abc import Iterator
from pathlib import Path

from raftkit.support.paths import RUNS, SUITE_SUFFIXES, file_in, suite_argument

_LETTERS = "bcdfghjkmnpqrstvwxz"
"""Without vowels, a failure's id is no word, and so hardly the name of a folder."""
_SIGNS = _LETTERS + "23456789"
FAILURE_ID = re.compile(f"[{_LETTERS}][{_SIGNS}]{{4}}")
"""One of ten million, such as ``k7x2m``. Three commands with it fit into a row of 80 columns."""


def failure_id(run: str, case: str) -> str:
    """Return the id of a test's folder. It follows from the names alone, so runs of every release have ids."""
    first, *others = hashlib.sha256(os.fsencode(f"{run}/{case}")).digest()[:5]
    return _LETTERS[first % len(_LETTERS)] + "".join(_SIGNS[byte % len(_SIGNS)] for byte in others)


def _project_folders() -> Iterator[Path]:
    """Yield the current folder and those above it, up to the root of its git repository.

    A stored run names code that ``raftkit why`` executes. So the search ends before a folder in which another user
    could have put one, such as ``/tmp``.
    """
    yield Path()
    folder = Path.cwd()
    while not os.path.exists(folder / ".git") and folder != folder.parent and _is_ours(folder.parent):
        folder = folder.parent
        yield folder


def _is_ours(folder: Path) -> bool:
    try:
        status = folder.stat()
    except OSError:
        return False
    return status.st_uid == os.geteuid() and not status.st_mode & stat.S_IWOTH


def runs_folders() -> list[Path]:
    """Return the folders ``.raftkit/runs`` that can be seen from here, the nearest first; at least one."""
    here, *above = (folder / RUNS for folder in _project_folders())
    found = [*([here] if os.path.isdir(here) else []), *(runs for runs in above if _is_ours(runs))]
    return found or [here]


def find_path(name: str) -> Path:
    """Return a path that a command has printed, here or in a folder above, such as ``mine`` after ``-o mine``."""
    paths = (runs.parent.parent / name for runs in (RUNS, *runs_folders()))
    return next(filter(os.path.exists, paths), Path(name))


def run_argument(folder: Path, case: str = "") -> str:
    """Return how a command names a run, or a test in it: by its id, or by its path if ``-o`` has put it elsewhere."""
    if folder.parent.resolve() in map(Path.resolve, runs_folders()):
        return failure_id(folder.name, case) if case else shlex.quote(folder.name)
    if folder.is_relative_to(Path.cwd()):
        folder = folder.relative_to(Path.cwd())
    return shlex.quote(str(folder / case))


def current_folder() -> str:
    """Return the current folder for JSON, which cannot hold a name that is not UTF-8."""
    return os.fsencode(os.getcwd()).decode("utf-8", "replace")


def command_from_here(command: str, started_in: str) -> str:
    """Return a command that was worded in another folder, with the paths that its suites and its code have here."""
    if started_in in ("", current_folder()):
        return command
    try:
        words = shlex.split(command)
    except ValueError:  # the stored command is damaged
        return command
    for place, word in enumerate(words):
        words[place] = word_from_here(word, started_in, is_implementation=words[place - 1] == "--impl")
    return shlex.join(words)


def word_from_here(word: str, started_in: str, *, is_implementation: bool) -> str:
    """Return a word of a command with the path that it has here. Any word that names no file stays as it is."""
    if os.path.isabs(word):
        return word
    absolute_word = os.path.join(started_in, word)
    file = file_in(absolute_word)
    if not os.path.exists(file):
        return word

    class_or_test = absolute_word.removeprefix(file)
    if is_implementation:
        return os.path.relpath(file) + class_or_test
    # A folder there may happen to be called "test" or "2A", which the command does not mean.
    is_suite = file.lower().endswith(SUITE_SUFFIXES) or word.startswith(("./", "../"))
    return suite_argument(os.path.relpath(file)) + class_or_test if is_suite else word
