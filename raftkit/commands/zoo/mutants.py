"""Mutants as files: a docstring for readers, and header lines for raftkit.

::

    '''What is wrong, in a sentence.

    How such a bug comes to be written.
    '''
    # breaks: safety | Raft §5.2, Figure 2: one vote in a term
    # caught: lab 3 TestManyElections2A | oracles 1 TestManyElections2A | chaos -
    # missed: what it would take, if no column convicts it

``breaks`` names what kind of harm it is and the rule. ``caught`` says, for each column, after how many
seeds a test convicts, and which one does; ``-`` where none did. All these lines are optional, as in a
folder that has not been measured yet. A file that others in its folder import, such as the Raft that
they change, is no mutant.
"""

import ast
import hashlib
import re
from collections.abc import Sequence
from dataclasses import dataclass
from difflib import get_close_matches
from pathlib import Path

from raftkit.course.import_statements import read_imports
from raftkit.errors import RaftkitError

HARMS = ("safety", "liveness", "performance", "resources")
NOT_CAUGHT = "-"
_BREAKS = re.compile(r"^# breaks: (?P<harm>\w+) \| (?P<rule>.+)$", re.MULTILINE)
_CAUGHT = re.compile(r"^# caught: (?P<cells>.+)$", re.MULTILINE)
_CELL = re.compile(r"(?P<column>\w+) (?:-|(?P<seeds>[1-9][0-9]{0,5}) (?P<test>\w+))")
_MISSED = re.compile(r"^# missed: (?P<why>.+)$", re.MULTILINE)
_OPTIONAL_METHOD = re.compile(rb"\bdef (?:read_index|change_members)\(")
_EXPECTS = re.compile(r"^# expect: (?P<test>\w+) ", re.MULTILINE)


class ZooError(RaftkitError):
    """There is no such folder or mutant, or a header is not well formed; the text says where and what."""


@dataclass(frozen=True, slots=True)
class Detection:
    """How a column convicts a mutant.

    Attributes:
        seeds: How many seeds that takes: 1..``seeds``.
        test: The test that convicts.
    """

    seeds: int
    test: str

    def __str__(self) -> str:
        return f"{self.seeds} {self.test}"


@dataclass(frozen=True, slots=True, kw_only=True)
class Mutant:
    """One wrong implementation.

    Attributes:
        story: The rest of its docstring: how such a bug comes to be written.
        harm: ``safety``, ``liveness``, ``performance`` or ``resources``; empty when it does not say.
        rule: The rule that it breaks; empty when it does not say.
        caught: What its header says of each column; None if the column does not convict it.
        missed: Why no column convicts it, and what would; empty when it does not say.
        suspects: Tests that its other headers name.
        digest: SHA-256 of its statements, and of the files that it imports.
        has_parts: Whether it has reads or changes of members.
        is_control: Whether it stands for the correct Raft of each column.
    """

    path: Path
    wrong: str = ""
    story: str = ""
    harm: str = ""
    rule: str = ""
    caught: dict[str, Detection | None]
    missed: str = ""
    suspects: frozenset[str] = frozenset()
    digest: str = ""
    has_parts: bool = False
    is_control: bool = False

    @property
    def name(self) -> str:
        return self.path.stem


def read_mutants(folder: Path, names: Sequence[str] = ()) -> list[Mutant]:
    """Read a folder's mutants, in the order of their names; only those that are named, if any are.

    Raises:
        ZooError: There is no such folder or mutant, or a file cannot be read.
    """
    trees = {path: _parse(path) for path in sorted(folder.glob("*.py"))}
    if not trees:
        raise ZooError(
            f"{folder} has no Python files\n  try: --mutants DIR, a folder of wrong implementations"
        )
    imported = {name for path in trees for name in _imports(path)}
    helpers = [path for path in trees if path.stem in imported]
    mutants = {path.stem: path for path in trees if path not in helpers}
    if unknown := [name for name in names if name not in mutants]:
        close = get_close_matches(Path(unknown[0]).stem, mutants, 3)
        advice = f"did you mean {' or '.join(close)}?" if close else f"a name from {folder}, without .py"
        raise ZooError(f"{folder} has no mutant {unknown[0]!r}\n  try: {advice}")
    wanted = (path for name, path in mutants.items() if not names or name in names)
    return [_read(path, trees[path], _imported_text(path, trees)) for path in wanted]


def _imported_text(path: Path, trees: dict[Path, ast.Module]) -> bytes:
    """Return the files of its folder that a mutant imports, directly or not."""
    found, waiting = set[Path](), [path]
    while waiting:
        new = {path.parent / f"{name}.py" for name in _imports(waiting.pop())}.intersection(trees) - found
        found |= new
        waiting += new
    return b"".join(each.read_bytes() for each in sorted(found))


def with_header(text: str, caught: dict[str, Detection | None], order: Sequence[str]) -> str:
    """Return a mutant's text with these cells in its ``caught`` line, in ``order``; other cells stay."""
    found = _CAUGHT.search(text)
    cells = (_caught(found["cells"], "") if found else {}) | caught
    line = "# caught: " + " | ".join(f"{name} {cells[name] or NOT_CAUGHT}" for name in order if name in cells)
    if found:
        return text[: found.start()] + line + text[found.end() :]
    place = _BREAKS.search(text)
    if place is None:
        raise ZooError(
            "the line `# breaks: HARM | RULE` is missing: --headers writes the results after this line"
        )
    return text[: place.end()] + "\n" + line + text[place.end() :]


def _parse(path: Path) -> ast.Module:
    try:
        return ast.parse(path.read_bytes())
    except (OSError, SyntaxError, ValueError) as error:
        raise ZooError(f"{path} cannot be read: {error}") from None


def _imports(path: Path) -> set[str]:
    return {each.module for each in read_imports(path.read_text("utf-8", "replace"))}


def _statements(tree: ast.Module) -> bytes:
    """Serialise a file's code without its docstring and comments."""
    body = tree.body[ast.get_docstring(tree) is not None :]
    return "\n".join(map(ast.dump, body)).encode()


def _read(path: Path, tree: ast.Module, shared: bytes) -> Mutant:
    text = path.read_text(encoding="utf-8", errors="replace")
    wrong, *story = (" ".join(part.split()) for part in (ast.get_docstring(tree) or "").split("\n\n"))
    breaks, caught, missed = (pattern.search(text) for pattern in (_BREAKS, _CAUGHT, _MISSED))
    if breaks and breaks["harm"] not in HARMS:
        raise ZooError(f"{path}: `# breaks:` says {breaks['harm']!r}; it must be one of {', '.join(HARMS)}")
    return Mutant(
        path=path,
        wrong=wrong,
        story=" ".join(story),
        harm=breaks["harm"] if breaks else "",
        rule=breaks["rule"] if breaks else "",
        caught=_caught(caught["cells"], f"{path}: ") if caught else {},
        missed=missed["why"] if missed else "",
        suspects=frozenset(found["test"] for found in _EXPECTS.finditer(text)),
        digest=hashlib.sha256(_statements(tree) + shared).hexdigest(),
        has_parts=_OPTIONAL_METHOD.search(text.encode() + shared) is not None,
    )


def _caught(cells: str, where: str) -> dict[str, Detection | None]:
    caught: dict[str, Detection | None] = {}
    for cell in cells.split(" | "):
        found = _CELL.fullmatch(cell.strip())
        if found is None:
            raise ZooError(f"{where}`# caught:` says {cell!r}; write `lab 3 TestRejoin2B`, or `lab -`")
        caught[found["column"]] = Detection(int(found["seeds"]), found["test"]) if found["seeds"] else None
    return caught
