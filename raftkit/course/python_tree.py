"""Turns what Python's parser has read into the trees of ``syntax_tree.py``."""

import ast
import warnings
from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from raftkit.course.syntax_tree import DEEPEST_TREE, LONGEST_NAME, FileOutline, Form, SyntaxNode

_Function = ast.FunctionDef | ast.AsyncFunctionDef
_OPERATORS: dict[type, str] = {
    ast.Add: "+", ast.Sub: "-", ast.Mult: "*", ast.Div: "/", ast.FloorDiv: "//", ast.Mod: "%", ast.UAdd: "+",
    ast.USub: "-", ast.And: "and", ast.Or: "or", ast.Not: "not", ast.Is: "is", ast.IsNot: "is not", ast.In: "in",
    ast.NotIn: "not in", ast.Eq: "==", ast.NotEq: "!=", ast.Lt: "<", ast.LtE: "<=", ast.Gt: ">", ast.GtE: ">=",
    ast.Pow: "**", ast.BitAnd: "&", ast.BitOr: "|", ast.BitXor: "^", ast.LShift: "<<", ast.RShift: ">>",
    ast.Invert: "~", ast.MatMult: "@",
}  # fmt: skip
_BLOCKS = (ast.stmt, ast.match_case, ast.ExceptHandler)


@dataclass(frozen=True, slots=True)
class PythonScope:
    """What the names in a function stand for. ``receiver`` is empty outside of methods."""

    receiver: str = ""
    variables: frozenset[str] = frozenset()

    def inside(self, function: _Function, *, is_method: bool) -> "PythonScope":
        """Return the scope of a function that is defined in this one."""
        parameters = [each.arg for each in _parameters(function)]
        is_static = any(getattr(each, "id", "") == "staticmethod" for each in function.decorator_list)
        if is_method and parameters and not is_static:
            receiver = parameters[0]
        else:
            receiver = "" if self.receiver in parameters else self.receiver
        return PythonScope(receiver, (self.variables | _bound_names(function)) - {receiver})

    def form_of(self, name: str) -> Form:
        """Return whether a name is the receiver, a variable, or neither."""
        if name == self.receiver:
            return Form.RECEIVER
        return Form.VARIABLE if name in self.variables else Form.NAME


def _parameters(function: _Function) -> list[ast.arg]:
    return [*function.args.posonlyargs, *function.args.args, *function.args.kwonlyargs]


def _bound_names(function: _Function) -> set[str]:
    """Return the variables of a function, with those of its closures and comprehensions."""
    names: set[str] = set()
    of_module: set[str] = set()
    for node in ast.walk(function):
        match node:
            case (
                ast.Name(id=name, ctx=ast.Store())
                | ast.arg(arg=name)
                | ast.MatchAs(name=str(name))
                | ast.MatchStar(name=str(name))
                | ast.ExceptHandler(name=str(name))
            ):
                names.add(name)
            case ast.Global(declared):
                of_module.update(declared)
    return names - of_module


def outline_of_text(text: str) -> FileOutline:
    """Return the outline of a source; an empty one if Python cannot read it."""
    try:
        with warnings.catch_warnings(action="ignore"):  # the import has given them already
            return outline_of(ast.parse(text))
    except (SyntaxError, ValueError, RecursionError, MemoryError):
        return ()


def outline_of(module: ast.Module) -> FileOutline:
    """Return the functions of a module, their statements, and its constants."""
    return tuple(_outline(module, None, ""))


def _outline(block: ast.AST, scope: PythonScope | None, of_class: str) -> Iterator[SyntaxNode]:
    """Yield what a block holds. ``scope`` is None outside of all functions."""
    for node in ast.iter_child_nodes(block):
        if isinstance(node, _Function):
            inner = (scope or PythonScope()).inside(node, is_method=bool(of_class))
            yield _declaration(node, inner, of_class)
            yield from _outline(node, inner, "")
        elif isinstance(node, ast.ClassDef):
            yield from _outline(node, scope, node.name)
        elif isinstance(node, _BLOCKS):
            tree = tree_of(node, scope or PythonScope())
            if scope:
                yield tree
            else:
                yield from (_node(Form.DEFINITION, target.name, node) for target, _ in tree.assigned())
            yield from _outline(node, scope, of_class)


def _declaration(function: _Function, scope: PythonScope, of_class: str) -> SyntaxNode:
    parameters = []
    for each in _parameters(function):
        form = scope.form_of(each.arg)
        type_name = of_class if form is Form.RECEIVER else _type_name(each.annotation)
        parameters.append(_node(form, each.arg, each, [_node(Form.NAME, type_name, each)]))
    return _node(Form.FUNCTION, function.name, function, parameters)


def _type_name(annotation: ast.expr | None) -> str:
    match annotation:
        case ast.Name(id=name) | ast.Attribute(attr=name) | ast.Constant(value=str(name)):
            return name
    return ""


