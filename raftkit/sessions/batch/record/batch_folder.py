"""Makes the folder of a batch, and locks it, so that two commands cannot write their results there at once."""

import fcntl
import glob
import os
from collections.abc import Iterable
from contextlib import ExitStack, suppress
from pathlib import Path

from raftkit.errors import RaftkitError
from raftkit.report.screen.terminal import say
from raftkit.sessions.batch.plan.seeds import Seeds
from raftkit.sessions.batch.plan.spec import BatchError, BatchSpec, PlannedTest, load_spec
from raftkit.sessions.batch.record.journal import CAUSES_FILE, JOURNAL_FILE
from raftkit.sessions.batch.tally.progress import RunProgress
from raftkit.sessions.batch.views.summary import resume_command
from raftkit.sessions.saved.history import RUN_FILE, STRESS_FILE
from raftkit.sessions.saved.store import list_as_last, make_run_folder
from raftkit.support.output_files import refuse_taken_names
from raftkit.support.paths import RUNS, new_run_folder, relative_path
from raftkit.support.text import sanitize_line

_WRITTEN_NAMES = (RUN_FILE, JOURNAL_FILE, CAUSES_FILE, "Test*-[0-9]*", "versions/old", "versions/new")
"""What any batch may write into its folder. Extra runs add raftkit's own tests, and `bisect` adds two versions."""
LOCK_FILE = ".lock"


class UnwritableFolder(BatchError):
    """The folder of a run cannot be written; ``reason`` says so without the advice."""

    def __init__(self, folder: Path, error: OSError) -> None:
        self.reason = f"{relative_path(str(folder))} cannot be written: {error.strerror}"
        super().__init__(f"{self.reason}\n  try: add -o DIR with another folder for the results")


def run_folder(output: Path | None, seeds: Seeds) -> Path:
    """The folder of a new run: the one that was asked for, or a new one below ``.raftkit/runs``."""
    return (output or new_run_folder(seeds.at(0))).resolve()


def refuse_users_folder(folder: Path, tests: Iterable[PlannedTest] = ()) -> None:
    """Refuse a folder in which a new batch of these tests would replace or remove a file of the user's.

    Raises:
        BatchError: It has such a file.
    """
    if os.path.exists(folder / STRESS_FILE):
        return  # the files belong to an earlier batch
    run_folders = [f"{glob.escape(test.name)}-[0-9]*" for test in tests]
    try:
        refuse_taken_names(folder, [*_WRITTEN_NAMES, *run_folders])
    except OSError as error:
        raise UnwritableFolder(folder, error) from None


def refuse_used_folder(folder: Path) -> None:
    """Refuse the folder of an earlier batch.

    Raises:
        BatchError: It is one.
    """
    if (folder / STRESS_FILE).exists():
        earlier = load_spec(folder)
        can_be_resumed = earlier.can_be_resumed and not earlier.mode.is_of_other_simulator
        advice = f"to continue it: {resume_command(folder, earlier)}; or " if can_be_resumed else ""
        raise BatchError(
            f"{relative_path(str(folder))} already has the results of `raftkit {earlier.command}`\n"
            f"  try: {advice}use another folder"
        )


def begin(spec: BatchSpec, folder: Path, jobs: int) -> RunProgress:
    """Make the run's folder and open its progress.

    Raises:
        BatchError: The folder is another run's, or cannot be written.
    """
    refuse_used_folder(folder)
    try:
        if folder.parent == RUNS.resolve():
            make_run_folder(folder)
        folder.mkdir(parents=True, exist_ok=True)
        spec.save(folder)
    except OSError as error:
        raise UnwritableFolder(folder, error) from None
    return RunProgress(folder, spec, jobs)


def lock_run(folder: Path, stack: ExitStack) -> Path:
    """Keep other runs out of a run's folder until ``stack`` is closed; return the folder.

    Raises:
        RaftkitError: One is under way there, or the folder cannot be written.
    """
    try:
        lock_folder(folder, stack, "raftkit command")
    except OSError as error:
        raise UnwritableFolder(folder, error) from None
    return folder


def begin_locked(
    spec: BatchSpec, output: Path | None, spare: Path | None, jobs: int, stack: ExitStack
) -> RunProgress:
    """Begin a batch in the folder ``output``, or else in a new one. If none can be made, ``spare`` will do."""
    if output:
        refuse_users_folder(output, spec.tests)
    try:
        progress = begin(spec, lock_run(run_folder(output, spec.seeds), stack), jobs)
        list_as_last(progress.folder, spec.seeds.at(0))
    except UnwritableFolder as error:
        if output or not spare:
            raise
        say([(f"warning: the results are not kept: {sanitize_line(error.reason)}", "yellow")])
        progress = begin(spec, spare, jobs)
        progress.is_kept = False
    return progress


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
