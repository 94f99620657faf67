"""A Pratt parser: text to tree. No ``eval``, no attributes; length, size and depth are bounded."""

import re
from collections.abc import Iterator
from fractions import Fraction
from typing import TypeAlias

import msgspec

from raftkit.model import MS, SECOND, US
from raftkit.suite._yaml_nodes import SourceLocation, suggest
from raftkit.suite.expressions._builtins import Duration, Percentage, Value

# -- Tokens


MAX_LENGTH = 1_000
"""Characters of one expression: the longest in the lab's suites has about 40."""
MAX_DIGITS = 18
"""Digits of one number, so that no arithmetic is slow."""

UNITS = {"ns": 1, "us": US, "ms": MS, "s": SECOND, "min": 60 * SECOND}
WORD_OPERATORS: tuple[str, ...] = ("and", "or", "not", "in")
_CONSTANTS: dict[str, Value] = {"true": True, "false": False, "none": None}

_PATTERN = re.compile(
    r"""(?P<space>\ +)
      | (?P<number>\d+(?:\.\d+)?)(?P<unit>[A-Za-z_]\w*)?
      | (?P<word>[A-Za-z_]\w*)
      | "(?P<text>[^"\\]*)"
      | (?P<operator>\.\.|==|!=|<=|>=|[-+*/%<>()\[\],])""",
    re.VERBOSE | re.ASCII,
)
_PERCENT_SIGN = re.compile(r"%(?!\s*[\w(\[\"-])", re.ASCII)
"""A ``%`` right after a number with no operand behind it is a percentage; else it is the remainder."""

_INSTEAD = {
    "=": "write `==` to compare",
    "!": "write `not`, or `!=` to compare",
    "&": "write `and`",
    "|": "write `or`",
    ".": "there are no attributes; write a digit before the decimal point, as in 0.5",
    "'": 'write a string in double quotation marks: "text"',
    '"': "close the string with a double quotation mark; a string cannot contain backslashes",
}

# The syntax tree of an expression. Every node knows its place in the file.


class Literal(msgspec.Struct, frozen=True):
    """A value written out: ``20``, ``50ms``, ``10%``, ``true``, ``"text"``."""

    value: Value
    place: SourceLocation


class Name(msgspec.Struct, frozen=True):
    """A known name or a variable."""

    name: str
    place: SourceLocation


class Unary(msgspec.Struct, frozen=True):
    """``-operand`` or ``not operand``."""

    operator: str
    operand: "Node"
    place: SourceLocation


class Binary(msgspec.Struct, frozen=True):
    """``left operator right``; the place is the operator's."""

    operator: str
    left: "Node"
    right: "Node"
    place: SourceLocation


class FunctionCall(msgspec.Struct, frozen=True):
    """``random_string(5000)``."""

    function: str
    arguments: tuple["Node", ...]
    place: SourceLocation


class ListOf(msgspec.Struct, frozen=True):
    """``[leader + 1, leader + 2]``."""

    items: tuple["Node", ...]
    place: SourceLocation


class Item(msgspec.Struct, frozen=True):
    """``commands[i]``; items count from 0."""

    list: "Node"
    index: "Node"
    place: SourceLocation


Node: TypeAlias = Literal | Name | Unary | Binary | FunctionCall | ListOf | Item


class Token(msgspec.Struct, frozen=True):
    """One word, sign or literal; ``what`` is word, literal, operator or end."""

    what: str
    text: str
    place: SourceLocation
    value: Value = None


def tokens(source: str, place: SourceLocation) -> Iterator[Token]:
    """Yield the tokens of ``source``, an end token last; raise SuiteError where it cannot be cut."""
    if len(source) > MAX_LENGTH:
        raise place.error(f"an expression of {len(source)} characters: at most {MAX_LENGTH} are allowed")
    at = 0
    while at < len(source):
        here = place.shifted(at)
        match = _PATTERN.match(source, at)
        if match is None:
            sign = source[at]
            raise here.error(f"an expression cannot contain {sign!r}", advice=_INSTEAD.get(sign, ""))
        at = match.end()
        if match["number"] is not None:
            percent = _PERCENT_SIGN.match(source, at) if match["unit"] is None else None
            at = percent.end() if percent else at
            unit = "%" if percent else match["unit"]
            yield Token("literal", match[0], here, _number(match["number"], unit, here))
        elif match["word"] in _CONSTANTS:
            yield Token("literal", match[0], here, _CONSTANTS[match["word"]])
        elif match["word"] is not None:
            yield Token("operator" if match[0] in WORD_OPERATORS else "word", match[0], here)
        elif match["text"] is not None:
            yield Token("literal", match[0], here, match["text"])
        elif match["operator"] is not None:
            yield Token("operator", match[0], here)
    yield Token("end", "", place.shifted(len(source)))


