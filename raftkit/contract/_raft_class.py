"""Finds the files that may be an implementation: a Python file that defines a Raft, or a program.

A Python file is parsed for that, never imported. A program speaks raftkit's protocol itself, in any language.
"""

import ast
import os
import re
import warnings
from collections import deque
from collections.abc import Iterator
from pathlib import Path

from raftkit.course.import_statements import read_imports

LARGEST_BYTES = 1 << 20
"""A longer file is not read: it cannot have been written by hand."""
RAFT_NAME = "Raft"
RAFT_METHODS = ("start", "get_state")
_WORTH_PARSING = re.compile(rb"\bclass[ \t]+Raft\b|\bdef[ \t]+get_state\b")
_BROKEN_BUT_RAFT = re.compile(rb"^class[ \t]+Raft\b", re.MULTILINE)
_CLASS_OF_SERVICE = re.compile(rb"^class[ \t]+(?:KVServer|Clerk)\b", re.MULTILINE)
OWN_NAME = "raft"
"""A program that stands for its folder is called so, with any suffix."""
_BEGINNINGS = (b"#!", b"\x7fELF", b"\xcf\xfa\xed\xfe", b"\xca\xfe\xba\xbe")
"""A script that names its interpreter, and what Linux and macOS run."""
_OTHERS = (".py", ".pyw", ".go")
MOST_FOLDERS = 5_000
"""The search ends there, so that it is quick in a home folder as well."""
_OF_OTHERS = frozenset({"node_modules", "site-packages", "vendor", "__pycache__"})
_MARKS_OF_OTHERS = ("pyvenv.cfg", "conda-meta", "raftkit/contract/_raft_class.py")
"""A Python environment has one of these, and so has a checkout of raftkit, with its many Rafts."""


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


def is_program(path: Path) -> bool:
    """Whether a file can be run as it is; Python and Go are looked at as what they are."""
    return (
        path.suffix not in _OTHERS
        and path.is_file()
        and os.access(path, os.X_OK)
        and _beginning(path).startswith(_BEGINNINGS)
        and not (path.suffix == "" and defines_raft(path))
    )


def could_be_program(path: Path) -> bool:
    """Whether a file is a script that only lacks the right to be run."""
    return path.is_file() and _beginning(path).startswith(b"#!")


def program_in(folder: Path) -> Path | None:
    """The program that a folder stands for."""
    found = [
        path for path in sorted(folder.glob(f"{OWN_NAME}*")) if path.stem == OWN_NAME and is_program(path)
    ]
    return found[0] if found else None


def program_files(program: Path) -> list[Path]:
    """The program, and what it may load from beside it: files of the same kind.

    A compiled program loads no such files. Beside ``a.out``, they would be logs such as ``nohup.out``.
    """
    may_load_files = program.suffix and could_be_program(program)
    beside = sorted(program.parent.glob(f"*{program.suffix}")) if may_load_files else []
    return [program, *(path for path in beside if path != program and path.is_file())]


def _beginning(path: Path) -> bytes:
    try:
        with path.open("rb") as file:
            return file.read(4)
    except OSError:
        return b""


def walk(top: Path) -> Iterator[tuple[Path, list[str]]]:
    """Yield a folder and those below it, the nearest first, each with the sorted names of its files.

    Hidden names, other people's packages and folders that cannot be read are left out.
    """
    waiting, seen = deque([top]), set[str]()
    while waiting and len(seen) < MOST_FOLDERS:
        folder = waiting.popleft()
        real = os.path.realpath(folder)
        is_foreign = any(os.path.exists(folder / mark) for mark in _MARKS_OF_OTHERS)
        if real in seen or (is_foreign and folder != top):
            continue
        seen.add(real)
        try:
            names = sorted(name for name in os.listdir(folder) if not name.startswith("."))
        except OSError:
            continue
        yield folder, [name for name in names if os.path.isfile(folder / name)]
        if not is_foreign or (folder / "pyvenv.cfg").exists():  # `python -m venv .` makes one of a project
            waiting += (
                folder / name for name in names if name not in _OF_OTHERS and os.path.isdir(folder / name)
            )
