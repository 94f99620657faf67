"""What a field wants of its expression, and the expression that stands there."""

from dataclasses import dataclass, field
from types import EllipsisType
from typing import Any

import msgspec

from raftkit.errors import SuiteError
from raftkit.suite._yaml_nodes import SourceLocation
from raftkit.suite.expressions._ast import Binary, Literal, Name, Node
from raftkit.suite.expressions._evaluate import Environment, draw, evaluate, fold
from raftkit.suite.expressions._format import names, words, write
from raftkit.suite.expressions._scope import Scope
from raftkit.suite.expressions._type_check import kind
from raftkit.suite.expressions._values import Range, ServerNumber, Value, ValueKind, kind_of, show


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
