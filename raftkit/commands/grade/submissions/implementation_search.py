"""Finds the implementation in what was handed in, wherever it lies and whatever it is called."""

from collections.abc import Callable, Iterable, Iterator, Sequence
from itertools import groupby
from pathlib import PurePosixPath

from raftkit.commands.grade.submissions.archives import SubmissionError
from raftkit.contract import SERVICE_FILE

WANTED = ("raft.py", "raft/raft.py", "raft/__init__.py")
MOST_TOLD = 8


class SeveralImplementations(SubmissionError):
    """It is not known which of these ``files`` counts."""

    def __init__(self, files: Sequence[str]) -> None:
        super().__init__(f"the submission has more than one implementation: {_told(files)}")
        self.files = files


def implementation_in(
    files: Sequence[str], is_raft: Callable[[str], bool] = lambda file: False, go_labs: Sequence[str] = ()
) -> str:
    """Return the implementation's path among these, which are relative to the submission's folder.

    Looked for are ``raft.py`` and a package ``raft``, those at the top before those in folders; then a Go lab;
    and at last the one file with a Raft in it. A lone Python file is it. A key/value service is found beside its
    Raft later; without a Raft, it is the implementation.

    Args:
        is_raft: Whether a Python file defines a Raft; asked only where names do not tell.
        go_labs: The Go labs among the files, as ``raftkit test`` finds them.

    Raises:
        SeveralImplementations: There is more than one.
        SubmissionError: There is none.
    """
    top = _common_folder(files)
    inside = [file.removeprefix(top) for file in files]
    python = [file for file in inside if file.lower().endswith(".py")]
    if len(python) == 1 and not go_labs:
        return top + python[0]
    for found in _candidates(inside, [file.removeprefix(top) for file in go_labs]):
        if len(found) > 1:
            raise SeveralImplementations([top + file for file in found])
        if found:
            return top + found[0]
    rafts = [file for file in python if is_raft(top + file)]
    if len(rafts) > 1:
        raise SeveralImplementations([top + file for file in rafts])
    if rafts:
        return top + rafts[0]
    if SERVICE_FILE in inside:
        return top + SERVICE_FILE
    raise SubmissionError(
        "the submission has no implementation\n"
        "  looked for  raft.py or a package raft, a Go lab with `type Raft struct`, or a single Python file",
        _told(inside) or "no file at all",
    )


def _candidates(inside: list[str], go_labs: list[str]) -> Iterator[list[str]]:
    """What is called as the lab calls it, the likeliest first."""
    yield _named(inside, 0)
    yield _named(inside, 1)
    yield go_labs
    for depth in range(2, max((file.count("/") for file in inside), default=0) + 1):
        yield _named(inside, depth)


def _common_folder(files: Iterable[str]) -> str:
    """The folder, with a slash behind it, in which everything lies; but not a package of that name."""
    parents = [PurePosixPath(file).parent.parts for file in files]
    common: list[str] = []
    for names in zip(*parents, strict=False):
        package = "/".join([*common, names[0], "__init__.py"])
        if len(set(names)) > 1 or package in files:
            break
        common.append(names[0])
    return "".join(f"{name}/" for name in common)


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
