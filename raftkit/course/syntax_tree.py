"""The statements of a Go or Python file as small trees, which have the same forms in both languages.

``rf.match[peer] = n + 1`` and ``self.match[peer] = n + 1`` are both::

    ASSIGN "="
      INDEX
        FIELD "match"
          RECEIVER
        VARIABLE "peer"
      OPERATOR "+"
        VARIABLE "n"
        CONSTANT "1"

The real parsers make them: see ``python_tree.py``, and ``raftkit/worlds/go/source/reader/outline.go``. A statement with
a body has only its head. The *outline* of a file lists its functions, statements and constants in the order of the
source. A tree may come from the implementation's process, so nothing here relies on its number of parts.
"""

from collections.abc import Iterator
from enum import IntEnum
from typing import Annotated

import msgspec

DEEPEST_TREE = 40
"""Levels of a tree. The parsers leave out what lies deeper."""
LONGEST_NAME = 200
VARIABLE_MARK = "$"
"""Begins the name of a local variable or a parameter in a list of names. So ``$term`` is never the field ``term``."""


class Form(IntEnum):
    """What a node is. The texts say what its ``name`` and its ``parts`` are."""

    OTHER = 0
    RECEIVER = 1
    """The object of a method, such as ``rf`` or ``self``.

    In an instrumented Go lab, any variable of the server's type.
    """
    VARIABLE = 2
    """A local variable or a parameter."""
    NAME = 3
    """Any other name: of a constant, a function, a type or a package."""
    CONSTANT = 4
    """A number, a truth value, ``nil`` or ``None``, as it is written."""
    TEXT = 5
    FIELD = 6
    """Its part is the owner."""
    INDEX = 7
    """The owner, and the index."""
    SLICE = 8
    """The owner, and the bounds."""
    CALL = 9
    """What is called, and the arguments."""
    BUILD = 10
    """Go's ``T{...}``, ``new(T)`` or the value of ``var x T``, with the name of the type."""
    PAIR = 11
    """A value with a name: a field of a literal, a keyword argument, or an item of a dict whose key is a text."""
    OPERATOR = 12
    """With one operand or more. Go's receive is ``<-``."""
    LIST = 13
    """Several targets or values."""
    FUNCTION = 14
    """Its receiver and parameters, each with the name of its type as a part. A closure has no name."""
    DEFINITION = 15
    """A name that gets a value outside of all functions."""
    ASSIGN = 16
    """The operator; the targets, and then the value. ``n++`` is ``n += 1``."""
    RETURN = 17
    RAISE = 18
    SPAWN = 19
    """Go's ``go``."""
    DEFER = 20
    SEND = 21
    """Go's channel, and the value."""
    SELECT = 22
    CASE = 23
    """Of a ``select``."""
    LOOP = 24
    """One with a condition, or without an end."""
    RANGE = 25
    """Go's ``range`` or Python's ``in``, by that name; the targets, and what they come from."""
    WITH = 26


_ACCESSES = (Form.FIELD, Form.INDEX, Form.SLICE)
_PLAIN_NAMES = (Form.RECEIVER, Form.VARIABLE, Form.NAME)


