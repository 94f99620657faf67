"""Recognises the solutions that come with raftkit in a submission, whatever their names, comments and layout are.

A solution counts as submitted if the submission has half of its structure.
"""

from collections.abc import Iterable
from functools import cache
from pathlib import Path

from raftkit.commands.grade.submissions.code_structure import Structure, structure_of
from raftkit.course.editions import folders_of
from raftkit.course.go.text import built_files
from raftkit.support.paths import impls_dir

SOLUTIONS = (
    "impls/reference/raft.py",
    "impls/reference_asyncio/raft.py",
    "impls/complete/raft.py",
    "impls/kv/kv.py",
    "impls/kv/sound/waits_by_index.py",
    "impls/apps/*/node.py",
    *(f"impls/go/*/src/{folder}" for folder in folders_of("raft", "kvraft")),
    "bench/ordinary_raft.py",
)
"""In a clone. The wheel must have them, too. The other sound Rafts and the mutants import one of these."""
LEAST_SHARE = 0.5
"""Of 30 published Go Rafts, none has more than 0.09 of a solution's sequences."""


def shipped_solutions(files: Iterable[Path]) -> dict[str, Structure]:
    """Return the solutions that these files contain: the most similar Raft, and the most similar service."""
    own = structure_of(files)
    shares = {name: len(known & own) / len(known) for name, known in _solutions().items()}
    best = {"kv" in name: name for name in sorted(shares, key=shares.__getitem__)}
    return {name: _solutions()[name] for _, name in sorted(best.items()) if shares[name] >= LEAST_SHARE}


@cache
def _solutions() -> dict[str, Structure]:
    root = impls_dir().parent
    return {
        path.relative_to(root).as_posix(): structure_of(
            file for file in built_files(path) or [path] if file.name != "persister.go"
        )
        for pattern in SOLUTIONS
        for path in root.glob(pattern)
    }
