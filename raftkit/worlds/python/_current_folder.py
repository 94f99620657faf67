"""The real current folder of this process. Servers with files run in another, which takes none.

Relative paths in Python lead to a server's own folder, but code in C uses the real one. There, all servers and all runs
would share its files. The other servers of a graded submission run in its folder, which they can only read.
"""

import os
import posix  # for a server with a folder, the functions of os lead there
import re
from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple

from raftkit.contract import is_app_adapter
from raftkit.support.submission_folder import project_folder, submission_folder

_ONLY_TO_ENTER = getattr(os, "O_PATH", os.O_RDONLY)
_left = ""

# What the source of a Raft says about its use of files. This must be known before the source runs.

_ADAPTER = re.compile(rb"raftkit\.contract\.(?:async_)?adapter\b")
_WITHOUT_FILES = re.compile(rb"\.persister\b|^[ \t]*#[ \t]*raftkit:missing.*saving", re.MULTILINE)


class FileUse(NamedTuple):
    """How a Raft uses files.

    Attributes:
        is_adapter: Whether it names an adapter's base class, and so gets a folder before its imports run.
        is_without_files: Whether it saves by its persister, or not at all. Then it may read ``config.json`` from the
            real current folder.
    """

    is_adapter: bool
    is_without_files: bool

    @classmethod
    def of(cls, path: Path) -> "FileUse":
        """Read the Raft's own file."""
        try:
            text = path.read_bytes()
        except OSError:  # loading it says why
            text = b""
        if is_app_adapter(path):
            return cls(is_adapter=True, is_without_files=False)
        return cls(
            bool(_ADAPTER.search(text)), b"self.folder" not in text and bool(_WITHOUT_FILES.search(text))
        )


def current_folder() -> str:
    """Return the user's current folder, also while servers run in another."""
    return _left or posix.getcwd()


def folder_for(implementation: Path, use: FileUse) -> str:
    """Return the real current folder for the servers of a Raft; empty if they run in the user's."""
    if use.is_adapter and not use.is_without_files:
        # No file can be created there. macOS and raftkit's sandbox have no /proc, but a read-only root.
        return "/proc" if os.path.isdir("/proc") else "/"
    submission = submission_folder(implementation)
    return str(project_folder(submission)) if submission else ""


class RunElsewhere:
    """Calls ``run`` in another current folder. That happens at each step, so it is quick."""

    def __init__(self, run: Callable[[int], object], folder: str) -> None:
        self._run, self._path = run, posix.getcwd()
        paths = (".", folder)
        self._here, self._there = self._descriptors = [posix.open(path, _ONLY_TO_ENTER) for path in paths]

    def __call__(self, until_ns: int) -> None:
        global _left
        try:
            _left = self._path
            posix.fchdir(self._there)
            self._run(until_ns)
        finally:
            posix.fchdir(self._here)
            _left = ""

    def close(self) -> None:
        """Give up both folders."""
        while self._descriptors:
            posix.close(self._descriptors.pop())
