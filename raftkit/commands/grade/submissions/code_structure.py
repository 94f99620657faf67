"""Reduces code to its structure, which names, comments, layout and the order of functions do not change.

`if rf.term < args.Term {` becomes the tokens `if x . x < x . x {`. The structure of a file is the set of all short
sequences of such tokens within its functions. Each sequence is kept as a checksum that is the same in every process.
"""

import ast
import re
from collections.abc import Iterable, Iterator
from functools import cache, lru_cache
from itertools import repeat
from pathlib import Path
from zlib import crc32

from raftkit.contract import parse_python
from raftkit.course.go.text import read_text, without_strings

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
