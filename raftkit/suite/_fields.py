"""Classes that are read from a mapping: how they declare their fields, and are made of nodes."""

from collections.abc import Iterator
from dataclasses import MISSING, Field, dataclass, field, fields
from typing import Any

from raftkit.errors import SuiteError
from raftkit.suite._field_types import ExpressionSpec, Reader, Saved, SavedSpec, Schema, Spec
from raftkit.suite._mistakes import Mistakes, read_each
from raftkit.suite._yaml_nodes import (
    Mapping,
    Scalar,
    SourceLocation,
    YamlNode,
    describe,
    items_of,
    suggest_field,
)
from raftkit.suite.expressions import Expression, Scope, ValueKind, ValueType


@dataclass(frozen=True, kw_only=True)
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


@dataclass(frozen=True, kw_only=True)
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
