"""What a field wants of its expression, and the expression that stands there.

Before an expression runs, its kind is checked: undefined names and impossible operations are refused. For ``raftkit
suites show``, it is put into words: ``between 0 ms and 499 ms``.
"""

from collections.abc import Iterator
from dataclasses import dataclass, field
from types import EllipsisType
from typing import Any

import msgspec

from raftkit.errors import SuiteError
from raftkit.suite._yaml_nodes import SourceLocation, suggest
from raftkit.suite.expressions._builtins import (
    FUNCTIONS,
    Range,
    ServerNumber,
    Value,
    ValueKind,
    kind_of,
    show,
)
from raftkit.suite.expressions._evaluate import (
    ARITHMETIC,
    NUMERIC,
    Environment,
    comparable,
    draw,
    evaluate,
    fold,
)
from raftkit.suite.expressions._parser import Binary, FunctionCall, Item, ListOf, Literal, Name, Node, Unary
from raftkit.suite.expressions._scope import Scope

_COUNTED = frozenset({ValueKind.LIST})
_MISSING = object()

GROUPS = {
    "all": "all servers",
    "alive": "the live servers",
    "each_alive": "each live server",
    "connected": "the connected servers",
    "each_connected": "each connected server",
    "crashed": "the crashed servers",
    "disconnected": "the disconnected servers",
}
"""How known groups of servers are called."""


class ValueType(msgspec.Struct, frozen=True, kw_only=True):
    """The kinds that a field takes.

    Attributes:
        doc: What messages and the reference call it, with an example.
        draws: Whether a range is drawn from; otherwise a range stays a range.
        schema: The JSON types that YAML makes of it.
    """

    doc: str
    kinds: frozenset[ValueKind]
    draws: bool = True
    schema: tuple[str, ...] = ("integer", "string")


def _want(
    doc: str, *kinds: ValueKind, draws: bool = True, schema: tuple[str, ...] = ("integer", "string")
) -> ValueType:
    return ValueType(doc=doc, kinds=frozenset(kinds), draws=draws, schema=schema)


_ARRAY = ("integer", "string", "array")

NUMBER = _want("a whole number", ValueKind.NUMBER, ValueKind.LIST, ValueKind.NUMBERS)
SERVER = _want("a server, such as `leader + 1`", ValueKind.SERVER, ValueKind.NUMBER, ValueKind.NUMBERS)
MAYBE_SERVER = _want(
    "a server, such as `current_leader`, or `none`",
    ValueKind.SERVER,
    ValueKind.NUMBER,
    ValueKind.NUMBERS,
    ValueKind.NONE,
)
SERVERS = _want(
    "a server or a list of servers, such as `[leader, leader + 1]`, `all` or `crashed`",
    *(ValueKind.SERVER, ValueKind.NUMBER, ValueKind.NUMBERS, ValueKind.LIST),
    schema=_ARRAY,
)
MAYBE_SERVERS = _want(
    "a server or a list of servers, such as `[leader, leader + 1]`, `all` or `current_leader`, or `none` for no server",
    *(ValueKind.SERVER, ValueKind.NUMBER, ValueKind.NUMBERS, ValueKind.LIST, ValueKind.NONE),
    schema=_ARRAY,
)
DURATION = _want(
    "a duration, such as `50ms`, or a range, such as `0ms..499ms`",
    ValueKind.DURATION,
    ValueKind.DURATIONS,
    schema=("string",),
)
DURATIONS = _want(
    "a duration, such as `5ms`, or a range, such as `5ms..50ms`, for a new random value each time",
    *(ValueKind.DURATION, ValueKind.DURATIONS),
    draws=False,
    schema=("string",),
)
TRUTH = _want("a condition, `true` or `false`", ValueKind.TRUTH, schema=("boolean", "string"))
CHANCE = _want("a percentage, such as `10%`", ValueKind.PERCENTAGE, schema=("string",))
COMMAND = _want(
    "a command: a number, a range of numbers, `random`, or a text in quotation marks",
    *(ValueKind.NUMBER, ValueKind.TEXT, ValueKind.NUMBERS),
)
NUMBERS = _want(
    "a number, a range, such as `2..3`, or a list of numbers",
    *(ValueKind.NUMBER, ValueKind.NUMBERS, ValueKind.LIST),
    draws=False,
    schema=_ARRAY,
)
LIST = _want("a list", ValueKind.LIST, schema=("string", "array"))
VALUE = _want("any value", *ValueKind, schema=("integer", "number", "string", "boolean", "array"))

