"""Finds the variables that a submission changes while it runs, and that its servers share only in one process.

They are the likely reason if it fails only with ``apart``. This is a hint for the staff, and proves nothing.
"""

import ast
from collections.abc import Iterator, Sequence
from pathlib import Path

from raftkit.commands.grade.submissions.code_files import code_files
from raftkit.commands.grade.submissions.submission import UnpackedSubmission
from raftkit.contract import parse_python
from raftkit.course.go.syntax import GoFile, GoName
from raftkit.course.go.text import read_text
from raftkit.course.import_statements import read_imports
from raftkit.support.text import shorten
from raftkit.worlds.go import go_reader

MOST_VARIABLES = 5
LONGEST_TEXT = 120
_CHANGES = ("Add", "Store", "Swap", "CompareAndSwap", "LoadOrStore")
"""How the functions of sync/atomic begin that change a value, and the methods of its types and of sync.Map."""
Change = tuple[str, Path, int]
"""A variable's name, with a file and a line that changes it."""


def shared_variables(one: UnpackedSubmission, *, with_service: bool, isolate: bool) -> tuple[str, ...]:
    """Return texts such as ``clerks in src/kvraft/client.go:21``."""
    files = code_files(one, with_service=with_service)
    if files[0].suffix == ".go":
        changes = _in_go(go_reader(files[0].parent.parent, isolate=isolate).files(files))
    else:
        changes = _in_python(files)
    found: dict[str, str] = {}
    for name, file, line in changes:
        found.setdefault(
            name, shorten(f"{name} in {file.relative_to(one.folder.resolve())}:{line}", LONGEST_TEXT)
        )
    return tuple(found.values())[:MOST_VARIABLES]


def _in_go(files: Sequence[GoFile]) -> Iterator[Change]:
    variables = {
        (file.path.parent, each.name) for file in files for each in file.declarations if each.kind == "var"
    }
    for file in files:
        for used in filter(_is_change, file.names):
            name = used.name.partition(".")[0]
            if name != "_" and (file.path.parent, name) in variables:
                around = file.declaration_at(used.start)
                if around and around.kind == "func" and around.name != "init":
                    yield name, file.path, file.line_at(used.start)


def _is_change(used: GoName) -> bool:
    is_atomic = used.passed_to.startswith(tuple(f"atomic.{name}" for name in _CHANGES))
    return used.role in ("set", "change") or is_atomic or (used.is_called and used.last in _CHANGES)


def _in_python(files: Sequence[Path]) -> Iterator[Change]:
    """Each server has its own copy of the submission's modules, so only an attribute of another module is shared."""
    own = {name for file in files for name in (file.stem, file.parent.name)}
    for file in files:
        nodes = list(ast.walk(tree)) if (tree := parse_python(file)) else []
        imports = (each for each in read_imports(read_text(file)) if not each.source)
        modules = {each.alias or each.name for each in imports if each.name not in own}
        for node in nodes:
            match node:
                case ast.Attribute(value=ast.Name(id=module), ctx=ast.Store()) if module in modules:
                    yield f"{module}.{node.attr}", file, node.lineno
