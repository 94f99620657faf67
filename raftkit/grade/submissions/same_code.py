"""Submissions with the same code: a group that is not known as one, a copy, or the skeleton as it was given out."""

from collections.abc import Iterator, Sequence
from pathlib import Path

from raftkit.grade.submissions.submission import UnpackedSubmission
from raftkit.paths import impls_dir
from raftkit.text import sanitize_line

SKELETONS = ("skeleton/raft.py", "skeleton_go/raft.go")
MOST_NAMED = 8


def same_code(prepared: Sequence[UnpackedSubmission]) -> Iterator[str]:
    """Yield a sentence for each code that several students have handed in, and for the unchanged skeleton.

    Only what is run is compared, without empty lines and indentation. A submission of a group is one.
    """
    skeletons = {_code(path) for name in SKELETONS if (path := impls_dir() / name).is_file()}
    of: dict[bytes, list[str]] = {}
    for one in prepared:
        if one.implementation and not one.refused:
            of.setdefault(_code(one.folder / one.implementation), []).append(one.submission.student)
    for code, students in of.items():
        if code in skeletons:
            yield f"the unchanged skeleton from `raftkit new` was submitted by: {_names(students)}"
        elif len(students) > 1:
            yield f"the same code was submitted by: {_names(students)}"


def _code(path: Path) -> bytes:
    return b"\n".join(filter(None, map(bytes.strip, path.read_bytes().splitlines())))


def _names(students: Sequence[str]) -> str:
    more = f"; and {len(students) - MOST_NAMED} more" if len(students) > MOST_NAMED else ""
    return "; ".join(map(sanitize_line, students[:MOST_NAMED])) + more
