"""Saves the suite that ``shrink`` or ``explore`` has found."""

from pathlib import Path

from raftkit.errors import RaftkitError
from raftkit.support.output_files import OutputFile, refusal_of
from raftkit.support.output_kinds import SUITE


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