_DRAWN = {ValueKind.NUMBERS: ValueKind.NUMBER, ValueKind.DURATIONS: ValueKind.DURATION}


@dataclass(frozen=True, slots=True)
class Expression:
    """An expression in its place, with what is wanted of it.

    Attributes:
        fixed: Its value where that is written out, as a number or a range: steps in a loop ask a thousand times.
            Otherwise ``...``.
    """

    node: Node
    place: SourceLocation
    want: ValueType
    fixed: Value | EllipsisType = field(init=False, repr=False, compare=False)

    def __post_init__(self) -> None:
        object.__setattr__(self, "fixed", self._find_fixed())

    def _find_fixed(self) -> Value | EllipsisType:
        parts = (self.node.left, self.node.right) if isinstance(self.node, Binary) else (self.node,)
        if not all(isinstance(part, Literal) for part in parts):
            return ...
        try:
            value = fold(self.node, None, ...)
        except SuiteError:  # reported when a step evaluates it
            return ...
        if value is ... or kind_of(value) not in self.want.kinds:
            return ...
        return value

    def __str__(self) -> str:
        return write(self.node)

    def words(self, n: int | None) -> str:
        """Write it as people read it."""
        return words(self.node, n)

    @property
    def draws(self) -> bool:
        """Whether it is a range from which the field takes a random value."""
        return self.want.draws and isinstance(self.node, Binary) and self.node.operator == ".."

    def names(self) -> list[str]:
        """List the names in it, each once, in order."""
        return list(dict.fromkeys(names(self.node)))

    def check(self, scope: Scope) -> ValueKind:
        """Refuse what cannot be right; give the kind of the value that a step will see."""
        if isinstance(self.node, Name) and ValueKind.TEXT in self.want.kinds:
            found = scope.kind(self.node.name, self.node.place, may_be_text=True)
        else:
            found = kind(self.node, scope)
        if found is not ValueKind.ANY and found not in self.want.kinds:
            raise self._unwanted(found.value, found)
        self._check_server_numbers(scope.n)
        return _DRAWN.get(found, found) if self.want.draws else found

    def constant(self, n: int | None) -> Value:
        """Give the value where it is constant and no range; None otherwise."""
        value = fold(self.node, n)
        return None if isinstance(value, Range) else value

    def value(self, environment: Environment) -> Value:
        """Evaluate, and draw where the field draws; refuse, with the place, what the field cannot take."""
        value = self.fixed
        if value is not ...:
            return draw(value, environment.rng) if self.want.draws else value
        value = evaluate(self.node, environment)
        if kind_of(value) not in self.want.kinds:
            raise self._unwanted(show(value), kind_of(value))
        return draw(value, environment.rng) if self.want.draws else value

    def _check_server_numbers(self, n: int | None) -> None:
        if n is None or self.want not in (SERVER, SERVERS, MAYBE_SERVER, MAYBE_SERVERS):
            return
        value = fold(self.node, n)
        for number in value if isinstance(value, list) else [value]:
            if isinstance(number, int) and not 0 <= number < n:
                raise self.place.error(
                    f"there is no server {number}: the servers of this test are 0..{n - 1}"
                )

    def _unwanted(self, found: str, kind: ValueKind) -> Exception:
        advice = ""
        if kind is ValueKind.TEXT:
            advice = "remove the quotation marks: they make this a string, not an expression"
        elif kind is ValueKind.NUMBER and ValueKind.DURATION in self.want.kinds:
            advice = "write the unit: 50ms, 2s"
        elif kind is ValueKind.NUMBER and ValueKind.PERCENTAGE in self.want.kinds:
            advice = "write the percent sign: 10%"
        return self.place.error(f"expected {self.want.doc}, found {found}", advice=advice)


