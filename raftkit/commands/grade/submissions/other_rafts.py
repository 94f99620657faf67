"""The further Rafts of a submission, such as ``raft_final.py`` beside the ``raft.py`` that is run."""

from collections.abc import Iterator
from dataclasses import replace
from itertools import islice
from pathlib import Path

from raftkit.commands.grade.submissions.archives import files_at
from raftkit.commands.grade.submissions.code_files import code_files, reachable_files
from raftkit.commands.grade.submissions.implementation_search import are_same
from raftkit.commands.grade.submissions.submission import Attempt, Submission, UnpackedSubmission
from raftkit.contract import defines_raft, has_make, is_test, raft_file

MOST_RAFTS = 5
"""So many of one submission are graded, to see whether the choice among them changes the points."""


def other_rafts(one: UnpackedSubmission) -> tuple[str, ...]:
    """Return those that are neither a part nor a copy of its implementation; none if the staff has chosen that."""
    if not one.implementation or one.submission.run or one.unreadable:
        return ()
    folder = one.folder.resolve()
    rafts = sorted(
        set(_rafts_in(folder)) - {folder / one.implementation}, key=lambda file: (len(file.parts), file)
    )
    own = reachable_files(one, code_files(one, with_service=False)) if rafts else []
    names = (file.relative_to(folder).as_posix() for file in rafts if file not in own)
    return tuple(
        islice((name for name in names if not are_same(folder, [name, one.implementation])), MOST_RAFTS - 1)
    )


def _rafts_in(folder: Path) -> Iterator[Path]:
    yield from (file for file in folder.rglob("*.py") if not is_test(file) and defines_raft(file))
    for package in {file.parent for file in folder.rglob("*.go")}:
        if (
            "vendor" not in package.relative_to(folder).parts
            and (file := raft_file(package))
            and has_make(package)
        ):
            yield file


def with_raft(one: UnpackedSubmission, file: str) -> Submission:
    """Return the submission as if the staff had chosen this file."""
    return replace(one.submission, run=file, attempts=(Attempt(name="", files=files_at(one.folder)),))
