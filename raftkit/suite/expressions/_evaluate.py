"""The value of an expression: fully while a test runs, or as far as it is constant before."""

import operator
from collections.abc import Callable, Sequence
from fractions import Fraction
from random import Random
from typing import Any, Protocol, TypeAlias, TypeVar

from raftkit.model import MS, US
from raftkit.suite.expressions._builtins import (
    FUNCTIONS,
    NAMES,
    Duration,
    Range,
    ServerNumber,
    Value,
    ValueKind,
    kind_of,
    show,
)
from raftkit.suite.expressions._parser import Binary, FunctionCall, Item, ListOf, Literal, Name, Node, Unary
from raftkit.support.text import pluralize

MAX_NUMBER = 10**18
"""Bound on every number: no arithmetic of a suite is slow or grows without end."""

_T = TypeVar("_T")

# The operators as tables: which kinds they take, what they give, what they compute.
#
# The check before a run and the evaluation during it read the same tables, so they cannot disagree.

Compute: TypeAlias = Callable[[Any, Any], Value]

_N, _D, _V, _S = ValueKind.NUMBER, ValueKind.DECIMAL, ValueKind.DURATION, ValueKind.SERVER


def _on_ns(compute: Callable[[int, int], int]) -> Compute:
    return lambda left, right: Duration(compute(left.ns, right.ns))


def _decimal(compute: Callable[[Any, Any], Any]) -> Compute:
    return lambda left, right: Fraction(compute(Fraction(left), Fraction(right)))


_Table: TypeAlias = dict[tuple[ValueKind, ValueKind], tuple[ValueKind, Compute]]


def _numeric(compute: Callable[[Any, Any], Any], whole: Callable[[Any, Any], Any] | None = None) -> _Table:
    """Whole numbers stay whole; one decimal makes the result a decimal."""
    table: _Table = {(_N, _N): (_N, whole or compute)}
    table.update({pair: (_D, _decimal(compute)) for pair in ((_N, _D), (_D, _N), (_D, _D))})
    return table


def _plus_server(server: ServerNumber, number: int) -> ServerNumber:
    return ServerNumber(server.number + number)  # the evaluator wraps it around modulo n


