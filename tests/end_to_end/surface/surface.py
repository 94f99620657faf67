"""What raftkit offers to its users, read from its own objects, as a tree of words.

``python tests/end_to_end/surface/surface.py`` prints the surface of the raftkit that this Python imports, as ``v5.yaml`` has it.
"""

import json
import re
import textwrap
from collections.abc import Iterable, Iterator, Mapping
from enum import StrEnum
from importlib import import_module
from pathlib import Path
from typing import Any

import typer
from surface_json import Tree, event_fields, json_fields, words

import raftkit
from raftkit.cli import app
from raftkit.commands.zoo import COLUMNS
from raftkit.contract import PAPER_FIELDS, PAPER_METHODS, TOPICS
from raftkit.pytest_plugin.options import add_options
from raftkit.runs.chaos import NEMESES, SERVICES, WORKLOADS
from raftkit.suite.expressions import FUNCTIONS, NAMES
from raftkit.support.exit_codes import Exit

ROOT = Path(raftkit.__file__).parents[1]
ROOMS = (
    "raftkit.contract",
    "raftkit.linearizability",
    "raftkit.report.timeline",
    "raftkit.suite",
    "raftkit.trace",
)
"""The packages that the docs name."""
ADAPTERS = {
    "raftkit.contract.adapter": ("Adapter", "Message"),
    "raftkit.contract.async_adapter": ("AsyncAdapter",),
}
"""The modules without ``__all__`` that the docs name, and what they offer."""
NAMELESS = ("ApplyChannel", "Judgement", "Peer", "Persister", "SnapshottingRaft")
"""Types whose members pages show, but not the types."""


def surface() -> Tree:
    """All of it, by section."""
    return {
        "commands": commands(typer.main.get_command(app), "raftkit"),
        "exit codes": {str(code.value): words([code.name.lower()]) for code in Exit},
        "pytest options": pytest_options(),
        "suites": schema_words(ROOT / "suites/schema.json", "suite"),
        "rubrics": schema_words(ROOT / "docs/rubric.schema.json", "rubric"),
        "names": {
            "in expressions": words((*NAMES, *FUNCTIONS)),
            "in rpc_names": words((*PAPER_METHODS, *PAPER_FIELDS)),
            "log topics": words(TOPICS),
            "nemeses": words(NEMESES),
            "workloads": words(WORKLOADS),
            "services": words(SERVICES),
            "columns": words(COLUMNS),
        },
        "tests": {
            str(path.relative_to(ROOT / "suites").with_suffix("")): words(
                re.findall(r"^  (Test\w+):", path.read_text(), re.MULTILINE)
            )
            for path in sorted((ROOT / "suites").rglob("*.yaml"))
        },
        "json": json_fields(),
        "events": event_fields(),
        "python": python_names(),
    }


# --- commands and options ---


def commands(command: Any, name: str) -> Tree:
    """A command and those below it: how many arguments each takes, and its options."""
    found = {name: _parameters(command.params)}
    for below in getattr(command, "commands", {}).values():
        found |= commands(below, f"{name} {below.name}")
    return found


def _parameters(parameters: Iterable[Any]) -> Tree:
    """An option is a flag or takes a value; a short form means a long one."""
    options: Tree = {}
    arguments: list[str] = []
    for parameter in parameters:
        if parameter.param_type_name == "argument":
            arguments += ["1", "2", "more"] if parameter.nargs == -1 else [str(len(arguments) + 1)]
            continue
        choices = type(parameter.default) if isinstance(parameter.default, StrEnum) else ()
        takes = ["flag"] if parameter.is_flag else ["value", *choices]
        long = [name for name in parameter.opts if name.startswith("--")]
        for name in (*parameter.opts, *parameter.secondary_opts):
            options[name] = words(takes if name.startswith("--") or not long else long)
    return ({"arguments": words(arguments)} if arguments else {}) | options


