"""Several files with a Raft in them: identical copies, or versions among which the staff must choose."""

import re
from collections.abc import Sequence
from pathlib import Path, PurePosixPath

from raftkit.contract import defines_raft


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
