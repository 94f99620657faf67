"""Takes the folder of ``--out`` for a grading, unless the results would replace a file of the teacher's.

Before another simulator replaces the results, it keeps a copy of them.
"""

import os
import shutil
from contextlib import ExitStack
from pathlib import Path
from tempfile import TemporaryDirectory

from raftkit.commands.grade.execution.fingerprint import ASKED_FILE, GradeError
from raftkit.commands.grade.grading import VERSIONS
from raftkit.commands.grade.output.class_files import CHECKSUMS_FILE, CLASS_FILES
from raftkit.commands.grade.output.report_folders import REPORT_CHECKSUMS, STUDENTS
from raftkit.commands.grade.people.decision_files import JOINED, own_files
from raftkit.commands.grade.people.decision_record import RECORD_FILE
from raftkit.commands.grade.staff_solution import SOLUTION
from raftkit.commands.grade.suite_trial import SCRATCH, TRIALS_FILE
from raftkit.sessions.batch.record.batch_folder import lock_folder
from raftkit.sessions.batch.record.journal import JOURNAL_FILE
from raftkit.support.output_files import free_path, refuse_taken_names
from raftkit.support.paths import relative_path
from raftkit.support.submission_folder import EVIDENCE

_FILES = (*CLASS_FILES, CHECKSUMS_FILE, REPORT_CHECKSUMS, JOURNAL_FILE, RECORD_FILE, TRIALS_FILE)
"""The files that a grading replaces. The decisions are not among them: raftkit only adds its questions there."""
_FOLDERS = (STUDENTS, EVIDENCE, VERSIONS, JOINED, SCRATCH)


def lock_results(folder: Path, stack: ExitStack) -> None:
    """Keep other gradings out of this folder until ``stack`` is closed.

    Raises:
        RaftkitError: One is under way there, the folder has a file that is in the way, or it cannot be written.
    """
    try:
        # The rubric's solution is graded first, in a folder of its own. That stays if the class is then refused.
        for grading_folder in (folder, folder / SOLUTION):
            if not os.path.exists(grading_folder / ASKED_FILE):
                inside = grading_folder.relative_to(folder)
                refuse_taken_names(folder, [str(inside / name) for name in (*_FILES, *_FOLDERS)])
        lock_folder(folder, stack, "grading")
    except OSError as error:
        raise GradeError(
            f"{relative_path(str(folder))} cannot be written: {error.strerror}\n  try: --out with another folder"
        ) from None


def copy_results(folder: Path, simulator: int) -> Path:
    """Copy the results of an earlier simulator version into a new folder among them, and return that.

    The copy is a whole grading with its decisions, which the earlier release can continue.

    Raises:
        OSError: It cannot be written.
    """
    copy = free_path(folder / f"simulator-{simulator}")
    with TemporaryDirectory(
        prefix=".copy-", dir=folder
    ) as scratch:  # half a copy must not pass for a whole one
        partial = Path(scratch, copy.name)
        partial.mkdir()
        for path in (
            *(folder / name for name in (ASKED_FILE, *_FILES, *_FOLDERS)),
            *own_files(folder),
        ):
            if path.is_dir():
                shutil.copytree(path, partial / path.name, symlinks=True)
            elif path.exists():
                shutil.copy2(path, partial)
        partial.rename(copy)
    return copy
