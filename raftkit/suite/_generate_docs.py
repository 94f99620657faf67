"""The reference of steps, names and facts in ``docs/reference/steps.md``, made from the docstrings."""

from collections.abc import Iterable

from raftkit.oracles import FACTS, ORACLES, describe_oracle, explain_fact
from raftkit.suite._field_types import (
    AssignmentsSpec,
    ExpressionSpec,
    GroupSpec,
    SavedSpec,
    SharedSpec,
    Spec,
    StepsSpec,
    TextSpec,
    WordSpec,
    specs,
)
from raftkit.suite._schema import schema
from raftkit.suite._step import STEPS, Step, sentence
from raftkit.suite.expressions import FUNCTIONS, NAMES
from raftkit.suite.expressions import _value_types as types
from raftkit.suite.steps._shared import UNLESS, FaultStep
from raftkit.suite.steps.message_faults import AimedStep

BEGIN = "<!-- reference: made by `python -m raftkit.suite`; do not edit below -->\n"
END = "<!-- end of reference -->\n"

_VALUE_TYPES = {
    types.NUMBER: "number",
    types.NUMBERS: "numbers",
    types.SERVER: "server",
    types.MAYBE_SERVER: "server?",
    types.SERVERS: "servers",
    types.MAYBE_SERVERS: "servers?",
    types.DURATION: "duration",
    types.DURATIONS: "durations",
    types.TRUTH: "condition",
    types.CHANCE: "percentage",
    types.COMMAND: "command",
    types.LIST: "list",
    types.VALUE: "any",
}
"""The short names of the types. The top of the page, which is not generated, explains them."""
_OTHER_TYPES = {
    SavedSpec: "variable",
    TextSpec: "string",
    StepsSpec: "steps",
    AssignmentsSpec: "assignments",
    SharedSpec: "name",
}
_FAULT_FIELDS = {name: spec for name, (spec, _) in specs(FaultStep).items()}
_FILTERS = {name: spec for name, (spec, _) in specs(AimedStep).items() if name not in _FAULT_FIELDS}
_COMMON: dict[str, Spec] = {**_FAULT_FIELDS, "unless": UNLESS}
_OBVIOUS_WORDS = 2
"""So short a description, such as "Which servers.", adds nothing to the name and the type of its field."""


def reference() -> str:
    """Give the reference: the fields of a test, every step with its fields, then every known name."""
    test_fields = schema()["$defs"]["test"]["properties"]
    names = [(name, known.kind, known.doc) for name, known in NAMES.items()]
    names += [(f"{name}(k)", known.kind, known.doc) for name, known in FUNCTIONS.items()]
    parts = [
        "\n## Fields of a test\n",
        _list(f"`{name}`: {field['description']}" for name, field in test_fields.items()),
        "\n## Common fields\n",
        _list(_field(f"`{name}`", spec) for name, spec in _COMMON.items()),
        "\nThe *message filters* narrow down which messages a fault affects:\n",
        _list(_field(f"`{name}`", spec) for name, spec in _FILTERS.items()),
        "\n## Every step\n",
        *map(_step, STEPS.values()),
        "\n## Every known name\n",
        _list(f"`{name}` ({kind.value.split()[-1]}): {doc}" for name, kind, doc in names),
        "\n## Every fact\n\nA fact is something that can happen in a run. `must_happen`, `ruled_out_by` and "
        "`unless` name facts.\n",
        _list(f"`{name}`: {explain_fact(name)}" for name in FACTS),
        "\n## Every oracle\n\nAn oracle checks one rule in every test, unless `not_judged_by` names it.\n",
        _list(f"`{name}`: {describe_oracle(name)}" for name in ORACLES),
    ]
    return "".join(parts) + "\n"


def _list(items: Iterable[str]) -> str:
    lines = "".join(f"- {item}\n" for item in items)
    return lines and f"\n{lines}"


def _step(cls: type[Step]) -> str:
    fields = []
    common = ["the message filters"] if issubclass(cls, AimedStep) else []
    for name, (spec, required) in specs(cls).items():
        if _COMMON.get(name) is spec:
            common.insert(0, f"`{name}`")
        elif _FILTERS.get(name) is not spec:
            is_bare = name == cls.main and (cls.beside or spec.takes_mapping)
            shown = f"`{cls.name}:`" if is_bare else f"`{name}`"
            shown = f"**{shown}**" if required else shown
            fields.append(_field(shown, spec, has_short_form=name == cls.main and not is_bare))
    also = f" Also takes {' and '.join(common)} ([common fields](#common-fields))." if common else ""
    return f"\n### `{cls.name}`\n\n{sentence(cls)}{also}\n{_list(fields)}"


def _field(shown: str, spec: Spec, *, has_short_form: bool = False) -> str:
    notes = [_type_name(spec)]
    if spec.default is not None:
        notes.append(f"default `{spec.default}`")
    if has_short_form:
        notes.append("short")
    meaning = f": {spec.doc}" if len(spec.doc.split()) > _OBVIOUS_WORDS else ""
    return f"{shown} ({'; '.join(notes)}){meaning}"


def _type_name(spec: Spec) -> str:
    if spec is UNLESS:
        return "[fact](#every-fact)"
    if isinstance(spec, ExpressionSpec):
        return _VALUE_TYPES[spec.want]
    if isinstance(spec, WordSpec):
        return ", ".join(f"`{word}`" for word in spec.words)
    if isinstance(spec, GroupSpec):
        return "list" if spec.many else "mapping"
    return _OTHER_TYPES[type(spec)]


def replaced(page: str) -> str:
    """Put the reference into the page, between its marks."""
    before, _, rest = page.partition(BEGIN)
    _, _, after = rest.partition(END)
    return before + BEGIN + reference() + END + after
