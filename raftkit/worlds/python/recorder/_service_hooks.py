"""Compiles a module of a service. Beside the usual calls of the recorder, it has some that show what it reads::

self.state           c.owner("state", self).state
values[key]          c.first(values)[c.key(key)]
values.get(key)      c.first(values).get(c.key(key))
key in values        c.first(key) in c.container(values)
"""

import ast
from collections.abc import Container, Iterator
from typing import Any

from raftkit.worlds.python.recorder._hooks import OWN_SCOPES, Hooks, hook_call
from raftkit.worlds.python.recorder._sites import SourceStatement


class ServiceHooks(Hooks):
    """Adds the calls that show what a service reads."""

    def __init__(self, statements: list[SourceStatement], first_site: int, in_module: Container[str]) -> None:
        super().__init__(statements, first_site, in_module=())  # global variables are no fields of a service
        self._operands = {}
        self._reads = dict(read for each in statements for part in each.head for read in _reads(part))

    def visit(self, node: ast.AST) -> Any:
        visited = super().visit(node)
        if node not in self._reads:
            return visited
        method, *arguments = self._reads[node]
        return ast.copy_location(hook_call(method, *arguments, visited), node)


def _reads(node: ast.AST) -> Iterator[tuple[ast.AST, tuple[str, ...]]]:
    """Yield each expression that is passed through the recorder, with the method for it. A later one counts."""
    if isinstance(node, OWN_SCOPES):
        return
    for part in ast.iter_child_nodes(node):
        yield from _reads(part)
    match node:
        case ast.Attribute(value=owner, attr=name, ctx=ast.Load()):
            yield owner, ("owner", name)
        case (
            ast.Subscript(value=container, slice=key, ctx=ast.Load())
            | ast.Call(func=ast.Attribute(value=container, attr="get"), args=[key, *_])
        ) if not any(isinstance(each, ast.Slice | ast.Starred) for each in ast.walk(key)):
            yield from [(container, ("first",)), (key, ("key",))]
        case ast.Compare(left=key, ops=[ast.In() | ast.NotIn()], comparators=[container]):
            yield from [(key, ("first",)), (container, ("container",))]
