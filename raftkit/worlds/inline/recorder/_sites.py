"""The statements of a module's functions, and what each of them reads, calls and assigns."""

import ast
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, fields

from raftkit.contract import ApplyMsg
from raftkit.explain.watched.records import NO_SITE, Assignment, Site, SiteKind

MUTATING_METHODS = frozenset({
    "__delitem__", "__setattr__", "__setitem__", "add", "append", "appendleft", "clear", "discard", "extend",
    "extendleft", "insert", "pop", "popitem", "popleft", "remove", "reverse", "rotate", "setdefault", "sort", "update",
})  # fmt: skip
MUTATING_FUNCTIONS = frozenset({"delattr", "heappop", "heappush", "insort", "setattr", "setitem"})
"""These change their first argument."""

Function = ast.FunctionDef | ast.AsyncFunctionDef
_CONDITIONS = (ast.If, ast.While, ast.For, ast.AsyncFor, ast.match_case)
_KINDS: dict[type, SiteKind] = {
    ast.Return: SiteKind.RETURN,
    ast.Break: SiteKind.JUMP,
    ast.Continue: SiteKind.JUMP,
}
_KINDS |= dict.fromkeys(_CONDITIONS, SiteKind.CONDITION)
_NO_SITES = (ast.Global, ast.Nonlocal, ast.Pass, ast.Import, ast.ImportFrom)


@dataclass(frozen=True, slots=True)
class SourceStatement:
    """A statement inside a function. ``function``, ``parent`` and ``branch`` are as in ``Site``.

    Attributes:
        head: Its parts without the statements of its bodies.
    """

    node: ast.stmt | ast.match_case
    head: list[ast.AST]
    function: str
    parent: int
    branch: bool

    @property
    def start(self) -> tuple[int, int]:
        """Its first line and column."""
        first = self.node.pattern if isinstance(self.node, ast.match_case) else self.node
        return first.lineno, first.col_offset

    @property
    def last_line(self) -> int:
        """Where its head ends."""
        parts = self.parts() if hasattr(self.node, "body") or hasattr(self.node, "cases") else [self.node]
        return max(getattr(part, "end_lineno", 0) for part in parts)

    def parts(self) -> list[ast.AST]:
        """Return all nodes of its head."""
        return [part for each in self.head for part in ast.walk(each)]


def find_statements(tree: ast.Module, first_site: int) -> list[SourceStatement]:
    """Return the statements of all functions in the order of the source, which is that of their numbers."""
    found: list[SourceStatement] = []

    def add(node: ast.stmt | ast.match_case, head: list[ast.AST], function: str, *place: object) -> int:
        found.append(SourceStatement(node, head, function, *place))  # type: ignore[arg-type]
        return first_site + len(found) - 1

    def visit(body: Iterable[ast.AST], function: str, parent: int, branch: bool, is_inside: bool) -> None:
        for node in body:
            if isinstance(node, Function):
                visit(node.body, function or node.name, NO_SITE, True, True)
            elif not is_inside or isinstance(node, ast.ClassDef):
                visit(ast.iter_child_nodes(node), function, NO_SITE, True, False)
            elif isinstance(node, ast.Try | ast.TryStar):
                handlers = [each for handler in node.handlers for each in handler.body]
                visit([*node.body, *handlers, *node.orelse, *node.finalbody], function, parent, branch, True)
            elif isinstance(node, ast.Match):
                add(node, [node.subject], function, parent, branch)
                place = parent, branch
                for case in node.cases:  # like a chain of elif
                    site = add(case, _head(case), function, *place)
                    visit(case.body, function, site, True, True)
                    place = site, False
            elif isinstance(node, ast.stmt) and not isinstance(node, _NO_SITES) and not is_text(node):
                site = add(node, _head(node), function, parent, branch)
                if isinstance(node, _CONDITIONS):
                    visit(node.body, function, site, True, True)
                    visit(getattr(node, "orelse", ()), function, site, False, True)
                else:
                    visit(getattr(node, "body", ()), function, parent, branch, True)

    visit(tree.body, "", NO_SITE, True, False)
    return found


def is_text(node: ast.AST) -> bool:
    """Whether a statement is only a constant, such as a docstring."""
    return isinstance(node, ast.Expr) and isinstance(node.value, ast.Constant)


def _head(node: ast.AST) -> list[ast.AST]:
    annotation = getattr(node, "annotation", None)
    return [
        part
        for part in ast.iter_child_nodes(node)
        if not isinstance(part, ast.stmt) and part is not annotation
    ]


def last_name(node: ast.AST) -> str:
    """Return ``log`` for ``self.log[i]`` and ``term`` for ``reply["term"]``; empty if an expression has no name."""
    match node:
        case (
            ast.Name(id=name) | ast.Attribute(attr=name) | ast.Subscript(slice=ast.Constant(value=str(name)))
        ):
            return name
        case ast.Subscript(value=inner) | ast.Starred(value=inner):
            return last_name(inner)
    return ""


def mutated_by(call: ast.Call) -> ast.expr | None:
    """Return the object that a call such as ``x.append(v)`` changes."""
    name = last_name(call.func)
    if name in MUTATING_FUNCTIONS and call.args:
        return call.args[0]
    return call.func.value if name in MUTATING_METHODS and isinstance(call.func, ast.Attribute) else None