def tree_of(node: ast.AST, scope: PythonScope, levels: int = DEEPEST_TREE) -> SyntaxNode:
    """Return the tree of an expression, or of the head of a statement."""
    while isinstance(node, ast.Expr | ast.Await):
        node = node.value
    form, name, parts = _shape(node, scope)
    trees = [tree_of(part, scope, levels - 1) for part in parts if part is not None and levels > 1]
    return _node(form, name, node, trees)


def _node(form: Form, name: str, at: ast.AST, parts: Iterable[SyntaxNode] = ()) -> SyntaxNode:
    at = at.pattern if isinstance(at, ast.match_case) else at
    end = getattr(at, "end_lineno", None) or 0
    line = end if form is Form.FIELD else getattr(at, "lineno", 0)  # the name of a field stands last
    return SyntaxNode(form, name[:LONGEST_NAME].encode(errors="replace").decode(), line, end, tuple(parts))


_Shape = tuple[Form, str, Iterable[ast.AST | None]]


def _shape(node: ast.AST, scope: PythonScope) -> _Shape:
    """Return the form, the name and the parts of a node."""
    if isinstance(node, ast.Name):
        return scope.form_of(node.id), node.id, ()
    if shape := _expression_shape(node) or _statement_shape(node):
        return shape
    parts = ast.iter_child_nodes(node)
    return Form.OTHER, "", [part for part in parts if not isinstance(part, (*_BLOCKS, ast.expr_context))]


def _expression_shape(node: ast.AST) -> _Shape | None:
    match node:
        case ast.Constant(str(text)):
            return Form.TEXT, text, ()
        case ast.JoinedStr(values):
            return Form.TEXT, "", values
        case ast.Constant() | ast.UnaryOp(ast.USub(), ast.Constant(int())):
            return Form.CONSTANT, ast.unparse(node), ()
        case ast.Attribute(owner, name):
            return Form.FIELD, name, [owner]
        case ast.Subscript(owner, ast.Slice(lower, upper, step)):
            return Form.SLICE, "", [owner, lower, upper, step]
        case ast.Subscript(owner, index):
            return Form.INDEX, "", [owner, index]
        case ast.Call(function, arguments, keywords):
            return Form.CALL, "", [function, *arguments, *keywords]
        case ast.keyword(str(name), value):
            return Form.PAIR, name, [value]
        case ast.keyword(None, value) | ast.Starred(value):
            return Form.OPERATOR, "*", [value]
        case ast.Dict(keys, values):
            return Form.OTHER, "", [part for item in zip(keys, values, strict=True) for part in _item(*item)]
        case ast.BinOp(left, operator, right):
            return Form.OPERATOR, _OPERATORS[type(operator)], [left, right]
        case ast.UnaryOp(operator, operand):
            return Form.OPERATOR, _OPERATORS[type(operator)], [operand]
        case ast.BoolOp(operator, operands):
            return Form.OPERATOR, _OPERATORS[type(operator)], operands
        case ast.Compare(left, [operator, *_], others):
            return Form.OPERATOR, _OPERATORS[type(operator)], [left, *others]
        case ast.Tuple(elements):
            return Form.LIST, "", elements
    return None


def _item(key: ast.expr | None, value: ast.expr) -> list[ast.AST | None]:
    """An item of a dict whose key is a text counts as a keyword argument does."""
    if isinstance(key, ast.Constant) and isinstance(key.value, str):
        return [ast.copy_location(ast.keyword(key.value, value), value)]
    return [key, value]


def _statement_shape(node: ast.AST) -> _Shape | None:
    match node:
        case ast.Assign(targets, value):
            return Form.ASSIGN, "=", [*targets, value]
        case ast.AnnAssign(target=target, value=ast.expr() as value) | ast.NamedExpr(target, value):
            return Form.ASSIGN, "=", [target, value]
        case ast.AugAssign(target, operator, value):
            return Form.ASSIGN, f"{_OPERATORS[type(operator)]}=", [target, value]
        case ast.Delete(targets):
            return Form.ASSIGN, "del", [*targets, ast.Pass()]
        case ast.Return(ast.Tuple(results)):
            return Form.RETURN, "", results
        case ast.Return(result):
            return Form.RETURN, "", [result]
        case ast.Raise(error):
            return Form.RAISE, "", [error]
        case ast.While(test):
            return Form.LOOP, "", [test]
        case ast.For(target, source) | ast.AsyncFor(target, source):
            return Form.RANGE, "in", [target, source]
        case ast.comprehension(target, source, tests):
            return Form.OTHER, "", [ast.For(target, source, [], []), *tests]
        case ast.With(items) | ast.AsyncWith(items):
            return Form.WITH, "", [item.context_expr for item in items]
    return None
