"""Finds the submissions of a class whose structures are alike, without comparing each with every other.

Equal structures become one first. Then an index from sequences to structures gives each a few candidates, and only
these are compared. So time and memory grow with the size of the class, and not with its square.

A structure is the set of all sequences of 20 tokens within functions, with all names and literals alike. On a 2 GHz
Xeon, the comparison took 9 s of CPU time for 200 submissions, and 98 s for 2,000. Each was a published lab whose Raft
was replaced by a random mixture of the functions of 30 labs.
"""

import ast
import re
from array import array
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import cache, lru_cache
from heapq import nlargest
from itertools import chain, repeat
from pathlib import Path
from typing import NamedTuple
from zlib import crc32

from raftkit.contract import parse_python
from raftkit.course.go.text import read_text, without_strings

LEAST_EQUAL = 200
"""Sequences, about 30 lines. The course's skeletons have fewer, and many students leave one as it is."""
LEAST_SHARED = 400
"""The same for code that is only alike: a few short functions are alike in most labs."""
LEAST_SHARE = 0.4
"""Of the smaller structure, so that added code hides no copy. `raftkit docs grading` has published labs' shares."""
LEAST_STARTERS = 12
"""Code that so many different submissions have, and more than half of the class, was probably handed out."""
SAMPLING = 8
"""One sequence in so many goes into the index."""
CANDIDATES = 10

# This part reduces code to its structure, which names, comments, layout and the order of functions do not change.
#
# `if rf.term < args.Term {` becomes the tokens `if x . x < x . x {`. The structure of a file is the set of all short
# sequences of such tokens within its functions. Each sequence is kept as a checksum that is the same in every process.

Structure = frozenset[int]

LENGTH = 20
"""Tokens of a sequence: two or three lines. Shorter ones occur in every Raft."""
_GO_TOKEN = re.compile(r"\w+|[-+*/%&|^<>=!.:(){}\[\]]")  # a layout may add or leave out `;` and `,`
_GO_KEYWORDS = (
    "if", "else", "for", "range", "return", "func", "go", "defer", "select", "switch", "case", "struct", "chan",
)  # fmt: skip
_GO_CODES = {token: code for code, token in enumerate((*_GO_KEYWORDS, *"-+*/%&|^<>=!.:(){}[]"), start=1)}
_GO_NAME = 0
_PYTHON_CODES = {name: code for code, name in enumerate(filter(lambda name: name[0] != "_", dir(ast)))}
_PYTHON_CODES["AnnAssign"] = _PYTHON_CODES["Assign"]
_SKIPPED_FIELDS = ("annotation", "returns", "ctx")


def structure_of(files: Iterable[Path]) -> Structure:
    """Return the structure of Go and Python files together. Nothing of them is run."""
    texts = ((file, read_text(file)) for file in files)
    return Structure().union(
        *(_of_go(text) if file.suffix == ".go" else _of_python(file, text) for file, text in texts)
    )


# A file is compared with the shipped solutions, and then with the class. The course's files are in each submission.
@lru_cache(maxsize=64)
def _of_go(text: str) -> Structure:
    return _sequences(_go_functions(text))


@lru_cache(maxsize=16)
def _of_python(file: Path, _text: str) -> Structure:
    return _sequences(_python_functions(file))


def _sequences(functions: Iterable[bytearray]) -> Structure:
    return Structure(
        crc32(tokens[start : start + LENGTH])
        for tokens in functions
        for start in range(len(tokens) - LENGTH + 1)
    )


def _go_functions(text: str) -> Iterator[bytearray]:
    """Yield the tokens of each function. Braces tell where it ends, so the file need not compile."""
    tokens = _GO_TOKEN.findall(without_strings(text))
    codes = bytearray(map(_GO_CODES.get, tokens, repeat(_GO_NAME)))
    start, depth, is_type = None, 0, False
    for place in [place for place, token in enumerate(tokens) if token in {"func", "{", "}"}]:
        if tokens[place] == "func":
            start = start if depth else place
        elif tokens[place] == "{":
            if depth == 0:
                is_type = tokens[place - 1] in ("interface", "struct")  # as in `func get() interface{} {`
            depth += 1
        else:
            depth = max(0, depth - 1)
            if depth == 0 and start is not None and not is_type:
                yield codes[start : place + 1]
                start = None
    if depth and start is not None:  # a brace is missing
        yield codes[start:]


