"""The real current folder of this process. Servers with files run in another, which takes none.

Relative paths in Python lead to a server's own folder, but code in C uses the real one. There, all servers and all runs
would share its files.
"""

import os
from collections.abc import Callable
from functools import cache
from posix import chdir, getcwd  # for a server with a folder, os.getcwd returns that

_left = ""


def current_folder() -> str:
    """Return the user's current folder, also while servers run in another."""
    return _left or getcwd()


def run_elsewhere(run: Callable[[int], object], until_ns: int) -> None:
    """Call ``run`` in a current folder in which no file can be created."""
    global _left
    _left = getcwd()
    try:
        chdir(_without_files())
        run(until_ns)
    finally:
        chdir(_left)
        _left = ""


@cache
def _without_files() -> str:
    """Return a folder that takes no files. macOS and raftkit's sandbox have no /proc, but a read-only root."""
    return "/proc" if os.path.isdir("/proc") else "/"
