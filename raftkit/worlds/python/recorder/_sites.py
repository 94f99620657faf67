"""The statements of a module's functions, and what each of them reads, calls and assigns."""

import ast
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, fields

from msgspec import structs

from raftkit.contract import ApplyMsg
from raftkit.course.python_tree import PythonScope, tree_of
from raftkit.course.syntax_tree import VARIABLE_MARK, Form
from raftkit.invariants.recording.records import NO_SITE, Assignment, Site, SiteKind
from raftkit.simulator import is_text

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
    scope: PythonScope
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

    def outside(block: ast.AST, function: str, scope: PythonScope) -> None:
        """Look for the functions of a module or a class, whose own statements are no sites."""
        for node in ast.iter_child_nodes(block):
            if isinstance(node, Function):
                inner = scope.inside(node, is_method=isinstance(block, ast.ClassDef))
                inside(node.body, function or node.name, inner, NO_SITE, True)
            else:
                outside(node, function, scope)

    def inside(body: Iterable[ast.AST], function: str, scope: PythonScope, parent: int, branch: bool) -> None:
        def add(node: ast.stmt | ast.match_case, head: list[ast.AST], parent: int, branch: bool) -> int:
            found.append(SourceStatement(node, head, function, scope, parent, branch))
            return first_site + len(found) - 1

        for node in body:
            if isinstance(node, Function):
                inside(node.body, function, scope.inside(node, is_method=False), NO_SITE, True)
            elif isinstance(node, ast.ClassDef):
                outside(node, function, scope)
            elif isinstance(node, ast.Try | ast.TryStar):
                handlers = [each for handler in node.handlers for each in handler.body]
                inside(
                    [*node.body, *handlers, *node.orelse, *node.finalbody], function, scope, parent, branch
                )
            elif isinstance(node, ast.Match):
                add(node, [node.subject], parent, branch)
                place = parent, branch
                for case in node.cases:  # like a chain of elif
                    site = add(case, _head(case), *place)
                    inside(case.body, function, scope, site, True)
                    place = site, False
            elif isinstance(node, ast.stmt) and not isinstance(node, _NO_SITES) and not is_text(node):
                site = add(node, _head(node), parent, branch)
                if isinstance(node, _CONDITIONS):
                    inside(node.body, function, scope, site, True)
                    inside(getattr(node, "orelse", ()), function, scope, site, False)
                else:
                    inside(getattr(node, "body", ()), function, scope, parent, branch)

    outside(tree, "", PythonScope())
    return found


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
        parts, scope = statement.parts(), statement.scope
        called = [part.func for part in parts if isinstance(part, ast.Call)]
        reads = _names((part for part in parts if part not in called), scope)
        if isinstance(statement.node, ast.AugAssign):
            reads = _unique([_key(statement.node.target, scope), *reads])
        assigns = (each for part in (statement.node, *parts) for each in self._assignments(part, scope))
        mentioned = (name for name in reads if name in self._functions)
        return Site(
            file,
            statement.start[0],
            statement.last_line,
            statement.function,
            _KINDS.get(type(statement.node), SiteKind.PLAIN),
            statement.parent,
            statement.branch,
            tuple(each for each in assigns if each.name),
            reads,
            _unique([*(_key(each, scope) for each in called), *mentioned]),
            tree_of(statement.node, scope),
        )

    def _fields_of(self, node: ast.ClassDef) -> list[str]:
        inherited = [name for base in node.bases for name in self._fields.get(last_name(base), ())]
        for each in node.body:
            if isinstance(each, ast.FunctionDef) and each.name == "__init__":
                return _fields_of_constructor(each, inherited)
        declared = [
            last_name(each.target)
            for each in node.body
            if isinstance(each, ast.AnnAssign) and "ClassVar" not in ast.unparse(each.annotation)
        ]
        return list(_unique([*inherited, *declared]))

    def _assignments(self, node: ast.AST, scope: PythonScope) -> Iterator[Assignment]:
        match node:
            case ast.Assign(targets, value):
                for target in targets:
                    yield from _stores(target, [value], scope)
            case (
                ast.AnnAssign(target=target, value=ast.expr() as value)
                | ast.NamedExpr(target, value)
                | ast.For(target, value)
                | ast.AsyncFor(target, value)
                | ast.withitem(value, ast.expr() as target)
            ):
                yield from _stores(target, [value], scope)
            case ast.AugAssign(target, _, value):
                for each in _stores(target, [value], scope):
                    yield structs.replace(each, reads=_unique([each.name, *each.reads]))
            case ast.Delete(targets):
                for target in targets:
                    yield from _stores(
                        target, [target.slice] if isinstance(target, ast.Subscript) else [], scope
                    )
            case ast.Dict(keys, values):
                for key, value in zip(keys, values, strict=True):
                    if isinstance(key, ast.Constant) and isinstance(key.value, str):
                        yield _field(key.value, value, scope)
            case ast.Call(function, arguments, keywords):
                if (mutated := mutated_by(node)) is not None:
                    yield from _stores(mutated, arguments, scope)
                for name, value in zip(self._fields.get(last_name(function), ()), arguments, strict=False):
                    if isinstance(value, ast.Starred):
                        break
                    yield _field(name, value, scope)
                yield from (_field(keyword.arg, keyword.value, scope) for keyword in keywords if keyword.arg)


