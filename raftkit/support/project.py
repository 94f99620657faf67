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
COMMANDS_WITH_SETTINGS = ("test", "gotest", "stress", "chaos", "explore", "shrink", "bisect")
"""The commands that read the settings. Each can have a table of its own."""
_OUTER_MARKS = (".git", ".hg", OWN_SETTINGS)
"""Nothing above a folder with one of these belongs to the project."""
_INNER_MARKS = (PYPROJECT, "setup.py", "go.mod", "raft.py")
"""These mark a project, too, but it may be a part of a larger one."""


def settings_candidates(here: Path) -> Iterator[Path]:
    """Yield the files that may have the settings for a folder, in the order in which ruff and uv try theirs."""
    for folder in _upward(here):
        if os.path.isfile(folder / OWN_SETTINGS):
            yield folder / OWN_SETTINGS
        # Most such files are of other tools alone. They are not parsed, and their mistakes are none of our business.
        if os.path.isfile(folder / PYPROJECT) and "raftkit" in (read_beginning(folder / PYPROJECT) or ""):
            yield folder / PYPROJECT


def project_tops(here: Path) -> Iterator[Path]:
    """Yield the top folder of the project that a folder is in, and then those of the projects around that one."""
    home = Path(os.path.realpath(os.path.expanduser("~")))
    for folder in _upward(here):
        # Many people keep their dot files in git. That does not make one project of all their folders.
        if home.is_relative_to(folder):
            return
        if _has_any(folder, _OUTER_MARKS):
            yield folder
            return
        if _has_any(folder, _INNER_MARKS):
            yield folder


def _has_any(folder: Path, names: tuple[str, ...]) -> bool:
    return any(os.path.exists(folder / name) for name in names)


def _upward(here: Path) -> Iterator[Path]:
    """Yield a folder and its parents, up to a shared one such as /tmp. There, any user could plant code to be run."""
    yield here
    for folder in here.parents:
        if folder.stat().st_mode & stat.S_ISVTX:
            return
        yield folder
