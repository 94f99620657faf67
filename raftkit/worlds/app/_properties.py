"""Decides whether a property of an app only reads variables.

raftkit reads the state between the steps of the app's threads, where no lock, file or socket is simulated. So it calls
no property whose source does anything else, or uses another member of the app that does.
"""

import ast
from collections.abc import Iterator
from functools import lru_cache
from warnings import catch_warnings

_STATEMENTS = (ast.Return, ast.If, ast.Assert, ast.Assign, ast.AnnAssign, ast.Expr, ast.Pass)
_BUILTINS = frozenset({"bool", "int", "isinstance", "len", "list", "max", "min", "str", "type"})
_METHODS = frozenset({"copy", "lower", "upper"})


@lru_cache(maxsize=8)
def plain_members(sources: tuple[bytes, ...]) -> frozenset[str]:
    """Return the names of the properties and methods that only read. If two have one name, both must."""
    functions = [*_functions_in(sources)]
    names = {function.name for function in functions}
    properties = {function.name for function in functions if function.decorator_list}
    plain = set(names)
    while True:
        others = {
            function.name for function in functions if not _only_reads(function, names, properties, plain)
        }
        if not plain & others:
            return frozenset(plain)
        plain -= others


def _functions_in(sources: tuple[bytes, ...]) -> Iterator[ast.FunctionDef]:
    for source in sources:
        with catch_warnings(action="ignore"):
            tree = ast.parse(source)
        for node in ast.walk(tree):
            if isinstance(node, ast.FunctionDef):
                decorators = map(ast.unparse, node.decorator_list)
                if not any(decorator.endswith((".setter", ".deleter")) for decorator in decorators):
                    yield node


def _only_reads(function: ast.FunctionDef, names: set[str], properties: set[str], plain: set[str]) -> bool:
    if any(ast.unparse(decorator) != "property" for decorator in function.decorator_list):
        return False
    for node in (inner for statement in function.body for inner in ast.walk(statement)):
        match node:
            case ast.stmt() if not isinstance(node, _STATEMENTS):
                return False
            case ast.Attribute(ctx=ast.Store()) | ast.Subscript(ctx=ast.Store()):
                return False
            case ast.Attribute(attr=name) if name in properties and name not in plain:
                return False
            case ast.Call() if not _is_plain_call(node, names, plain):
                return False
    return True


def _is_plain_call(call: ast.Call, names: set[str], plain: set[str]) -> bool:
    match call:
        case ast.Call(ast.Name(name)):
            return name in _BUILTINS
        case ast.Call(ast.Attribute(attr=name)) if name in names:
            return name in plain and ast.unparse(call.func).startswith("self.")
        case ast.Call(ast.Attribute(attr="get"), [ast.Constant(str(key)), *_]):
            return key.isidentifier()  # a dictionary's, and neither a queue's nor one of HTTP
        case ast.Call(ast.Attribute(attr=name)):
            return name in _METHODS
    return False
