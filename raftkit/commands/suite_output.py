"""Saves the suite that ``shrink`` or ``explore`` has found. Users commit it, so it has no absolute path."""

import os
import re
from collections.abc import Sequence
from pathlib import Path

from raftkit.errors import RaftkitError
from raftkit.report.reported_result import repeat_command
from raftkit.support.output_files import SUITE, OutputFile, refusal_of
from raftkit.support.text import sanitize_line

_FOLDERS_OF_ABSOLUTE_PATH = re.compile(r"""(?<![^\s'"`(\[=])/(?:[^\s/'"`]+/)+""")
"""Matches "/home/ada/" in "cannot open '/home/ada/log'", but nothing in "1/2/3" or in a URL."""


def portable_path(path: str) -> str:
    """Return a path, or a value of ``--impl``, as it is named from the current folder."""
    return os.path.relpath(path) if os.path.isabs(path) else path


def portable_repeat(path: Path, implementation: str, seed: int, options: Sequence[str]) -> str:
    """Return the command that repeats the failure, for the suite's own comment."""
    command = repeat_command([portable_path(str(path))], portable_path(implementation), seed, options)
    return sanitize_line(command)


def portable_message(text: str) -> str:
    """Return the text of a failure without absolute paths. An exception of the implementation may quote some."""
    from_here = text.replace(f"{Path.cwd()}/", "")
    return _FOLDERS_OF_ABSOLUTE_PATH.sub(".../", from_here)


def check_suite_path(path: Path) -> None:
    """Refuse a path now, rather than after the search.

    Raises:
        RaftkitError: It cannot be written.
    """
    try:
        OutputFile(path, SUITE).check()
    except OSError as error:
        raise RaftkitError(f"{path} cannot be written: {error.strerror}\n  try: add -o FILE") from None


def write_suite(path: Path, text: str) -> None:
    """Write a suite, with the checksum that shows whether the user has edited it.

    Raises:
        RaftkitError: It cannot be written, or the user has saved a file there during the search.
    """
    try:
        OutputFile(path, SUITE).write(SUITE.sign(text.encode()))
    except OSError as error:
        raise RaftkitError(refusal_of(path, error)) from None
