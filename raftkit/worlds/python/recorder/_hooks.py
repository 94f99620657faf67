"""Compiles a module with calls of the recorder. Each expression is still evaluated once, in its place and order.

With ``c`` for the variable that holds the function's ``Call``, and numbers for sites::

    def note(self, peer, last):              def note(self, peer, last):
                                                 c = enter(self)
        if last > self.match[peer]:              if c.note("last", last) > c.note("self.match[peer]", self.match[peer]):
                                                     c.ran(7, True)
            self.match[peer] = last                  self.match[peer] = last
                                                     c.wrote(8, ("match",))
                                                     c.ran(8)
                                                 else:
                                                     c.ran(7, False)
                                                 c.ended()

The calls are added after those for ``--race`` and ``--preempt``, so they are no places where a thread is interrupted.
"""

import ast
from collections.abc import Callable, Container, Iterator
from copy import deepcopy
from functools import lru_cache
from types import CodeType
from typing import Any

from raftkit.model import Instrumentation
from raftkit.simulator import instrumented, is_text
from raftkit.worlds.python.recorder._fields import is_entry_field
from raftkit.worlds.python.recorder._sites import (
    Function,
    SourceStatement,
    find_statements,
    last_name,
    mutated_by,
)

ENTER = "__raftkit_enter__"
"""The builtin that makes a function's ``Call``, from its first argument."""
CALL = "__raftkit_call__"
LONGEST_OPERAND = 100
"""Characters of an operand's source, above which its value is not recorded."""
MODULES_KEPT = 128
OWN_SCOPES = (
    ast.Lambda,
    ast.ListComp,
    ast.SetComp,
    ast.DictComp,
    ast.GeneratorExp,
    ast.pattern,
    ast.JoinedStr,
)
_OVERWRITING = frozenset({"CopyFrom", "MergeFrom", "ParseFromString", "__setattr__", "setattr", "update"})
"""These calls may give an entry another term, and leave it in its place in the log. The first three are protobuf's."""
_OPERANDS = (ast.Name, ast.Attribute, ast.Subscript, ast.Call, ast.BinOp)


@lru_cache(maxsize=MODULES_KEPT)
def compile_recorded(
    kind: Callable[..., "Hooks"],
    source: bytes,
    filename: str,
    instrument: Instrumentation,
    first_site: int,
    log_packages: frozenset[str],
) -> CodeType:
    """Compile a module, whose sites are numbered from ``first_site``."""
    tree = ast.parse(source, filename)
    in_module = {name for node in ast.walk(tree) if isinstance(node, ast.Global) for name in node.names}
    hooks = kind(find_statements(tree, first_site), first_site, in_module)
    tree = hooks.visit(instrumented(tree, source, filename, instrument, log_packages))
    return compile(ast.fix_missing_locations(tree), filename, "exec", dont_inherit=True)


