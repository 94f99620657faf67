"""The names that raftkit offers to its users, read from its own objects, under the headings of ``names.yaml``."""

import json
import re
from collections.abc import Iterator
from pathlib import Path

import typer
from surface_json import event_fields, json_fields

import raftkit
from raftkit.cli import app
from raftkit.commands.zoo.columns import COLUMNS
from raftkit.contract import PAPER_FIELDS, PAPER_METHODS, TOPICS
from raftkit.pytest_plugin.options import add_options
from raftkit.sessions.chaos import NEMESES, SERVICES, WORKLOADS
from raftkit.suite.expressions import FUNCTIONS, NAMES
from raftkit.support.exit_codes import Exit

ROOT = Path(raftkit.__file__).parents[1]


def surface() -> dict[str, set[str]]:
    """Return all names but those of Python modules."""
    suites = "".join(path.read_text() for path in (ROOT / "suites").rglob("*.yaml"))
    events = event_fields()
    return {
        **dict(options_of(typer.main.get_command(app), "raftkit")),
        "pytest": pytest_options(),
        "exit codes": {str(code.value) for code in Exit},
        "suites": set(schema_words(json.loads((ROOT / "suites/schema.json").read_text()))),
        "rubrics": set(schema_words(json.loads((ROOT / "docs/rubric.schema.json").read_text()))),
        "in expressions": {*NAMES, *FUNCTIONS},
        "in rpc_names": {*PAPER_METHODS, *PAPER_FIELDS},
        "log topics": set(TOPICS),
        "nemeses": set(NEMESES),
        "workloads": set(WORKLOADS),
        "services": set(SERVICES),
        "columns": set(COLUMNS),
        "tests": set(re.findall(r"^  (Test\w+):", suites, re.MULTILINE)),
        "json": set(all_keys(json_fields())),
        "events": set(events),
        "fields of events": {key for fields in events.values() for key in all_keys(fields)},
    }


def options_of(command, name: str) -> Iterator[tuple[str, set[str]]]:
    """Yield a command and those below it, each with its options."""
    yield name, {option for each in command.params for option in (*each.opts, *each.secondary_opts)}
    for below in getattr(command, "commands", {}).values():
        yield from options_of(below, f"{name} {below.name}")


class PytestParser:
    """Stands for pytest's parser and its groups, and notes what is added."""

    def __init__(self):
        self.options = set()

    def getgroup(self, *_):
        return self

    def addoption(self, *names, **_):
        self.options.update(names)


def pytest_options() -> set[str]:
    parser = PytestParser()
    add_options(parser)
    return parser.options


def schema_words(schema) -> Iterator[str]:
    """Yield the keys and the fixed values that a JSON schema allows anywhere."""
    if isinstance(schema, list):
        for each in schema:
            yield from schema_words(each)
    elif isinstance(schema, dict):
        yield from schema.get("properties", ())
        yield from map(str, schema.get("enum", ()))
        if "const" in schema:
            yield str(schema["const"])
        yield from schema_words(list(schema.values()))


def all_keys(tree) -> Iterator[str]:
    for key, below in tree.items():
        yield key
        yield from all_keys(below)