ARITHMETIC: dict[str, _Table] = {
    "+": {
        **_numeric(operator.add),
        (_V, _V): (_V, _on_ns(operator.add)),
        (_S, _N): (_S, _plus_server),
        (_N, _S): (_S, lambda number, server: _plus_server(server, number)),
    },
    "-": {
        **_numeric(operator.sub),
        (_V, _V): (_V, _on_ns(operator.sub)),
        (_S, _N): (_S, lambda server, number: _plus_server(server, -number)),
        (_S, _S): (_N, lambda left, right: left.number - right.number),
    },
    "*": {
        **_numeric(operator.mul),
        (_N, _V): (_V, lambda times, time: Duration(times * time.ns)),
        (_V, _N): (_V, lambda time, times: Duration(times * time.ns)),
        (_D, _V): (_V, lambda times, time: Duration(int(times * time.ns))),
        (_V, _D): (_V, lambda time, times: Duration(int(times * time.ns))),
        (_S, _N): (_N, lambda server, times: server.number * times),
        (_N, _S): (_N, lambda times, server: server.number * times),
    },
    "/": {
        **_numeric(operator.truediv, whole=operator.floordiv),
        (_V, _N): (_V, lambda time, parts: Duration(time.ns // parts)),
        (_V, _D): (_V, lambda time, parts: Duration(int(time.ns / parts))),
        (_V, _V): (_N, lambda left, right: left.ns // right.ns),
    },
    "%": {
        (_N, _N): (_N, operator.mod),
        (_V, _V): (_V, _on_ns(operator.mod)),
        (_S, _N): (_N, lambda server, number: server.number % number),
    },
}

ORDERING: dict[str, Callable[[Any, Any], bool]] = {
    "<": operator.lt,
    "<=": operator.le,
    ">": operator.gt,
    ">=": operator.ge,
}

NUMERIC = frozenset({ValueKind.NUMBER, ValueKind.DECIMAL, ValueKind.SERVER, ValueKind.LIST})
"""Kinds that compare with a number: a server by its number, a list by its size."""


def comparable(left: ValueKind, right: ValueKind) -> bool:
    """Say whether ``<`` makes sense between two kinds."""
    return (left in NUMERIC and right in NUMERIC) or (left is right is ValueKind.DURATION)


def as_number(value: Value) -> Value:
    """Take a list for its size and a server for its number; leave the rest alone."""
    if isinstance(value, ServerNumber):
        return value.number
    if isinstance(value, list | tuple):
        return len(value)
    return value


def same(left: Value, right: Value) -> bool:
    """Compare as ``==`` does: a list with a list item by item, a list with a number by its size."""
    if isinstance(left, list | tuple) and isinstance(right, list | tuple):
        return len(left) == len(right) and all(same(a, b) for a, b in zip(left, right, strict=True))
    left, right = as_number(left), as_number(right)
    if isinstance(left, bool) or isinstance(right, bool):
        return left is right
    return left == right


def contains(group: Sequence[Value] | Range, value: Value) -> bool:
    """Decide ``value in group``."""
    if isinstance(group, Range):
        value = as_number(value)
        if type(value) is not type(group.low):
            return False
        return bool(group.low <= value <= group.high)  # type: ignore[operator]  # same types by the line above
    return any(same(item, value) for item in group)


class Environment(Protocol):
    """Where an expression finds its names and its chance."""

    @property
    def n(self) -> int:
        """The number of servers, around which server numbers wrap."""
        ...

    @property
    def rng(self) -> Random:
        """The test's own random stream."""
        ...

    def lookup(self, node: Name) -> Value:
        """Give the value of a name, or raise SuiteError."""
        ...


class NotConstant(Exception):
    """An expression depends on the run."""


class _Constants:
    """Knows what the size of the cluster alone decides."""

    def __init__(self, n: int | None) -> None:
        self._n = n

    @property
    def n(self) -> int:
        if self._n is None:
            raise NotConstant
        return self._n

    @property
    def rng(self) -> Random:
        raise NotConstant

    def lookup(self, node: Name) -> Value:
        known = NAMES.get(node.name)
        if known is None or known.constant is None:
            raise NotConstant
        return known.constant(self.n)


def fold(node: Node, n: int | None, otherwise: _T | None = None) -> Value | _T:
    """Give the value of a constant expression, ``otherwise`` when the run decides it."""
    try:
        return evaluate(node, _Constants(n))
    except NotConstant:
        return otherwise


def evaluate(node: Node, environment: Environment) -> Value:
    """Give the value of a node; raise SuiteError, with its place, when it has none."""
    return _EVALUATE[type(node)](node, environment)


def _unary(node: Unary, environment: Environment) -> Value:
    value = evaluate(node.operand, environment)
    if node.operator == "not":
        return not _truth(node, value)
    if isinstance(value, bool) or kind_of(value) not in (ValueKind.NUMBER, ValueKind.DECIMAL):
        raise node.place.error(f"`-` needs a number, but this is {show(value)}")
    return -value  # type: ignore[operator]  # a number by the line above


def _truth(node: Unary | Binary, value: Value) -> bool:
    if not isinstance(value, bool):
        raise node.place.error(f"`{node.operator}` needs true or false, but this is {show(value)}")
    return value


def _binary(node: Binary, environment: Environment) -> Value:
    left = evaluate(node.left, environment)
    if node.operator in ("and", "or"):
        if _truth(node, left) is (node.operator == "or"):
            return left
        return _truth(node, evaluate(node.right, environment))
    right = evaluate(node.right, environment)
    if node.operator in ARITHMETIC:
        return _arithmetic(node, left, right, environment)
    return _RELATIONS[node.operator](node, left, right)


def _arithmetic(node: Binary, left: Value, right: Value, environment: Environment) -> Value:
    left = len(left) if isinstance(left, list | tuple) else left
    right = len(right) if isinstance(right, list | tuple) else right
    entry = ARITHMETIC[node.operator].get((kind_of(left), kind_of(right)))
    if entry is None:
        raise node.place.error(f"`{node.operator}` does not work with {show(left)} and {show(right)}")
    try:
        value = entry[1](left, right)
    except ZeroDivisionError:
        raise node.place.error("division by zero") from None
    return _bounded(node, value, environment)


def _bounded(node: Binary, value: Value, environment: Environment) -> Value:
    if isinstance(value, ServerNumber):
        return ServerNumber(value.number % environment.n)
    if isinstance(value, Duration) and value.ns < 0:
        raise node.place.error("a duration cannot be negative")
    size = value.ns if isinstance(value, Duration) else value
    if isinstance(size, int) and abs(size) > MAX_NUMBER:
        raise node.place.error("this number is too large: at most 10^18 is allowed")
    if kind_of(value) is ValueKind.DECIMAL and max(abs(value.numerator), value.denominator) > MAX_NUMBER:  # type: ignore[union-attr]
        raise node.place.error("this decimal number has too many digits: at most 18 are allowed")
    return value


def _range(node: Binary, left: Value, right: Value) -> Value:
    low, high = as_number(left), as_number(right)
    for kind, sort in ((ValueKind.NUMBER, int), (ValueKind.DURATION, Duration)):
        if kind_of(low) is kind_of(high) is kind:
            if low > high:  # type: ignore[operator]  # the same kinds by the line above
                raise node.place.error(f"an empty range: {show(low)} is above {show(high)}")
            assert isinstance(low, sort)
            assert isinstance(high, sort)
            return Range(low, high)
    raise node.place.error(
        f"a range needs two numbers or two durations, but this is {show(left)} and {show(right)}"
    )


def _ordering(node: Binary, left: Value, right: Value) -> Value:
    if not comparable(kind_of(left), kind_of(right)):
        raise node.place.error(f"`{node.operator}` cannot compare {show(left)} and {show(right)}")
    return ORDERING[node.operator](as_number(left), as_number(right))


def _membership(node: Binary, left: Value, right: Value) -> Value:
    if not isinstance(right, list | tuple | Range):
        raise node.place.error(
            f"`{node.operator}` needs a list or a range after it, but this is {show(right)}"
        )
    return contains(right, left) is (node.operator == "in")


_RELATIONS: dict[str, Callable[[Binary, Value, Value], Value]] = {
    "==": lambda node, left, right: same(left, right),
    "!=": lambda node, left, right: not same(left, right),
    "in": _membership,
    "not in": _membership,
    "..": _range,
    **dict.fromkeys(ORDERING, _ordering),
}


def _call(node: FunctionCall, environment: Environment) -> Value:
    function = FUNCTIONS[node.function]
    argument = evaluate(node.arguments[0], environment)
    if type(argument) is not int or not 0 <= argument <= function.most:
        raise node.arguments[0].place.error(
            f"`{node.function}` takes a number from 0 to {function.most}, but this is {show(argument)}"
        )
    return function.value(environment.rng, argument)


def _item(node: Item, environment: Environment) -> Value:
    items = evaluate(node.list, environment)
    index = evaluate(node.index, environment)
    if not isinstance(items, list | tuple):
        raise node.place.error(f"`[...]` needs a list before it, but this is {show(items)}")
    if not isinstance(index, int) or isinstance(index, bool):
        raise node.index.place.error(
            f"the number of an item must be a whole number, but this is {show(index)}"
        )
    if not 0 <= index < len(items):
        raise node.place.error(
            f"a list with {pluralize(len(items), 'item')} has no item {index}: items are numbered from 0"
        )
    value: Value = items[index]
    return value


def _list(node: ListOf, environment: Environment) -> Value:
    return [evaluate(item, environment) for item in node.items]


_EVALUATE: dict[type, Callable[..., Value]] = {
    Literal: lambda node, environment: node.value,
    Name: lambda node, environment: environment.lookup(node),
    Unary: _unary,
    Binary: _binary,
    FunctionCall: _call,
    ListOf: _list,
    Item: _item,
}


def draw(value: Value, rng: Random) -> Value:
    """Draw from a range, both ends included; give any other value back as it is.

    Durations are drawn in the coarsest unit that both ends are whole in: milliseconds, as in the lab,
    where a suite says milliseconds.
    """
    if not isinstance(value, Range):
        return value
    if isinstance(value.low, int) and isinstance(value.high, int):
        return rng.randint(value.low, value.high)
    assert isinstance(value.low, Duration)
    assert isinstance(value.high, Duration)
    unit = next(u for u in (MS, US, 1) if value.low.ns % u == value.high.ns % u == 0)
    return Duration(unit * rng.randint(value.low.ns // unit, value.high.ns // unit))
