"""Recognises the solutions that come with raftkit in a submission, whatever their names, comments and layout are.

Code is reduced to its structure: `if rf.term < args.Term {` becomes `if x . x < x . x {`. A solution counts as
submitted if the submission has half of its short sequences of such tokens, in any order.
"""

import ast
import re
from collections.abc import Iterable, Iterator
from functools import cache
from pathlib import Path

from raftkit.contract import parse_python
from raftkit.course.editions import folders_of
from raftkit.course.go.text import built_files, read_text, without_strings
from raftkit.support.paths import impls_dir

SOLUTIONS = (
    "reference/raft.py", "reference_asyncio/raft.py", "complete/raft.py", "kv/kv.py", "kv/sound/waits_by_index.py",
    "apps/*/node.py", *(f"go/*/src/{folder}" for folder in folders_of("raft", "kvraft")),
)  # fmt: skip
"""Below impls/. The other sound Rafts and the mutants import one of these."""
LENGTH = 20
LEAST_SHARE = 0.5
"""Of 47 published Go labs, none has more than 0.21 of a solution's sequences; the Go skeleton has 0.07."""
_GO_TOKEN = re.compile(r"\w+|[^\w\s;,]")  # a layout may add or leave out `;` and `,`
_GO_NAME = re.compile(r"\b(?!(?:if|else|for|range|return|func|go|defer|select|switch|case|struct|chan)\b)\w+")
_SKIPPED_FIELDS = ("annotation", "returns", "ctx")


def shipped_solutions(files: Iterable[Path]) -> list[str]:
    """Return the solutions that these files contain: the most similar Raft, and the most similar service."""
    own = _sequences(files)
    shares = {name: len(known & own) / len(known) for name, known in _solutions().items()}
    best = {"kv" in name: name for name in sorted(shares, key=shares.__getitem__)}
    return [f"impls/{name}" for _, name in sorted(best.items()) if shares[name] >= LEAST_SHARE]


@cache
def _solutions() -> dict[str, set[int]]:
    return {
        path.relative_to(impls_dir()).as_posix(): _sequences(
            file for file in built_files(path) or [path] if file.name != "persister.go"
        )
        for pattern in SOLUTIONS
        for path in impls_dir().glob(pattern)
    }


def _sequences(files: Iterable[Path]) -> set[int]:
    found: set[int] = set()
    for file in files:
        if file.suffix == ".go":
            tokens = _GO_TOKEN.findall(_GO_NAME.sub("x", without_strings(read_text(file))))
        else:
            tokens = list(_python_tokens(file))
        found.update(hash(tuple(tokens[start : start + LENGTH])) for start in range(len(tokens) - LENGTH + 1))
    return found


def _python_tokens(file: Path) -> Iterator[str]:
    """Yield the kinds of the nodes, without docstrings, annotations and imports."""
    waiting: list[object] = [parse_python(file)]
    while waiting:
        match node := waiting.pop():
            case list():
                waiting += reversed(node)
            case ast.Expr(value=ast.Constant()) | ast.Import() | ast.ImportFrom():
                pass
            case ast.AST():
                yield type(node).__name__.replace("AnnAssign", "Assign")
                waiting.append([part for name, part in ast.iter_fields(node) if name not in _SKIPPED_FIELDS])