def _fields_of_constructor(constructor: ast.FunctionDef, inherited: list[str]) -> list[str]:
    """Return the field that each parameter fills: ``term`` for ``t`` after ``self.term = t``; empty for none."""
    scope = PythonScope().inside(constructor, is_method=True)
    filled: dict[str, str] = {}
    for tree in (tree_of(node, scope) for node in ast.walk(constructor) if isinstance(node, ast.stmt)):
        stores = [
            (target.field, value) for target, value in tree.assigned() if target.owner.form is Form.RECEIVER
        ]
        if tree.method == "__init__":  # that of the base class
            stores = [
                *zip(
                    inherited,
                    (each for each in tree.arguments if each.form is not Form.RECEIVER),
                    strict=False,
                )
            ]
        for field, value in stores:
            for variable in value.all(Form.VARIABLE):
                filled.setdefault(variable.name, field)
    parameters = [*constructor.args.posonlyargs, *constructor.args.args][1:]
    return [filled.get(each.arg, "") for each in parameters]


def _stores(target: ast.expr, values: Sequence[ast.expr], scope: PythonScope) -> Iterator[Assignment]:
    if not isinstance(target, ast.Tuple | ast.List):
        name = _key(target, scope)
        reads = _names((part for value in values for part in ast.walk(value)), scope)
        yield Assignment(name, target.lineno, reads, name.startswith(VARIABLE_MARK))
        return
    match values:
        case [ast.Tuple(elements) | ast.List(elements)] if len(elements) == len(target.elts):
            for each, value in zip(target.elts, elements, strict=True):
                yield from _stores(each, [value], scope)
        case _:
            for each in target.elts:
                yield from _stores(each, values, scope)


def _field(name: str, value: ast.expr, scope: PythonScope) -> Assignment:
    return Assignment(name, value.lineno, _names(ast.walk(value), scope), False)


def _key(node: ast.AST, scope: PythonScope) -> str:
    """Return the last name of an expression as a site has it: with a mark for a variable, and none for the receiver."""
    match node:
        case ast.Name(name) if scope.form_of(name) is not Form.NAME:
            return "" if name == scope.receiver else VARIABLE_MARK + name
        case ast.Subscript(slice=ast.Constant(value=str(name))):
            return name
        case ast.Subscript(value=inner) | ast.Starred(value=inner):
            return _key(inner, scope)
    return last_name(node)


def _names(parts: Iterable[ast.AST], scope: PythonScope) -> tuple[str, ...]:
    """Return the names that these nodes load, and the keys that they look up."""
    names = []
    for part in parts:
        match part:
            case ast.Name(ctx=ast.Load()) | ast.Attribute(ctx=ast.Load()) | ast.Subscript(ctx=ast.Load()):
                names.append(_key(part, scope))
            case ast.Call(ast.Attribute(attr="get"), [ast.Constant(str(key)), *_]):
                names.append(key)
    return _unique(names)


def _strings(node: ast.expr) -> list[str]:
    return [
        each.value for each in ast.walk(node) if isinstance(each, ast.Constant) and type(each.value) is str
    ]


def _unique(names: Iterable[str]) -> tuple[str, ...]:
    return tuple(dict.fromkeys(filter(None, names)))
