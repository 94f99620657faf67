"""Lists the files of a project, for a search that does not know where the Raft lies."""

import os
from collections import deque
from collections.abc import Iterator
from pathlib import Path

MOST_FOLDERS = 5_000
"""The search ends there, so that it is quick in a home folder as well."""
_OF_OTHERS = frozenset({"node_modules", "site-packages", "vendor", "__pycache__"})
_MARKS_OF_OTHERS = ("pyvenv.cfg", "conda-meta", "raftkit/contract/_walk.py")
"""A Python environment has one of these, and so has a checkout of raftkit, with its many Rafts."""


def walk(top: Path) -> Iterator[tuple[Path, list[str]]]:
    """Yield a folder and those below it, the nearest first, each with the sorted names of its files.

    Hidden names, other people's packages and folders that cannot be read are left out.
    """
    waiting, seen = deque([top]), set[str]()
    while waiting and len(seen) < MOST_FOLDERS:
        folder = waiting.popleft()
        real = os.path.realpath(folder)
        is_foreign = any(os.path.exists(folder / mark) for mark in _MARKS_OF_OTHERS)
        if real in seen or (is_foreign and folder != top):
            continue
        seen.add(real)
        try:
            names = sorted(name for name in os.listdir(folder) if not name.startswith("."))
        except OSError:
            continue
        yield folder, [name for name in names if os.path.isfile(folder / name)]
        if not is_foreign or (folder / "pyvenv.cfg").exists():  # `python -m venv .` makes one of a project
            waiting += (
                folder / name for name in names if name not in _OF_OTHERS and os.path.isdir(folder / name)
            )
