"""Finds the implementation in a submission, as ``raftkit test`` and ``gotest`` do in the student's own folder.

Several files with a Raft in them are identical copies, or versions among which the staff must choose.
"""

import re
from collections.abc import Sequence
from itertools import groupby
from pathlib import Path, PurePosixPath

from raftkit.commands.grade.submissions.archives import SubmissionError
from raftkit.contract import SERVICE_FILE, defines_raft, go_labs, rafts_near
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


def are_same(folder: Path, files: Sequence[str]) -> bool:
    """Whether these implementations are alike, and the code beside each, too."""
    return len({_code(folder / file) for file in files}) == 1


def _code(path: Path) -> tuple[bytes, ...]:
    beside = [other for other in path.parent.iterdir() if other.suffix in (".py", ".go") and other.is_file()]
    return path.read_bytes(), *sorted(other.read_bytes() for other in beside)


def other_versions(folder: Path, files: Sequence[str], chosen: str) -> tuple[list[str], list[str]]:
    """Say what else may be meant, beside the file that was chosen by its name.

    Returns:
        Versions of the same name, such as ``raft (1).py`` and ``raft - Copy.py``: it is unknown which
        is newer. Other files with a Raft, such as ``raft_old.py``.
    """
    place, text = PurePosixPath(chosen), (folder / chosen).read_bytes()
    if place.suffix != ".py" or not defines_raft(folder / chosen):
        return [], []  # it may import its Raft from one of the others
    others = [
        path
        for path in map(PurePosixPath, files)
        if path.parent == place.parent
        and path.suffix == ".py"
        and path != place
        and not re.search(rf"(?m)^[ \t]*(from|import)\b.*\b{re.escape(path.stem)}\b".encode(), text)
        and defines_raft(folder / path)
        and (folder / path).read_bytes() != text
    ]
    same_name = [path for path in others if _is_copy(path.stem, place.stem)]
    return [str(path) for path in same_name], [str(path) for path in others if path not in same_name]


def _is_copy(name: str, of: str) -> bool:
    """Whether a browser or a file manager has made this name of the other, in any language."""
    plain = re.escape(of)
    return bool(re.fullmatch(rf"(.+\s)?{plain}(\s.+|\s?\(\d+\))?", name, re.IGNORECASE)) and name != of