class Hooks(ast.NodeTransformer):
    """Reads the statements as they are written, and later adds the calls to the instrumented tree."""

    def __init__(self, statements: list[SourceStatement], first_site: int, in_module: Container[str]) -> None:
        self._sites = {each.node: site for site, each in enumerate(statements, first_site)}
        self._operands = {
            operand: text
            for each in statements
            for part in each.head
            for operand in _operands(part)
            if len(text := ast.unparse(operand)) <= LONGEST_OPERAND
        }
        self._writes = {each.node: _written_containers(each, in_module) for each in statements}
        self._variables = {each.node: name for each in statements if (name := _only_changed_variable(each))}
        self._takes_lock = {each.node for each in statements if "acquire" in map(last_name, each.parts())}
        self._is_inside = False

    def visit(self, node: ast.AST) -> Any:
        was_inside = self._is_inside
        if isinstance(node, Function | ast.ClassDef):
            self._is_inside = isinstance(node, Function)
        self.generic_visit(node)
        self._is_inside = was_inside
        if isinstance(node, ast.expr) and node in self._operands:
            return ast.copy_location(hook_call("note", self._operands[node], node), node)
        if isinstance(node, Function):
            _enclose(node)
        elif isinstance(node, ast.ExceptHandler) and was_inside and not isinstance(node.body[-1], ast.Raise):
            node.body[:0] = [_hook(node, "suppressing"), _hook(node, "suppressed")]
        elif isinstance(node, ast.stmt) and node in self._sites:
            return self._with_hooks(node)
        return node

    def _with_hooks(self, node: ast.stmt) -> list[ast.stmt]:
        site = self._sites[node]
        match node:
            case ast.If() | ast.While():
                node.body[:0] = self._after(node, node, True)
                node.orelse[:0] = self._after(node, node, False)
            case ast.For() | ast.AsyncFor():
                node.body[:0] = [*_variables(node, [node.target]), *self._after(node, node, True)]
                node.orelse[:0] = self._after(node, node, False)
            case ast.With() | ast.AsyncWith():
                node.body[:0] = self._after(node, node)
                if any(
                    last_name(getattr(item.context_expr, "func", item)) == "suppress" for item in node.items
                ):
                    node.body = [_guarded(node.body, _hook(node, "suppressing"))]
                    return [node, _hook(node, "suppressed")]
            case ast.Match():
                self._add_to_cases(node)
            case ast.Return(value=ast.expr() as value):
                node.value = hook_call("returned", site, self._through_write_hook(node, value))
            case ast.Return():
                return [_hook(node, "returned", site, None), node]
            case ast.Break() | ast.Continue() | ast.Raise():
                return [_hook(node, "ran", site), node]
            case ast.Assign(targets=targets):
                return [node, *_variables(node, targets), *self._after(node, node)]
            case ast.AugAssign(target=target) | ast.AnnAssign(target=target, value=ast.expr()):
                return [node, *_variables(node, [target]), *self._after(node, node)]
            case _:
                return [node, *self._after(node, node)]
        return [node]

    def _add_to_cases(self, node: ast.Match) -> None:
        before = self._after(node, node)
        for case in node.cases:
            case.body[:0] = [*deepcopy(before), *self._after(case, node, True)]
            before += self._after(case, node, False)
        may_match_none = node.cases[-1].guard is not None or not _matches_all(node.cases[-1].pattern)
        if may_match_none and before:
            node.cases.append(ast.match_case(ast.MatchAs(), None, before))

    def _after(self, node: ast.stmt | ast.match_case, at: ast.stmt, *outcome: bool) -> list[ast.stmt]:
        site, hooks = self._sites[node], self._write_hooks(node, at)
        if node in self._takes_lock:
            hooks.append(_hook(at, "locked", site))
        return [*hooks, _hook(at, "ran", site, *outcome)]

    def _write_hooks(self, node: ast.stmt | ast.match_case, at: ast.stmt) -> list[ast.stmt]:
        writes = self._writes[node]
        if writes is None and node in self._variables:
            variable = ast.Name(self._variables[node], ast.Load())
            return [_hook(at, "wrote", self._sites[node], None, None, variable)]
        return [] if writes == () else [_hook(at, "wrote", self._sites[node], writes)]

    def _through_write_hook(self, node: ast.Return, value: ast.expr) -> ast.expr:
        writes = self._writes[node]
        return value if writes == () else hook_call("wrote", self._sites[node], writes, value)


def _enclose(function: Function) -> None:
    """Begin a function with its ``Call``, and report how it ends."""
    start = 1 if is_text(function.body[0]) else 0
    if not (body := function.body[start:]):
        return
    guarded = _guarded(body, _hook(body[0], "raised"))
    function.body[start:] = [enter_statement(function, body[0]), guarded, _hook(body[-1], "ended")]


def enter_statement(function: Function, at: ast.stmt) -> ast.stmt:
    """Return ``c = enter(self)``."""
    parameters = [*function.args.posonlyargs, *function.args.args]
    first = ast.Name(parameters[0].arg, ast.Load()) if parameters else ast.Constant(None)
    enter = ast.Assign([ast.Name(CALL, ast.Store())], ast.Call(ast.Name(ENTER, ast.Load()), [first], []))
    return ast.copy_location(enter, at)


def _guarded(body: list[ast.stmt], on_error: ast.stmt) -> ast.stmt:
    handler = ast.ExceptHandler(None, None, [on_error, ast.Raise()])
    return ast.copy_location(ast.Try(body, [handler], [], []), on_error)


