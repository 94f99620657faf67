"""The real current folder of this process. Servers with files run in another, which takes none.

Relative paths in Python lead to a server's own folder, but code in C uses the real one. There, all servers and all runs
would share its files.
"""

import os
import posix  # for a server with a folder, the functions of os lead there
from collections.abc import Callable

_ONLY_TO_ENTER = getattr(os, "O_PATH", os.O_RDONLY)
_left = ""


def current_folder() -> str:
    """Return the user's current folder, also while servers run in another."""
    return _left or posix.getcwd()


class RunElsewhere:
    """Calls ``run`` in a current folder in which no file can be created. That happens at each step, so it is quick."""

    def __init__(self, run: Callable[[int], object]) -> None:
        self._run, self._path = run, posix.getcwd()
        # macOS and raftkit's sandbox have no /proc, but a read-only root.
        paths = (".", "/proc" if os.path.isdir("/proc") else "/")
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
