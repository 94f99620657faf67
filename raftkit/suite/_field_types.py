"""The sorts of fields: how each is written in YAML, read, described and put into the schema."""

import re
import unicodedata
from dataclasses import dataclass
from typing import Any, ClassVar, Protocol, TypeAlias

import msgspec

from raftkit.suite._mistakes import read_each
from raftkit.suite._yaml_nodes import Mapping, Scalar, Sequence, SourceLocation, YamlNode, describe, suggest
from raftkit.suite.expressions import RESERVED, Expression, ListOf, Literal, Node, ValueKind, ValueType, parse

_IDENTIFIER = re.compile(r"[A-Za-z_][A-Za-z0-9_]{0,39}", re.ASCII)
MAX_TEXT = 500
"""Characters of one sentence in a suite."""

Schema: TypeAlias = dict[str, Any]


class Reader(Protocol):
    """What fields ask of the loader."""

    expressions: list[Expression]
    """Each one that has been read, also in a step that has a mistake."""
    booleans: dict[str, bool]
    """The words that mean true or false in this suite."""

    def steps(self, node: YamlNode) -> tuple[Any, ...]:
        """Read a list of steps."""
        ...

    def shared(self, name: Scalar) -> Any:
        """Find shared steps by their name."""
        ...


class Saved(msgspec.Struct, frozen=True):
    """A variable that a step saves into."""

    name: str
    kind: ValueKind
    place: SourceLocation


@dataclass(frozen=True, kw_only=True)
class Spec:
    """What every field has: a sentence, and a default written as in YAML."""

    takes_mapping: ClassVar[bool] = False

    doc: str
    default: str | None = None

    def read(self, node: YamlNode, reader: Reader) -> Any:
        """Turn a node into the field's value; raise SuiteError with the node's place."""
        raise NotImplementedError

    def schema(self) -> Schema:
        """Describe what may be written."""
        raise NotImplementedError

    def takes(self) -> str:
        """Say in a few words what may be written."""
        raise NotImplementedError


@dataclass(frozen=True, kw_only=True)
class ExpressionSpec(Spec):
    """An expression of some kind."""

    want: ValueType

    def read(self, node: YamlNode, reader: Reader) -> Expression:
        """Parse a plain scalar, take a quoted one as a text, and a list as a list of these."""
        expression = Expression(_tree(node, self.want, reader.booleans), node.place, self.want)
        reader.expressions.append(expression)
        return expression

    def schema(self) -> Schema:
        types = list(self.want.schema)
        return {"type": types[0] if len(types) == 1 else types}

    def takes(self) -> str:
        return self.want.doc


def _tree(node: YamlNode, want: ValueType, booleans: dict[str, bool]) -> Node:
    if isinstance(node, Mapping):
        raise node.place.error(f"expected {want.doc}, found a mapping")
    if isinstance(node, Sequence):
        return ListOf(tuple(_tree(item, want, booleans) for item in node.items), node.place)
    if node.quoted:
        return Literal(node.text, node.place)
    if not node.text:
        raise node.place.error(f"expected {want.doc}, found nothing")
    if node.text in booleans:
        return Literal(booleans[node.text], node.place)
    return parse(node.text, node.place)


@dataclass(frozen=True, kw_only=True)
class SavedSpec(Spec):
    """The name of a variable."""

    kind: ValueKind

    def read(self, node: YamlNode, reader: Reader) -> Saved:
        """Refuse what is no name, or has a meaning of its own."""
        return Saved(identifier(node), self.kind, node.place)

    def schema(self) -> Schema:
        return {"type": "string", "pattern": f"^{_IDENTIFIER.pattern}$"}

    def takes(self) -> str:
        return "a variable name"


def identifier(node: YamlNode) -> str:
    """Read the name of a variable or of a parameter."""
    if not isinstance(node, Scalar) or not _IDENTIFIER.fullmatch(node.text):
        raise node.place.error(f"expected a name made of letters, digits and `_`, found {describe(node)}")
    if node.text in RESERVED:
        raise node.place.error(f"`{node.text}` is a reserved name", advice="use another name")
    return node.text