class SyntaxNode(msgspec.Struct, frozen=True, array_like=True, gc=False):
    """A statement, or a part of one. ``end`` is its last line, with its body if it has one."""

    form: Form = Form.OTHER
    name: Annotated[str, msgspec.Meta(max_length=LONGEST_NAME)] = ""
    line: int = 0
    end: int = 0
    parts: tuple["SyntaxNode", ...] = ()

    @property
    def first(self) -> "SyntaxNode":
        return self.parts[0] if self.parts else NO_SYNTAX

    @property
    def last(self) -> "SyntaxNode":
        return self.parts[-1] if self.parts else NO_SYNTAX

    def walk(self) -> Iterator["SyntaxNode"]:
        """Yield all nodes, each after its parts. Names then come in the order of the source."""
        for part in () if self.form is Form.FUNCTION else self.parts:
            yield from part.walk()
        yield self

    def all(self, *forms: Form) -> list["SyntaxNode"]:
        """Return the nodes that have one of these forms."""
        return [node for node in self.walk() if node.form in forms]

    @property
    def field(self) -> str:
        """``term`` for ``x.term``, ``x["term"]`` and ``x.get("term")``; empty for anything else."""
        if self.form is Form.FIELD:
            return self.name
        is_lookup = self.form is Form.INDEX or self.method == "get"
        key = self.parts[1] if is_lookup and len(self.parts) > 1 else NO_SYNTAX
        return key.name if key.form is Form.TEXT else ""

    @property
    def method(self) -> str:
        """``Lock`` for the call ``rf.mu.Lock()``; empty for anything but the call of a method."""
        return self.first.name if self.form is Form.CALL and self.first.form is Form.FIELD else ""

    @property
    def callee(self) -> str:
        """The last name of what a call calls; empty for anything else."""
        return self.first.key if self.form is Form.CALL else ""

    @property
    def arguments(self) -> tuple["SyntaxNode", ...]:
        return self.parts[1:] if self.form is Form.CALL else ()

    @property
    def owner(self) -> "SyntaxNode":
        """``rf.log`` for ``rf.log.base``, ``rf.log[i]`` and ``rf.log.last()``."""
        if self.method:
            return self.first.first
        return self.first if self.form in _ACCESSES else NO_SYNTAX

    @property
    def root(self) -> "SyntaxNode":
        """``rf`` for ``rf.log[i].Term``."""
        return self.first.root if self.form in _ACCESSES else self

    @property
    def is_path(self) -> bool:
        """Whether it is a name with nothing but fields and indexes after it."""
        return self.root.form in _PLAIN_NAMES

    @property
    def container(self) -> "SyntaxNode":
        """``rf.match`` for ``rf.match[peer]``, and the node itself if it has no index."""
        is_element = self.form in (Form.INDEX, Form.SLICE) and not self.field
        return self.first.container if is_element else self

    @property
    def key(self) -> str:
        """How a list of names has it: ``term`` for a field or a function, ``$term`` for a variable; else empty."""
        if self.form is Form.VARIABLE:
            return VARIABLE_MARK + self.name
        return self.name if self.form is Form.NAME else self.field

    @property
    def keys(self) -> list[str]:
        """The keys of all its nodes, in the order of the source."""
        return [*dict.fromkeys(key for node in self.walk() if (key := node.key))]

    @property
    def parameters(self) -> list["SyntaxNode"]:
        """Those of a function, without its receiver."""
        return [part for part in self.parts if part.form is Form.VARIABLE]

    def assigned(self) -> Iterator[tuple["SyntaxNode", "SyntaxNode"]]:
        """Yield each target of its assignments and loops, with the value that it gets or comes from."""
        for node in self.all(Form.ASSIGN, Form.RANGE):
            for target in node.parts[:-1]:
                yield from _unpacked(target, node.last)

    def is_deeper_than(self, levels: int) -> bool:
        """Whether it has more levels than so many."""
        return levels <= 0 or any(part.is_deeper_than(levels - 1) for part in self.parts)

    def __str__(self) -> str:
        """A path as it is written, such as ``rf.wake[peer]``. Other nodes come near their source."""
        parts = [str(part) for part in self.parts]
        first, rest = "".join(parts[:1]), ", ".join(parts[1:])
        match self.form:
            case Form.FIELD:
                return f"{first}.{self.name}"
            case Form.INDEX | Form.SLICE:
                return f"{first}[{rest}]"
            case Form.CALL:
                return f"{first}({rest})"
            case Form.TEXT:
                return f'"{self.name}"'
            case Form.OPERATOR | Form.ASSIGN if rest:
                return f" {self.name} ".join(parts)
        return self.name + ", ".join(parts)


NO_SYNTAX = SyntaxNode()
FileOutline = tuple[SyntaxNode, ...]


def _unpacked(target: SyntaxNode, value: SyntaxNode) -> Iterator[tuple[SyntaxNode, SyntaxNode]]:
    if target.form is not Form.LIST:
        yield target, value
        return
    is_one_for_each = value.form is Form.LIST and len(value.parts) == len(target.parts)
    for position, part in enumerate(target.parts):
        yield from _unpacked(part, value.parts[position] if is_one_for_each else value)


def decode_outline(data: bytes) -> FileOutline:
    """Return the outline that a parser has packed; for no data, an empty one."""
    return msgspec.msgpack.decode(data, type=FileOutline) if data else ()
