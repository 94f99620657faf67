"""The syntax tree of an expression. Every node knows its place in the file."""

from typing import TypeAlias

import msgspec

from raftkit.suite._yaml_nodes import SourceLocation
from raftkit.suite.expressions._values import Value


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