def number_of(value: Value) -> int:
    """Take a number as it is and a list for its size."""
    if isinstance(value, list | tuple):
        return len(value)
    assert isinstance(value, int)
    return value


def server_of(value: Value, n: int) -> int:
    """Wrap a server's number around."""
    number: Any = value.number if isinstance(value, ServerNumber) else value
    assert isinstance(number, int)
    return number % n


def kind(node: Node, scope: Scope) -> ValueKind:
    """Tell the kind of a node's value; raise SuiteError where it can have none."""
    match node:
        case Literal():
            return kind_of(node.value)
        case Name():
            return scope.kind(node.name, node.place)
        case Unary():
            return _unary(node, scope)
        case Binary():
            result = _binary(node, kind(node.left, scope), kind(node.right, scope))
            fold(node, scope.n)  # raises on a constant division by zero or an empty range
            return result
        case FunctionCall():
            return _call(node, scope)
        case ListOf():
            for item in node.items:
                if kind(item, scope) in (ValueKind.NUMBERS, ValueKind.DURATIONS):
                    raise item.place.error("a list cannot contain a range")
            return ValueKind.LIST
        case Item():
            if (found := kind(node.list, scope)) not in (ValueKind.LIST, ValueKind.ANY):
                raise node.place.error(f"`[...]` needs a list before it, but this is {found.value}")
            if kind(node.index, scope) not in (ValueKind.NUMBER, ValueKind.ANY):
                raise node.index.place.error("the number of an item must be a whole number")
            return ValueKind.ANY


def _unary(node: Unary, scope: Scope) -> ValueKind:
    operand = kind(node.operand, scope)
    if node.operator == "not":
        _require_truth(node, operand)
        return ValueKind.TRUTH
    if operand in (ValueKind.NUMBER, ValueKind.DECIMAL, ValueKind.ANY):
        return operand
    if operand is ValueKind.DURATION:
        raise node.place.error("a duration cannot be negative")
    raise node.place.error(f"`-` needs a number, but this is {operand.value}")


def _require_truth(node: Unary | Binary, operand: ValueKind) -> None:
    if operand not in (ValueKind.TRUTH, ValueKind.ANY):
        raise node.place.error(f"`{node.operator}` needs true or false, but this is {operand.value}")


def _binary(node: Binary, left: ValueKind, right: ValueKind) -> ValueKind:
    operator = node.operator
    if operator in ("and", "or"):
        _require_truth(node, left)
        _require_truth(node, right)
        return ValueKind.TRUTH
    if operator == "..":
        return _range(node, left, right)
    if operator in ("in", "not in"):
        if right not in (ValueKind.LIST, ValueKind.NUMBERS, ValueKind.DURATIONS, ValueKind.ANY):
            raise node.place.error(
                f"`{operator}` needs a list or a range after it, but this is {right.value}"
            )
        return ValueKind.TRUTH
    if ValueKind.ANY in (left, right):
        return ValueKind.ANY if operator in ARITHMETIC else ValueKind.TRUTH
    if operator in ARITHMETIC:
        return _arithmetic(node, left, right)
    if operator in ("==", "!="):
        alike = left is right or ValueKind.NONE in (left, right) or (left in NUMERIC and right in NUMERIC)
    else:
        alike = comparable(left, right)
    if not alike:
        raise _mismatch(node, left, right, f"`{operator}` cannot compare")
    return ValueKind.TRUTH


def _arithmetic(node: Binary, left: ValueKind, right: ValueKind) -> ValueKind:
    pair = tuple(ValueKind.NUMBER if side in _COUNTED else side for side in (left, right))
    entry = ARITHMETIC[node.operator].get((pair[0], pair[1]))
    if entry is None:
        raise _mismatch(node, left, right, f"`{node.operator}` does not work with")
    return entry[0]


def _mismatch(node: Binary, left: ValueKind, right: ValueKind, cannot: str) -> SuiteError:
    advice = ""
    if ValueKind.DURATION in (left, right) and ValueKind.NUMBER in (left, right):
        advice = "write each duration with its unit: 50ms, 2s"
    elif left in (ValueKind.NUMBERS, ValueKind.DURATIONS) or right in (
        ValueKind.NUMBERS,
        ValueKind.DURATIONS,
    ):
        advice = "first save one random value of the range: `let: {name: 1..3}`"
    return node.place.error(f"{cannot} {left.value} and {right.value}", advice=advice)


