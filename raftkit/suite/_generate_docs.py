"""The reference of steps, names and facts in ``docs/reference/steps.md``, made from the docstrings."""

from raftkit.oracles import FACTS, ORACLES, describe_oracle, explain_fact
from raftkit.suite import steps as _steps  # registers every step
from raftkit.suite._fields import specs
from raftkit.suite._schema import schema
from raftkit.suite._step import STEPS, Step, sentence
from raftkit.suite.expressions import FUNCTIONS, NAMES

assert _steps

BEGIN = "<!-- reference: made by `python -m raftkit.suite`; do not edit below -->\n"
END = "<!-- end of reference -->\n"


def reference() -> str:
    """Give the reference: the fields of a test, every step with its fields, then every known name."""
    parts = ["\n## Fields of a test\n\n| field | meaning |\n| --- | --- |\n"]
    parts += [
        f"| `{name}` | {field['description']} |\n"
        for name, field in schema()["$defs"]["test"]["properties"].items()
    ]
    parts += [
        "\n## Every step\n\nA step can have one field with a *short form*. If you need only this field, leave "
        "out its name: write `sleep: 50ms` instead of `sleep: {duration: 50ms}`.\n",
        *(_step(cls) for cls in STEPS.values()),
        "\n## Every known name\n",
    ]
    parts.append("\n| name | value | meaning |\n| --- | --- | --- |\n")
    parts += [f"| `{name}` | {known.kind.value} | {known.doc} |\n" for name, known in NAMES.items()]
    parts += [f"| `{name}(k)` | {known.kind.value} | {known.doc} |\n" for name, known in FUNCTIONS.items()]
    parts.append(
        "\n## Every fact\n\nA fact is something that can happen in a test. If a fact in the test's "
        "`must_happen` does not happen, the run proves nothing: its result is *vacuous*.\n"
    )
    parts.append("\n| fact | true when |\n| --- | --- |\n")
    parts += [f"| `{name}` | {explain_fact(name)} |\n" for name in FACTS]
    parts.append(
        "\n## Every oracle\n\nAn oracle checks one rule in every test, unless the test names the oracle in "
        "`not_judged_by`.\n"
    )
    parts.append("\n| oracle | rule |\n| --- | --- |\n")
    parts += [f"| `{name}` | {describe_oracle(name)} |\n" for name in ORACLES]
    return "".join(parts) + "\n"


def _step(cls: type[Step]) -> str:
    lines = [f"\n### `{cls.name}`\n", f"\n{sentence(cls)}\n"]
    known = specs(cls)
    if known:
        lines.append("\n| field | value | meaning |\n| --- | --- | --- |\n")
    for name, (spec, required) in known.items():
        shown = f"`{name}`"
        if name == cls.main:
            shown = (
                f"`{cls.name}:`"
                if cls.beside or spec.takes_mapping
                else f"`{name}`, short form `{cls.name}: ...`"
            )
        default = (
            f" Default: `{spec.default}`." if spec.default is not None else ("" if required else " Optional.")
        )
        lines.append(f"| {shown} | {spec.takes()} | {spec.doc}{default} |\n")
    return "".join(lines)


def replaced(page: str) -> str:
    """Put the reference into the page, between its marks."""
    before, _, rest = page.partition(BEGIN)
    _, _, after = rest.partition(END)
    return before + BEGIN + reference() + END + after