class Definitions:
    """The functions and classes of an implementation's files, by name."""

    def __init__(self) -> None:
        self._functions: set[str] = set()
        self._fields: dict[str, list[str]] = {"ApplyMsg": [each.name for each in fields(ApplyMsg)]}
        """What the positional arguments of each class fill."""

    def add(self, tree: ast.Module) -> None:
        """Learn those of a module."""
        for node in ast.walk(tree):
            match node:
                case ast.FunctionDef() | ast.AsyncFunctionDef():
                    self._functions.add(node.name)
                case ast.ClassDef():
                    self._fields[node.name] = self._fields_of(node)
                case ast.Assign([ast.Name(name)], ast.Call(maker, [_, fields, *_])) if (
                    last_name(maker).lower() == "namedtuple"
                ):
                    self._fields[name] = " ".join(_strings(fields)).replace(",", " ").split()

    def describe(self, statement: SourceStatement, file: str) -> Site:
        """Return the site of a statement."""
        parts = statement.parts()
        called = [part.func for part in parts if isinstance(part, ast.Call)]
        reads = _names(part for part in parts if part not in called)
        if isinstance(statement.node, ast.AugAssign):
            reads = _unique([last_name(statement.node.target), *reads])
        return Site(
            file,
            statement.start[0],
            statement.last_line,
            statement.function,
            _KINDS.get(type(statement.node), SiteKind.PLAIN),
            statement.parent,
            statement.branch,
            tuple(each for part in (statement.node, *parts) for each in self._assignments(part) if each.name),
            reads,
            _unique([*map(last_name, called), *(name for name in reads if name in self._functions)]),
        )

    def _fields_of(self, node: ast.ClassDef) -> list[str]:
        for each in node.body:
            if isinstance(each, ast.FunctionDef) and each.name == "__init__":
                return [parameter.arg for parameter in (*each.args.posonlyargs, *each.args.args)][1:]
        inherited = [name for base in node.bases for name in self._fields.get(last_name(base), ())]
        declared = [
            last_name(each.target)
            for each in node.body
            if isinstance(each, ast.AnnAssign) and "ClassVar" not in ast.unparse(each.annotation)
        ]
        return list(_unique([*inherited, *declared]))

    def _assignments(self, node: ast.AST) -> Iterator[Assignment]:
        match node:
            case ast.Assign(targets, value):
                for target in targets:
                    yield from _stores(target, [value])
            case (
                ast.AnnAssign(target=target, value=ast.expr() as value)
                | ast.NamedExpr(target, value)
                | ast.For(target, value)
                | ast.AsyncFor(target, value)
                | ast.withitem(value, ast.expr() as target)
            ):
                yield from _stores(target, [value])
            case ast.AugAssign(target, _, value):
                yield from _stores(target, [ast.Name(last_name(target), ast.Load()), value])
            case ast.Delete(targets):
                for target in targets:
                    yield from _stores(target, [target.slice] if isinstance(target, ast.Subscript) else [])
            case ast.Dict(keys, values):
                for key, value in zip(keys, values, strict=True):
                    if isinstance(key, ast.Constant) and isinstance(key.value, str):
                        yield _field(key.value, value)
            case ast.Call(function, arguments, keywords):
                if (mutated := mutated_by(node)) is not None:
                    yield from _stores(mutated, arguments)
                for name, value in zip(self._fields.get(last_name(function), ()), arguments, strict=False):
                    if isinstance(value, ast.Starred):
                        break
                    yield _field(name, value)
                yield from (_field(keyword.arg, keyword.value) for keyword in keywords if keyword.arg)


def _stores(target: ast.expr, values: Sequence[ast.expr]) -> Iterator[Assignment]:
    if not isinstance(target, ast.Tuple | ast.List):
        name, variable = last_name(target), target
        while isinstance(variable, ast.Subscript | ast.Starred):
            variable = variable.value
        is_local = isinstance(variable, ast.Name) and variable.id == name
        reads = _names(part for value in values for part in ast.walk(value))
        yield Assignment(name, target.lineno, reads, is_local)
        return
    match values:
        case [ast.Tuple(elements) | ast.List(elements)] if len(elements) == len(target.elts):
            for each, value in zip(target.elts, elements, strict=True):
                yield from _stores(each, [value])
        case _:
            for each in target.elts:
                yield from _stores(each, values)


def _field(name: str, value: ast.expr) -> Assignment:
    return Assignment(name, value.lineno, _names(ast.walk(value)), False)


def _names(parts: Iterable[ast.AST]) -> tuple[str, ...]:
    """Return the names that these nodes load, and the keys that they look up."""
    names = []
    for part in parts:
        match part:
            case ast.Name(ctx=ast.Load()) | ast.Attribute(ctx=ast.Load()) | ast.Subscript(ctx=ast.Load()):
                names.append(last_name(part))
            case ast.Call(ast.Attribute(attr="get"), [ast.Constant(str(key)), *_]):
                names.append(key)
    return _unique(name for name in names if name != "self")


def _strings(node: ast.expr) -> list[str]:
    return [
        each.value for each in ast.walk(node) if isinstance(each, ast.Constant) and type(each.value) is str
    ]


def _unique(names: Iterable[str]) -> tuple[str, ...]:
    return tuple(dict.fromkeys(filter(None, names)))