def hook_call(method: str, *arguments: Any) -> ast.Call:
    """Return a call of one of the recorder's methods."""
    values = [each if isinstance(each, ast.expr) else ast.Constant(each) for each in arguments]
    return ast.Call(ast.Attribute(ast.Name(CALL, ast.Load()), method, ast.Load()), values, [])


def _hook(at: ast.AST, method: str, *arguments: Any) -> ast.stmt:
    line, column = at.lineno, at.col_offset  # type: ignore[attr-defined]
    return ast.Expr(
        hook_call(method, *arguments), lineno=line, end_lineno=line, col_offset=column, end_col_offset=column
    )


def _variables(at: ast.stmt, targets: list[ast.expr]) -> Iterator[ast.stmt]:
    """Yield the calls that note the variables to which a statement has assigned."""
    for target in targets:
        if isinstance(target, ast.Name):
            yield _hook(at, "note", target.id, ast.Name(target.id, ast.Load()))
        elif isinstance(target, ast.Tuple | ast.List):
            yield from _variables(at, target.elts)


def _operands(node: ast.AST) -> Iterator[ast.expr]:
    """Yield the operands of comparisons and of ``and``, ``or`` and ``not``, except constants."""
    if isinstance(node, OWN_SCOPES):
        return
    if isinstance(node, ast.Compare | ast.BoolOp) or isinstance(getattr(node, "op", None), ast.Not):
        for operand in ast.iter_child_nodes(node):
            elements = operand.elts if isinstance(operand, ast.Tuple) else [operand]
            yield from (each for each in elements if isinstance(each, _OPERANDS))
    for part in ast.iter_child_nodes(node):
        yield from _operands(part)


def _written_containers(statement: SourceStatement, in_module: Container[str]) -> tuple[str, ...] | None:
    """Return the names of the fields that a statement may change; None if it may also change any log's entries."""
    changed: list[ast.expr] = []
    for part in statement.parts():
        if isinstance(part, ast.Call) and last_name(part.func) in _OVERWRITING:
            return None
        if isinstance(part, ast.Call) and (mutated := mutated_by(part)) is not None:
            changed.append(mutated)
        elif isinstance(part, ast.Subscript) and not isinstance(part.ctx, ast.Load):
            changed.append(part if is_entry_field(last_name(part)) else part.value)
        elif isinstance(part, ast.Attribute) and not isinstance(part.ctx, ast.Load):
            changed.append(part)
        elif isinstance(part, ast.Name) and part.id in in_module and not isinstance(part.ctx, ast.Load):
            changed.append(part)  # an app may keep its state in global variables
    if isinstance(statement.node, ast.AugAssign) and isinstance(statement.node.target, ast.Name):
        changed.append(statement.node.target)  # the variable may be another name for a list
    if all(isinstance(each, ast.Attribute) and not is_entry_field(each.attr) for each in changed):
        return tuple(map(last_name, changed))
    return None


def _only_changed_variable(statement: SourceStatement) -> str | None:
    """Return ``x`` for ``x += 1``, ``x.term = 1`` or ``x[1] = 1``, if the statement changes nothing else."""
    if any(isinstance(part, ast.Call) and mutated_by(part) for part in statement.parts()):
        return None
    match statement.node:
        case ast.AugAssign(target=ast.Name(name)):
            return name
        case ast.Assign(targets=[ast.Attribute(value=ast.Name(name)) | ast.Subscript(value=ast.Name(name))]):
            return name
    return None


def _matches_all(pattern: ast.pattern) -> bool:
    if isinstance(pattern, ast.MatchOr):
        return any(map(_matches_all, pattern.patterns))
    return isinstance(pattern, ast.MatchAs) and (pattern.pattern is None or _matches_all(pattern.pattern))


# This part compiles a module of a service. Beside the usual calls of the recorder, it has some that show what it
# reads::
#
#     self.state           c.owner("state", self).state
#     values[key]          c.first(values)[c.key(key)]
#     values.get(key)      c.first(values).get(c.key(key))
#     key in values        c.first(key) in c.container(values)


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