@dataclass(frozen=True, kw_only=True)
class WordSpec(Spec):
    """One word out of a few.

    Attributes:
        for_lists: What to write for a list, where people may want one.
    """

    words: tuple[str, ...]
    for_lists: str = ""

    def read(self, node: YamlNode, reader: Reader) -> str:
        if self.for_lists and isinstance(node, Sequence):
            raise node.place.error(f"expected {' or '.join(self.words)}, found a list", advice=self.for_lists)
        return word(node, self.words)

    def schema(self) -> Schema:
        return {"enum": list(self.words)}

    def takes(self) -> str:
        return " or ".join(f"`{word}`" for word in self.words)


MOST_LISTED = 10
"""Words that a message lists: it would be cut off in the middle of more. Then only the advice has them."""


def word(node: YamlNode, words: tuple[str, ...]) -> str:
    """Read one word out of a few."""
    if not isinstance(node, Scalar) or node.text not in words:
        advice = suggest(node.text, words) if isinstance(node, Scalar) else ""
        if len(words) > MOST_LISTED:
            expected, advice = "a known name", advice or suggest("", words)
        else:
            expected = " or ".join(f"`{word}`" for word in words)
        raise node.place.error(f"expected {expected}, found {describe(node)}", advice=advice)
    return node.text


def words(node: YamlNode, known: tuple[str, ...]) -> tuple[str, ...]:
    """Read a list of words out of a few."""
    if not isinstance(node, Sequence) or not node.items:
        raise node.place.error(
            f"expected a list, such as [{known[0]}], found {describe(node)}", advice=suggest("", known)
        )
    return read_each(node.items, lambda item: word(item, known))


@dataclass(frozen=True, kw_only=True)
class TextSpec(Spec):
    """A field of free text."""

    def read(self, node: YamlNode, reader: Reader) -> str:
        """Take the text, quoted or not."""
        return text(node)

    def schema(self) -> Schema:
        return {"type": "string", "maxLength": MAX_TEXT}

    def takes(self) -> str:
        return "a string"


_WITHOUT_JOINERS = {0x200C: None, 0x200D: None}
"""They are parts of Persian and Hindi words, and of emoji."""


def text(node: YamlNode, most: int = MAX_TEXT) -> str:
    """Read free text; quotation marks are optional."""
    if not isinstance(node, Scalar) or not node.text.strip():
        raise node.place.error(f"expected a string, found {describe(node)}")
    if len(node.text) > most:
        raise node.place.error(f"a string of {len(node.text)} characters: at most {most} are allowed")
    if not all(
        sign.isprintable() or unicodedata.category(sign) == "Zs"
        for sign in node.text.translate(_WITHOUT_JOINERS)
    ):
        raise node.place.error("a string with control characters or line breaks: write it on one line")
    return node.text


@dataclass(frozen=True, kw_only=True)
class StepsSpec(Spec):
    """A list of steps."""

    def read(self, node: YamlNode, reader: Reader) -> tuple[Any, ...]:
        return reader.steps(node)

    def schema(self) -> Schema:
        return {"$ref": "#/$defs/steps"}

    def takes(self) -> str:
        return "a list of steps"


@dataclass(frozen=True, kw_only=True)
class AssignmentsSpec(Spec):
    """Names with an expression each, in order."""

    takes_mapping: ClassVar[bool] = True

    want: ValueType

    def read(self, node: YamlNode, reader: Reader) -> tuple[tuple[Saved, Expression], ...]:
        if not isinstance(node, Mapping) or not node.entries:
            raise node.place.error(
                f"expected names with their values, {{name: value}}, found {describe(node)}"
            )
        value = ExpressionSpec(doc="", want=self.want)

        def read_entry(entry: tuple[Scalar, YamlNode]) -> tuple[Saved, Expression]:
            key, item = entry
            return Saved(identifier(key), ValueKind.ANY, key.place), value.read(item, reader)

        return read_each(node.entries.values(), read_entry)

    def schema(self) -> Schema:
        value = ExpressionSpec(doc="", want=self.want).schema()
        return {"type": "object", "minProperties": 1, "additionalProperties": value}

    def takes(self) -> str:
        return "names with their values, such as `{a: 1, b: 2}`"


@dataclass(frozen=True, kw_only=True)
class SharedSpec(Spec):
    """The name of shared steps."""

    def read(self, node: YamlNode, reader: Reader) -> Any:
        """Find them in the same file."""
        if not isinstance(node, Scalar):
            raise node.place.error(f"expected the name of shared steps, found {describe(node)}")
        return reader.shared(node)

    def schema(self) -> Schema:
        return {"type": "string"}

    def takes(self) -> str:
        return "the name of steps under `shared:`"
