"""The sorts of fields: how each is written in YAML, read, described and put into the schema.

Classes that are read from a mapping declare their fields with these sorts, and are made of nodes here.
"""

import re
import unicodedata
from collections.abc import Iterator
from dataclasses import MISSING, Field, field, fields
from typing import Any, ClassVar, Protocol, TypeAlias

import msgspec

from raftkit.errors import SuiteError
from raftkit.suite._yaml_nodes import (
    Mapping,
    Mistakes,
    Scalar,
    Sequence,
    SourceLocation,
    YamlNode,
    describe,
    items_of,
    read_each,
    suggest,
    suggest_field,
)
from raftkit.suite.expressions import (
    RESERVED,
    Expression,
    ListOf,
    Literal,
    Node,
    Scope,
    ValueKind,
    ValueType,
    parse,
)
from raftkit.support.fields_only import fields_only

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


@fields_only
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


@fields_only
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


@fields_only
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


@fields_only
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


@fields_only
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


@fields_only
class StepsSpec(Spec):
    """A list of steps."""

    def read(self, node: YamlNode, reader: Reader) -> tuple[Any, ...]:
        return reader.steps(node)

    def schema(self) -> Schema:
        return {"$ref": "#/$defs/steps"}

    def takes(self) -> str:
        return "a list of steps"


@fields_only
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


@fields_only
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


@fields_only
class GroupSpec(Spec):
    """A mapping with fields of its own, or a list of such mappings."""

    of: type["Fielded"]
    many: bool = False

    def read(self, node: YamlNode, reader: Reader) -> Any:
        if not self.many:
            return read_fields(self.of, node, reader)
        return read_each(
            items_of(node, "a list of mappings"), lambda item: read_fields(self.of, item, reader)
        )

    def schema(self) -> Schema:
        one = object_schema(self.of)
        return {"type": "array", "minItems": 1, "items": one} if self.many else one

    def takes(self) -> str:
        names = ", ".join(f"`{name}`" for name in specs(self.of))
        return f"a list of mappings with {names}" if self.many else f"a mapping with {names}"


@fields_only
class Fielded:
    """Something read from a mapping: it knows its place, and declares its fields by the functions below."""

    place: SourceLocation

    def check(self, scope: Scope) -> None:
        """Check every expression, then define what is saved."""
        check_expressions(self, scope)
        define_saved(self, scope)


def value(want: ValueType, doc: str, *, default: str | None = None, optional: bool = False) -> Any:
    """Declare a field that holds an expression; ``default`` is written as in YAML."""
    return declared(ExpressionSpec(doc=doc, want=want, default=default), optional=optional)


def saves(kind: ValueKind, doc: str, *, required: bool = False) -> Any:
    """Declare a field that names a variable to save into."""
    return declared(SavedSpec(doc=doc, kind=kind), optional=not required)


def declared(spec: Spec, *, optional: bool = False) -> Any:
    """Declare a field by its spec."""
    metadata = {"spec": spec}
    return field(default=None, metadata=metadata) if optional else field(metadata=metadata)


def specs(of: type[Fielded]) -> dict[str, tuple[Spec, bool]]:
    """List a class's fields as YAML names them, with whether each must be given."""
    return {_yaml_name(f): (f.metadata["spec"], _required(f)) for f in fields(of) if "spec" in f.metadata}


def _yaml_name(field: Field[Any]) -> str:
    return field.name.rstrip("_")


def _required(field: Field[Any]) -> bool:
    return field.default is MISSING and field.metadata["spec"].default is None


def read_fields(of: type[Fielded], node: YamlNode, reader: Reader) -> Any:
    """Read a mapping into a class by its declared fields."""
    if not isinstance(node, Mapping):
        raise node.place.error(f"expected a mapping with {', '.join(specs(of))}; found {describe(node)}")
    given = {name: (key.place, item) for name, (key, item) in node.entries.items()}
    return build(of, given, node.place, reader, "")


def build(
    of: type[Fielded],
    given: dict[str, tuple[SourceLocation, YamlNode]],
    place: SourceLocation,
    reader: Reader,
    owner: str,
) -> Any:
    """Make a class of the nodes given for its fields; refuse the unknown and the missing."""
    known = specs(of)
    of_owner = f" of `{owner}`" if owner else ""
    mistakes = Mistakes()
    unknown = [name for name in given if name not in known]
    for name in unknown:
        advice = suggest_field(name, known) if known else f"`{owner}` has no fields"
        mistakes.add(given[name][0].error(f"`{name}` is not a field{of_owner}", advice=advice))
    values: dict[str, Any] = {}
    for declared in fields(of):
        if "spec" not in declared.metadata:
            continue
        name, spec = _yaml_name(declared), declared.metadata["spec"]
        if name in given:
            with mistakes.noted():
                values[declared.name] = spec.read(given[name][1], reader)
        elif spec.default is not None:
            values[declared.name] = spec.read(Scalar(spec.default, False, place), reader)
        elif _required(declared) and not unknown:  # else it is probably only misspelled
            mistakes.add(_missing(place, name, spec, owner))
    mistakes.raise_any()
    return of(place=place, **values)


def _missing(place: SourceLocation, name: str, spec: Spec, owner: str) -> SuiteError:
    lacks = f"`{owner}` is missing its field" if owner else "this field is missing:"
    return place.error(f"{lacks} `{name}`", advice=f"{name}: {spec.takes()}")


def check_expressions(of: Fielded, scope: Scope) -> None:
    """Check the expressions of a class and of the mappings in it."""
    for declared in fields(of):
        item = getattr(of, declared.name)
        if isinstance(item, Expression):
            item.check(scope)
        elif isinstance(item, Fielded):
            check_expressions(item, scope)


def expressions_of(item: Any) -> Iterator[Expression]:
    """Yield every expression of a class, and of the mappings and steps in it."""
    if isinstance(item, Expression):
        yield item
    elif isinstance(item, tuple):
        for each in item:
            yield from expressions_of(each)
    elif isinstance(item, Fielded):
        for declared in fields(item):
            yield from expressions_of(getattr(item, declared.name))


def define_saved(of: Fielded, scope: Scope) -> None:
    """Define the variables that a class saves."""
    for declared in fields(of):
        item = getattr(of, declared.name)
        if isinstance(item, Saved):
            scope.define(item.name, item.kind, item.place)


def object_schema(of: type[Fielded]) -> Schema:
    """Describe a class as a JSON object."""
    known = specs(of)
    schema: Schema = {
        "type": "object",
        "properties": {
            name: {**spec.schema(), "description": _describe(spec)} for name, (spec, _) in known.items()
        },
        "additionalProperties": False,
    }
    required = [name for name, (_, required) in known.items() if required]
    return {**schema, "required": required} if required else schema


def _describe(spec: Spec) -> str:
    default = f" Default: {spec.default}." if spec.default is not None else ""
    return f"{spec.doc}{default}"
