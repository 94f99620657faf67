"""Skips ``go vet`` if its inputs are the same as in its last run without findings.

The record is a hash of these inputs:

- each Go source file, ``go.mod`` and ``go.sum`` in ``raftkit/``, ``impls/`` and ``bench/``;
- the string literals of each Python module that writes files for a Go build, because Go code and patches of Go's
  library are among them;
- the lint scripts, and the names of the files to vet;
- Go's version and settings.

It does not notice other changes in Python, although some can change what vet sees: the logic that chooses and fills
in Go text, text that comes from another module, and the compiler's flags. Nor does it notice changes in Go's own folder
or its module cache. To vet after such a change, delete ``build/vet-passed``. ``.ci/run`` does that, so CI always
vets.
"""

import ast
import hashlib
from contextlib import suppress
from pathlib import Path

from go_builds import vet

from raftkit.worlds.go import build_settings, find_toolchain

RECORD = "build/vet-passed"
"""git ignores this folder, and ``make clean`` removes it."""
GO_FOLDERS = ("raftkit", "impls", "bench")
GO_SUFFIXES = (".go", ".s", ".h", ".mod", ".sum", ".work")
WRITES_GO = b"seen.put("
"""The call that adds a file to a build."""


def vet_if_changed(files: list[Path], root: Path) -> list[str]:
    """Return the findings of ``go vet`` in some files of the checkout at ``root``."""
    record, before = root / RECORD, _hash_of_inputs(files, root)
    with suppress(OSError):
        if record.read_bytes() == before:
            return []
    findings = list(vet(files))
    # After a save during the run, it is not known which version vet has read.
    if not findings and _hash_of_inputs(files, root) == before:
        with suppress(OSError):  # a read-only checkout is vetted each time
            record.parent.mkdir(exist_ok=True)
            record.write_bytes(before)
    return findings


def _hash_of_inputs(files: list[Path], root: Path) -> bytes:
    contents: dict[Path, bytes | list[str]] = {}
    for folder in GO_FOLDERS:
        for path in (root / folder).rglob("*"):
            if path.suffix in GO_SUFFIXES and path.is_file():
                contents[path] = path.read_bytes()
    for path in (root / "raftkit").rglob("*.py"):
        source = path.read_bytes()
        if WRITES_GO in source:
            contents[path] = _string_literals(source)
    for path in (root / "tests/lint").glob("*.py"):
        if not path.name.startswith("test_"):
            contents[path] = path.read_bytes()
    inputs = (files, sorted(contents.items()), build_settings(find_toolchain()))
    return hashlib.sha256(ascii(inputs).encode()).hexdigest().encode()


def _string_literals(source: bytes) -> list[str]:
    """Return the strings in Python source, also the parts of f-strings, but no docstrings."""
    nodes = list(ast.walk(ast.parse(source)))
    docstrings = {node.value for node in nodes if isinstance(node, ast.Expr)}
    constants = [node for node in nodes if isinstance(node, ast.Constant) and node not in docstrings]
    # ast.walk goes level by level, so its order would change with the code around a string.
    constants.sort(key=lambda node: (node.lineno, node.col_offset))
    return [node.value for node in constants if isinstance(node.value, str)]