def _number(digits: str, unit: str | None, place: SourceLocation) -> Value:
    if len(digits) > MAX_DIGITS:
        raise place.error(f"a number of {len(digits)} digits: at most {MAX_DIGITS} are allowed")
    if unit is None:
        return Fraction(digits) if "." in digits else int(digits)
    if unit == "%":
        return Percentage(Fraction(digits) / 100)
    if unit not in UNITS:
        advice = suggest(unit, UNITS) or f"units are {', '.join(UNITS)}"
        raise place.error(f"`{unit}` is not a unit of time", advice=advice)
    return Duration(int(Fraction(digits) * UNITS[unit]))


MAX_DEPTH = 40
"""Parentheses, lists and signs inside each other."""
MAX_TOKENS = 300

_COMPARISON = 40
_NOT = 30
_SIGN = 80
_ITEM = 90
_BINDING = {
    "or": 10,
    "and": 20,
    **dict.fromkeys(("==", "!=", "<", "<=", ">", ">=", "in", "not in"), _COMPARISON),
    "..": 50,
    **dict.fromkeys(("+", "-"), 60),
    **dict.fromkeys(("*", "/", "%"), 70),
    "[": _ITEM,
}
"""How strongly an operator holds its operands, as in Python; a range holds weaker than ``+``."""
_SINGLE = {
    _COMPARISON: "two comparisons in a row: join them with `and`",
    50: "a range can have only two ends",
}


def parse(source: str, place: SourceLocation) -> Node:
    """Parse one expression; raise SuiteError at the character where it goes wrong."""
    found = list(tokens(source, place))
    if len(found) > MAX_TOKENS:
        raise place.error(f"an expression of {len(found)} tokens: at most {MAX_TOKENS} are allowed")
    if found[0].what == "end":
        raise place.error("an empty expression")
    parser = _Parser(found)
    node = parser.expression(0)
    parser.expect("end", "")
    return node


class _Parser:
    def __init__(self, found: list[Token]) -> None:
        self.tokens = found
        self.at = 0
        self.depth = 0

    @property
    def token(self) -> Token:
        return self.tokens[self.at]

    def advance(self) -> Token:
        token = self.token
        self.at += 1
        return token

    def is_sign(self, text: str) -> bool:
        return self.token.what == "operator" and self.token.text == text

    def expect(self, what: str, text: str) -> Token:
        if self.token.what != what or self.token.text != text:
            wanted = f"`{text}`" if text else "an operator or the end of the expression"
            raise self.token.place.error(f"expected {wanted}, found {_name(self.token)}")
        return self.advance()

    def expression(self, binding: int) -> Node:
        """Parse as far as operators hold more strongly than ``binding``."""
        self.depth += 1
        if self.depth > MAX_DEPTH:
            raise self.token.place.error(f"the expression is nested more than {MAX_DEPTH} levels deep")
        left = self.operand()
        last = 0
        while (operator := self.operator()) is not None:
            strength = _BINDING[operator]
            if strength <= binding:
                break
            if strength == last and strength in _SINGLE:
                raise self.token.place.error(_SINGLE[strength])
            left = self.infix(left, operator, strength)
            last = strength
        self.depth -= 1
        return left

    def operator(self) -> str | None:
        """Look at the operator that comes next; ``not in`` is two words and one operator."""
        if self.is_sign("not"):
            following = self.tokens[self.at + 1]
            return "not in" if following.what == "operator" and following.text == "in" else None
        return self.token.text if self.token.what == "operator" and self.token.text in _BINDING else None

    def infix(self, left: Node, operator: str, strength: int) -> Node:
        place = self.advance().place
        if operator == "[":
            index = self.expression(0)
            self.expect("operator", "]")
            return Item(left, index, place)
        if operator == "not in":
            self.advance()
        return Binary(operator, left, self.expression(strength), place)

    def operand(self) -> Node:
        token = self.token
        if token.what == "literal":
            self.advance()
            return Literal(token.value, token.place)
        if token.what == "word":
            self.advance()
            return self.call(token) if self.is_sign("(") else Name(token.text, token.place)
        if self.is_sign("-") or self.is_sign("not"):
            self.advance()
            return Unary(token.text, self.expression(_SIGN if token.text == "-" else _NOT), token.place)
        if self.is_sign("("):
            self.advance()
            node = self.expression(0)
            self.expect("operator", ")")
            return node
        if self.is_sign("["):
            self.advance()
            return ListOf(self.items("]"), token.place)
        raise token.place.error(f"expected a value, found {_name(token)}")

    def call(self, name: Token) -> Node:
        self.advance()
        return FunctionCall(name.text, self.items(")"), name.place)

    def items(self, closing: str) -> tuple[Node, ...]:
        found: list[Node] = []
        while not self.is_sign(closing):
            if found:
                self.expect("operator", ",")
            found.append(self.expression(0))
        self.advance()
        return tuple(found)


def _name(token: Token) -> str:
    return "the end" if token.what == "end" else f"`{token.text}`"
