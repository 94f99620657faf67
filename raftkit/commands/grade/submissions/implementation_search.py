"""Finds the implementation in a submission, as ``raftkit test`` and ``gotest`` do in the student's own folder."""

from collections.abc import Sequence
from itertools import groupby
from pathlib import Path

from raftkit.commands.grade.submissions.archives import SubmissionError
from raftkit.commands.grade.submissions.versions import are_same
from raftkit.contract import SERVICE_FILE, go_labs, rafts_near
from raftkit.support.submission_folder import project_folder

WANTED = ("raft.py", "raft/raft.py", "raft/__init__.py")
MOST_TOLD = 8


class SeveralImplementations(SubmissionError):
    """It is not known which of these ``files`` counts."""

    def __init__(self, files: Sequence[str]) -> None:
        super().__init__(f"the submission has more than one implementation: {_told(files)}")
        self.files = files


def implementation_in(folder: Path, files: Sequence[str], *, prefers_go: bool = False) -> str:
    """Return the implementation's path among the files of a submission.

    Args:
        prefers_go: Whether a Go lab hides the Python beside it, as it does for ``gotest``.

    Raises:
        SeveralImplementations: There is more than one, and they differ.
        SubmissionError: There is none.
    """
    project = project_folder(folder)
    rafts = (go_labs(project) if prefers_go else []) or rafts_near(project)
    found = [raft.relative_to(folder).as_posix() for raft in rafts] or found_by_name(folder, files)
    if not found:
        raise SubmissionError(
            "the submission has no implementation\n"
            "  looked for  raft.py or a package raft, a Go lab with `type Raft struct`, or a single Python file",
            _told([(folder / file).relative_to(project).as_posix() for file in files]) or "no usable file",
        )
    if len(found) > 1 and not are_same(folder, found):
        raise SeveralImplementations(found)
    return found[0]


def found_by_name(folder: Path, files: Sequence[str]) -> list[str]:
    """Return the Python files that are meant if none defines a Raft. Loading one tells the student what is wrong."""
    python = [file for file in files if file.endswith(".py")]
    if len(python) == 1:
        return python
    for depth in range(max((file.count("/") for file in python), default=0) + 1):
        if named := _named(python, depth):
            return named
    service = (project_folder(folder) / SERVICE_FILE).relative_to(folder).as_posix()
    return [service] if service in files else []


def _named(files: list[str], depth: int) -> list[str]:
    """What is called as the lab calls it: one of each folder that lies so deep."""
    found = []
    for folder, names in groupby(
        sorted(files, key=lambda file: _folder(file, depth)), lambda file: _folder(file, depth)
    ):
        if folder.count("/") == depth:
            lowered = {name.removeprefix(folder).lower(): name for name in names}
            found += [lowered[wanted] for wanted in WANTED if wanted in lowered][:1]
    return found


def _folder(file: str, depth: int) -> str:
    return "".join(f"{part}/" for part in file.split("/")[:-1][:depth])


def _told(files: Sequence[str]) -> str:
    more = [f"and {len(files) - MOST_TOLD} others"] if len(files) > MOST_TOLD else []
    return ", ".join([*files[:MOST_TOLD], *more])