class PytestOptions:
    """Stands for pytest's parser and its groups, and notes what is added."""

    def __init__(self) -> None:
        self.tree: Tree = {}

    def getgroup(self, *_: str, **__: str) -> "PytestOptions":
        return self

    def addini(self, *_: Any, **__: Any) -> None:
        pass

    def addoption(self, *names: str, **how: Any) -> None:
        is_flag = how.get("action", "store") != "store"
        self.tree |= {
            name: words(["flag"] if is_flag else ["value", *how.get("choices", ())]) for name in names
        }


def pytest_options() -> Tree:
    """What the plugin adds to ``pytest``."""
    options = PytestOptions()
    add_options(options)  # type: ignore[arg-type]
    return options.tree


# --- suites and rubrics ---


def schema_words(file: Path, name: str) -> Tree:
    """For each key what may stand below it, wherever the key is used: keys, words, and types (``<string>``)."""
    whole = json.loads(file.read_text())
    found: Tree = {}
    seen = set()

    def look(schema: Any, key: str) -> None:
        if isinstance(schema, list):
            for each in schema:
                look(each, key)
        elif isinstance(schema, dict):
            if (reference := schema.get("$ref")) and (reference, key) not in seen:
                seen.add((reference, key))
                look(whole["$defs"][reference.rpartition("/")[2]], key)
            keys = schema.get("properties", {})
            found.setdefault(key, {}).update(words([*_values(schema), *keys]))
            for each, value in keys.items():
                look(value, each)
            for part in ("anyOf", "oneOf", "allOf", "else", "items", "additionalProperties"):
                look(schema.get(part), key)

    look(whole, name)
    return found


def _values(schema: Mapping[str, Any]) -> Iterator[str]:
    yield from map(str, schema.get("enum", ()))
    if "const" in schema:
        yield str(schema["const"])
    types = schema.get("type", ())
    yield from (f"<{each}>" for each in ([types] if isinstance(types, str) else types))


# --- Python ---


def python_names() -> Tree:
    """What rooms export, and the members of it."""
    exported = {room: import_module(room).__all__ for room in ROOMS} | ADAPTERS
    return {
        f"{module}.{name}": words(_members(getattr(import_module(module), name)))
        for module, names in exported.items()
        for name in names
    }


def _members(value: Any) -> list[str]:
    """Public ones that Python's own types do not have."""
    plain = {name for kind in (str, int, dict, tuple, Exception) for name in dir(kind)}
    return [name for name in dir(value) if not name.startswith("_") and name not in plain]


def shown(names: Tree) -> Tree:
    """Every name, with those of its members that the code on pages shows."""
    text = "".join(page.read_text() for page in (ROOT / "README.md", *(ROOT / "docs").rglob("*.md")))
    code = " ".join(found[1] for found in re.findall(r"(`+)(.+?)\1(?!`)", text, re.DOTALL))
    known = {*re.findall(r"\w+", code), *NAMELESS}
    return {
        name: {member: {} for member in below if {member, name.rpartition(".")[2]} <= known}
        for name, below in names.items()
    }


# --- as YAML ---


def rendered(tree: Tree) -> Iterator[str]:
    """Yield lines: each section, and its rows."""
    for section, rows in tree.items():
        yield from ("", f"{section}:")
        for name, below in rows.items():
            row = f"  {_word(name)}: {_flow(below)}"
            yield from textwrap.wrap(
                row, 116, subsequent_indent="    ", break_long_words=False, break_on_hyphens=False
            )


def _flow(tree: Tree) -> str:
    return (
        "{"
        + ", ".join(_word(key) + (f": {_flow(below)}" if below else "") for key, below in tree.items())
        + "}"
    )


def _word(text: str) -> str:
    return text if re.fullmatch(r"[\w<-][\w ./<>-]*", text) else json.dumps(text)


if __name__ == "__main__":
    whole = surface()
    print("\n".join(rendered(whole | {"python": shown(whole["python"])})))
