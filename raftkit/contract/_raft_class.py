"""Does a Python file define an implementation? The file is parsed for that, never imported."""

import ast
import re
import warnings
from pathlib import Path

from raftkit.course.import_statements import read_imports

LARGEST_BYTES = 1 << 20
"""A longer file is not read: it cannot have been written by hand."""
RAFT_NAME = "Raft"
RAFT_METHODS = ("start", "get_state")
_WORTH_PARSING = re.compile(rb"\bclass[ \t]+Raft\b|\bdef[ \t]+get_state\b")
_BROKEN_BUT_RAFT = re.compile(rb"^class[ \t]+Raft\b", re.MULTILINE)
_CLASS_OF_SERVICE = re.compile(rb"^class[ \t]+(?:KVServer|Clerk)\b", re.MULTILINE)


def defines_raft(file: Path) -> bool:
    """Whether a file has a class called ``Raft``, or one with ``start`` and ``get_state``.

    A file that does not parse counts when it says ``class Raft``: its author wants to see the syntax error.
    """
    text = _read(file)
    if is_generated(file) or not _WORTH_PARSING.search(text):
        return False
    tree = _parse(text)
    if tree is None:
        return _BROKEN_BUT_RAFT.search(text) is not None
    return any(isinstance(node, ast.ClassDef) and _is_raft(node) for node in tree.body)


def defines_service(file: Path) -> bool:
    """Whether a file has one of the classes ``KVServer`` and ``Clerk``, and at least names the other."""
    text = _read(file)
    return _CLASS_OF_SERVICE.search(text) is not None and b"KVServer" in text and b"Clerk" in text


def is_test(file: Path) -> bool:
    """Whether a file is named as pytest or Go names tests."""
    return file.name == "conftest.py" or file.stem.startswith("test_") or file.stem.endswith("_test")


def is_generated(file: Path) -> bool:
    """Whether protoc has written a file. It makes a class of each service, which is often called Raft."""
    return file.stem.endswith(("_pb2", "_pb2_grpc"))


def modules_imported_by(file: Path) -> set[str]:
    """The first names of all modules that a file imports: ``log`` for ``import log.entries``."""
    imports = read_imports(_read(file).decode(errors="replace"))
    return {first for each in imports for first in each.parts[:1]}


def parse_python(file: Path) -> ast.Module | None:
    """Return a file's syntax tree; None if it has an error."""
    return _parse(_read(file))


def syntax_error_in(file: Path) -> SyntaxError | None:
    """Return the first syntax error in a file; None if it has none."""
    try:
        _parse_or_raise(_read(file), str(file))
    except SyntaxError as error:
        return error
    except (ValueError, RecursionError, MemoryError):
        pass  # it is no text, or nested too deeply, so it is nobody's Raft
    return None


def _read(file: Path) -> bytes:
    """Return a file's bytes; empty if it cannot be read, or is too long to be a Raft."""
    try:
        with file.open("rb") as opened:
            text = opened.read(LARGEST_BYTES + 1)
    except OSError:
        return b""
    return text if len(text) <= LARGEST_BYTES else b""


def _parse(text: bytes) -> ast.Module | None:
    try:
        return _parse_or_raise(text)
    except (SyntaxError, ValueError, RecursionError, MemoryError):
        return None


def _parse_or_raise(text: bytes, file_name: str = "<unknown>") -> ast.Module:
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")  # about the file's own text, which is shown when it is loaded
        return ast.parse(text, file_name)


def _is_raft(node: ast.ClassDef) -> bool:
    methods = {each.name for each in node.body if isinstance(each, ast.FunctionDef | ast.AsyncFunctionDef)}
    return node.name == RAFT_NAME or methods.issuperset(RAFT_METHODS)
