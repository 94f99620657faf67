"""What a stored command keeps of the runs that have left no trace, such as those that passed."""

import os
from contextlib import suppress
from pathlib import Path

import msgspec

from raftkit.model import Limits, RunMode, Verdict
from raftkit.runner.repeating.tested_source import Implementation
from raftkit.support.files import AtomicFile
from raftkit.support.paths import RUNS

UNTRACED_FILE = "untraced.json"
"""Written by ``raftkit test``. A batch has the same facts in its options and its journal."""


class UntracedRun(msgspec.Struct, frozen=True, kw_only=True):
    """One run of one test.

    Attributes:
        name: What its folder would be called, such as ``TestBasicAgree2B-7``.
        suite: Absolute path; empty for a Go package's own test, and where the seed draws a suite.
    """

    name: str
    test: str
    part: str
    suite: str
    seed: int
    verdict: Verdict
    lab_ns: int


class UntracedRuns(msgspec.Struct, frozen=True, kw_only=True):
    """These runs, and what they share. ``started_in`` is the folder in which the command was given."""

    started_in: str
    implementation: Implementation
    limits: Limits
    mode: RunMode
    runs: list[UntracedRun]

    def save(self, folder: Path) -> None:
        """Write them into a run's folder. That is a convenience, so a full disk does not fail the command."""
        with suppress(OSError):
            AtomicFile(folder / UNTRACED_FILE).write(msgspec.json.encode(self))


def was_made_at(started_in: str, folder: Path) -> bool:
    """Whether a run's folder is still where its command has put it, and so does not come from another person."""
    if os.path.realpath(started_in) != started_in:
        return False
    return folder in map(Path.resolve, Path(started_in, RUNS).glob("*"))