def _python_functions(file: Path) -> list[bytearray]:
    """Return the kinds of the nodes in each function, without docstrings, annotations and imports."""
    functions: list[bytearray] = []
    waiting: list[tuple[object, bytearray]] = [(parse_python(file), bytearray())]
    while waiting:
        node, function = waiting.pop()
        if isinstance(node, list):
            waiting += [(each, function) for each in reversed(node)]
        elif isinstance(node, ast.AST) and not _is_ignored(node):
            if isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef)):
                functions.append(function := bytearray())
            function.append(_PYTHON_CODES[type(node).__name__])
            waiting += [(getattr(node, name), function) for name in _last_fields_first(node._fields)]
    return functions


def _is_ignored(node: ast.AST) -> bool:
    is_docstring = isinstance(node, ast.Expr) and isinstance(node.value, ast.Constant)
    return is_docstring or isinstance(node, (ast.Import, ast.ImportFrom, ast.Pass))


@cache
def _last_fields_first(fields: tuple[str, ...]) -> list[str]:
    return [name for name in reversed(fields) if name not in _SKIPPED_FIELDS]


class AlikeGroup(NamedTuple):
    """The keys of submissions, any two of which have at least this share of the smaller structure in common."""

    keys: tuple[str, ...]
    share: float


class StructureIndex:
    """The structures of one part of the lab, such as Raft, for a whole class."""

    def __init__(self) -> None:
        self._authors: dict[bytes, list[str]] = {}  # packed, a structure takes a twentieth of the memory

    def add(self, key: str, structure: Structure) -> None:
        """Take in a submission's structure, without what is known to be handed out."""
        if len(structure) >= LEAST_EQUAL:
            self._authors.setdefault(array("I", sorted(structure)).tobytes(), []).append(key)

    def alike(self) -> Iterator[AlikeGroup]:
        """Yield the authors of each structure that several have, and those of each two structures that are alike."""
        authors = list(self._authors.values())
        yield from (AlikeGroup(tuple(keys), 1.0) for keys in authors if len(keys) > 1)
        structures = _without_starter_code([memoryview(packed).cast("I") for packed in self._authors])
        for one, other in _candidate_pairs(structures):
            shared = len(set(structures[one]).intersection(structures[other]))
            share = shared / min(len(structures[one]), len(structures[other]))
            if shared >= LEAST_SHARED and share >= LEAST_SHARE:
                yield AlikeGroup((*authors[one], *authors[other]), share)


def _without_starter_code(structures: Sequence[Sequence[int]]) -> list[Sequence[int]]:
    """A rubric with raftkit's tests does not say what was handed out. A few hundred submissions show it."""
    sample = structures[:: max(1, len(structures) // 200)]
    least = max(LEAST_STARTERS, len(sample) // 2 + 1)
    starter = {each for each, count in Counter(chain.from_iterable(sample)).items() if count >= least}
    return [array("I", set(structure) - starter) for structure in structures]


def _candidate_pairs(structures: Sequence[Sequence[int]]) -> list[tuple[int, int]]:
    holders: dict[int, list[int]] = defaultdict(list)
    for number, structure in enumerate(structures):
        for sequence in structure:
            if sequence % SAMPLING == 0:
                holders[sequence].append(number)
    pairs = {
        (min(number, other), max(number, other))
        for number, structure in enumerate(structures)
        for other in _candidates(number, structure, holders)
    }
    return sorted(pairs)


def _candidates(number: int, structure: Sequence[int], holders: Mapping[int, list[int]]) -> list[int]:
    """A rare sequence counts more than an idiom. If a hundred have copied one lab, each finds the first of them."""
    weights: dict[int, float] = defaultdict(float)
    for others in filter(None, map(holders.get, structure)):
        for other in others[:CANDIDATES]:
            weights[other] += 1 / len(others)
    weights.pop(number, None)
    return nlargest(CANDIDATES, weights, key=weights.__getitem__)
