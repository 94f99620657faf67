"""Generates bugs of one line in Python or Go, by the language's own parser. ``mutations.py`` runs a command on each.

A mutation lies in a function, and is of one of four kinds:

    statement   a statement is deleted      rf.persist()
    bound       a bound moves by one        a < b    becomes  a <= b
    one         a + 1 or a - 1 is dropped   last + 1 becomes  last
    clause      a clause is dropped         a and b  becomes  a

All other lines keep their numbers, so the right place of each bug is known, and nobody has to label it.
"""

import ast
import re
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass
from itertools import accumulate, pairwise
from pathlib import Path
from typing import NamedTuple

from raftkit.course.go.command import packaged_go

IGNORED_CALLS = (
    r"(?i)^(\w*print(f|ln)?|(debug|log|info|warning|fatal|panic)f?|r?lock|r?unlock|acquire|release)$"
)
"""A change in what is logged is no bug, and half of a pair of Lock and Unlock is one that any run shows at once."""
GO = packaged_go() or "go"
_BOUNDS = {ast.Lt: ("<", "<="), ast.LtE: ("<=", "<"), ast.Gt: (">", ">="), ast.GtE: (">=", ">")}


@dataclass(frozen=True, slots=True, order=True)
class Mutation:
    """One changed line. ``file`` is relative to the project, and ``old`` and ``new`` are the whole line."""

    file: str
    line: int
    function: str
    kind: str
    old: str
    new: str

    def apply(self, source: bytes) -> bytes:
        """Return the file's source with this bug."""
        lines = source.split(b"\n")
        lines[self.line - 1] = self.new.encode()
        return b"\n".join(lines)


class _Edit(NamedTuple):
    """The bytes of a file from ``start`` to ``end`` become ``text``."""

    function: str
    kind: str
    start: int
    end: int
    text: str


def find_mutations(project: Path, file: str) -> list[Mutation]:
    """Return all mutations of a file, by their lines. Go's compiler refuses some, as for an unused variable.

    Raises:
        SyntaxError: The file cannot be parsed.
    """
    source = (project / file).read_bytes()
    lines, mutations = source.split(b"\n"), set()
    for edit in _go_edits(source) if file.endswith(".go") else _PythonEdits(source).of_file():
        if b"\n" in source[edit.start : edit.end]:
            continue
        number, margin = source.count(b"\n", 0, edit.start), source.rfind(b"\n", 0, edit.start) + 1
        old = lines[number]
        new = old[: edit.start - margin] + edit.text.encode() + old[edit.end - margin :]
        mutations.add(Mutation(file, number + 1, edit.function, edit.kind, old.decode(), new.decode()))
    return sorted(mutations)


def _go_edits(source: bytes) -> Iterator[_Edit]:
    command, folder = [GO, "run", ".", IGNORED_CALLS], Path(__file__).with_name("go_mutations")
    done = subprocess.run(command, cwd=folder, input=source, capture_output=True, check=False)
    if done.returncode:
        raise SyntaxError(done.stderr.decode().strip())
    for line in done.stdout.decode().splitlines():
        function, kind, start, end, text = line.split("\t")
        yield _Edit(function, kind, int(start), int(end), text)


class _PythonEdits:
    def __init__(self, source: bytes) -> None:
        self._source = source
        self._margins = [0, *accumulate(map(len, source.splitlines(keepends=True)))]

    def of_file(self) -> Iterator[_Edit]:
        return self._below(ast.parse(self._source), None)

    def _below(
        self, parent: ast.AST, function: ast.FunctionDef | ast.AsyncFunctionDef | None
    ) -> Iterator[_Edit]:
        if isinstance(parent, ast.FunctionDef | ast.AsyncFunctionDef):
            function = parent
        for node in ast.iter_child_nodes(parent):
            if _is_ignored(node):
                continue
            if function is not None:
                yield from (_Edit(function.name, *change) for change in self._changes(node, function))
            yield from self._below(node, function)

    def _changes(self, node: ast.AST, function: ast.AST) -> Iterator[tuple[str, int, int, str]]:
        match node:
            case ast.stmt() if _can_be_forgotten(node, function):
                yield "statement", *self._span(node), "pass"
            case ast.Compare():
                for operator, (left, right) in zip(
                    node.ops, pairwise([node.left, *node.comparators]), strict=True
                ):
                    if type(operator) in _BOUNDS:
                        old, new = _BOUNDS[type(operator)]
                        start = self._source.rindex(old.encode(), self._span(left)[1], self._span(right)[0])
                        yield "bound", start, start + len(old), new
            case ast.BinOp(op=ast.Add() | ast.Sub(), right=ast.Constant(value=1)):
                if one := re.compile(rb" ?[+-] *1$").search(self._source, *self._span(node)):
                    yield "one", *one.span(), ""
            case ast.BoolOp() if node.lineno == node.end_lineno:
                for clause in node.values:
                    others = [each for each in node.values if each is not clause]
                    yield "clause", *self._span(node), ast.unparse(ast.BoolOp(node.op, others))
            case ast.BoolOp():  # its operator may be on another line, so the clause becomes one that decides nothing
                for clause in node.values:
                    yield "clause", *self._span(clause), str(isinstance(node.op, ast.And))

    def _span(self, node: ast.stmt | ast.expr) -> tuple[int, int]:
        assert node.end_lineno is not None
        assert node.end_col_offset is not None
        start = self._margins[node.lineno - 1] + node.col_offset
        return start, self._margins[node.end_lineno - 1] + node.end_col_offset


def _is_ignored(node: ast.AST) -> bool:
    match node:
        case ast.Expr(value=value):
            return isinstance(value, ast.Constant) or _is_ignored(value)
        case ast.Call(func=ast.Name(id=name) | ast.Attribute(attr=name)):
            return re.match(IGNORED_CALLS, name) is not None
    # The places inside an f-string differ between releases of Python, and so would the draw.
    return isinstance(node, ast.JoinedStr | ast.Assert)


def _can_be_forgotten(statement: ast.stmt, function: ast.AST) -> bool:
    """Leave out what Go would not compile either: a variable's only assignment, and the function's last return."""
    match statement:
        case ast.Assign() | ast.AnnAssign(value=ast.expr()):
            in_function = _bound_names(function)
            return all(in_function.count(name) > 1 for name in _bound_names(statement))
        case ast.Return():
            return statement not in ast.iter_child_nodes(function)
    return isinstance(statement, ast.Expr | ast.AugAssign | ast.Delete | ast.Raise | ast.Break | ast.Continue)


def _bound_names(tree: ast.AST) -> list[str]:
    names = []
    for node in ast.walk(tree):
        match node:
            case ast.Name(id=name, ctx=ast.Store()) | ast.arg(arg=name):
                names.append(name)
            case ast.Global() | ast.Nonlocal():
                names += node.names
    return names
