"""Keeps two commands from writing their results into one folder at the same time."""

import fcntl
import os
from contextlib import ExitStack, suppress
from pathlib import Path

from raftkit.errors import RaftkitError
from raftkit.support.paths import relative_path

LOCK_FILE = ".lock"


class FolderInUse(RaftkitError):
    """Another process has locked the folder."""


def lock_folder(folder: Path, stack: ExitStack, what: str) -> None:
    """Make a folder, and lock it until ``stack`` is closed or this process ends.

    Args:
        what: The kind of work, for the error: ``grading``.

    Raises:
        FolderInUse: Another process has the lock.
        OSError: The folder cannot be written.
    """
    folder.mkdir(parents=True, exist_ok=True)
    file = os.open(folder / LOCK_FILE, os.O_RDWR | os.O_CREAT, 0o644)
    stack.callback(os.close, file)
    with suppress(OSError):  # a file system without locks
        try:
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            raise FolderInUse(
                f"another {what} is running in {relative_path(str(folder))}\n"
                "  try: wait until it ends, or use another folder"
            ) from None
