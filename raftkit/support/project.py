"""Finds the project around a folder: its settings file, and its top folders.

pytest asks for the settings file in every project in which raftkit is installed, so this module imports little.
"""

import os
import stat
from collections.abc import Iterator
from pathlib import Path

from raftkit.support.suite_files import read_beginning

OWN_SETTINGS = "raftkit.toml"
PYPROJECT = "pyproject.toml"
COMMANDS_WITH_SETTINGS = ("test", "gotest", "stress", "chaos", "explore", "shrink", "bisect", "perf")
"""The commands that read the settings. Each can have a table of its own."""
_REPOSITORY_MARKS = (".git", ".hg")
_PROJECT_MARKS = (*_REPOSITORY_MARKS, OWN_SETTINGS, PYPROJECT, "setup.py", "go.mod", "raft.py")


def settings_candidates(here: Path) -> Iterator[Path]:
    """Yield the files that may have the settings for a folder, in the order in which ruff and uv try theirs."""
    for folder in _upward(here):
        if os.path.isfile(folder / OWN_SETTINGS):
            yield folder / OWN_SETTINGS
        if os.path.isfile(folder / PYPROJECT):
            text = read_beginning(folder / PYPROJECT)
            # Most such files are only for other tools, and are not parsed. One that cannot be read may have settings.
            if text is None or "raftkit" in text:
                yield folder / PYPROJECT


def project_tops(here: Path) -> Iterator[Path]:
    """Yield the top folder of the project that a folder is in, and then those of the projects around that one."""
    home = Path(os.path.realpath(os.path.expanduser("~")))
    for folder in _upward(here):
        # Many people keep their dot files in git. That does not make one project of all their folders.
        if home.is_relative_to(folder):
            return
        if _has_any(folder, _PROJECT_MARKS):
            yield folder
        if _has_any(folder, (OWN_SETTINGS,)):
            return


def _has_any(folder: Path, names: tuple[str, ...]) -> bool:
    return any(os.path.exists(folder / name) for name in names)


def _upward(here: Path) -> Iterator[Path]:
    """Yield a folder, and those of its parents that may belong to its project."""
    for folder in (here, *here.parents):
        # In a shared folder such as /tmp, any user could plant code to be run.
        if folder != here and folder.stat().st_mode & stat.S_ISVTX:
            return
        yield folder
        # A student's clone within the teacher's repository must not get the teacher's Raft.
        if _has_any(folder, _REPOSITORY_MARKS):
            return