def _range(node: Binary, left: ValueKind, right: ValueKind) -> ValueKind:
    ends = {ValueKind.NUMBER if end in _COUNTED else end for end in (left, right)} - {ValueKind.ANY}
    if not ends:
        return ValueKind.ANY
    if ends == {ValueKind.NUMBER}:
        return ValueKind.NUMBERS
    if ends == {ValueKind.DURATION}:
        return ValueKind.DURATIONS
    raise node.place.error(
        f"a range needs two numbers or two durations, but this is {left.value} and {right.value}",
        advice="write both values with their units: 0ms..499ms" if ValueKind.DURATION in ends else "",
    )


def _call(node: FunctionCall, scope: Scope) -> ValueKind:
    function = FUNCTIONS.get(node.function)
    if function is None:
        raise node.place.error(
            f"there is no function `{node.function}`", advice=suggest(node.function, FUNCTIONS)
        )
    if len(node.arguments) != 1:
        raise node.place.error(f"`{node.function}` takes one number: {node.function}(5000)")
    if kind(node.arguments[0], scope) not in (ValueKind.NUMBER, ValueKind.ANY):
        raise node.arguments[0].place.error(f"`{node.function}` takes a whole number")
    fold(node, scope.n)  # raises on a constant out of bounds
    return function.kind


def words(node: Node, n: int | None) -> str:
    """Write a node as people read it: a list item by item, arithmetic with its result."""
    match node:
        case Literal():
            return show(node.value)
        case Name() if node.name in GROUPS:
            return GROUPS[node.name]
        case ListOf():
            return ", ".join(words(item, n) for item in node.items) or "an empty list"
        case Binary(operator=".."):
            return f"between {words(node.left, n)} and {words(node.right, n)}"
    text, value = f"`{write(node)}`", fold(node, n, _MISSING)
    if value is _MISSING or isinstance(value, Range | list | bool | str) or value is None:
        return text
    return f"{text} = {show(value)}"  # type: ignore[arg-type]  # a value by the line above


def write(node: Node) -> str:
    """Write a node back in the language."""
    match node:
        case Literal():
            return show(node.value)
        case Name():
            return node.name
        case Unary(operator="not"):
            return f"not {_inner(node.operand)}"
        case Unary():
            return f"-{_inner(node.operand)}"
        case Binary(operator=".."):
            return f"{write(node.left)}..{write(node.right)}"
        case Binary():
            return f"{_inner(node.left, node)} {node.operator} {_inner(node.right, node)}"
        case FunctionCall():
            return f"{node.function}({', '.join(write(argument) for argument in node.arguments)})"
        case ListOf():
            return "[" + ", ".join(write(item) for item in node.items) + "]"
        case Item():
            return f"{_inner(node.list)}[{write(node.index)}]"


_STRENGTH = {"or": 1, "and": 2, "+": 4, "-": 4, "*": 5, "/": 5, "%": 5}


def _inner(node: Node, outside: Binary | None = None) -> str:
    """Add parentheses where the operator inside holds its operands less strongly than the one outside."""
    if not isinstance(node, Binary):
        return write(node)
    inside = _STRENGTH.get(node.operator, 3)
    around = 9 if outside is None else _STRENGTH.get(outside.operator, 3)
    loose = inside < around or (inside == around and outside is not None and node is outside.right)
    return f"({write(node)})" if loose else write(node)


def names(node: Node) -> Iterator[str]:
    """Yield the names in an expression, in order."""
    match node:
        case Name():
            yield node.name
        case Unary():
            yield from names(node.operand)
        case Binary():
            yield from names(node.left)
            yield from names(node.right)
        case FunctionCall():
            for argument in node.arguments:
                yield from names(argument)
        case ListOf():
            for item in node.items:
                yield from names(item)
        case Item():
            yield from names(node.list)
            yield from names(node.index)
