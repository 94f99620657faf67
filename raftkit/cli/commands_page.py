"""The page with every command and option, made from the commands: ``python -m raftkit.cli.commands_page``."""

from collections import Counter
from collections.abc import Collection, Iterable, Iterator
from itertools import takewhile
from pathlib import Path
from typing import Any

from typer.main import get_command

from raftkit.cli.commands import make_app
from raftkit.cli.default_failure import DEFAULT_FAILURE, RUN_FORMS
from raftkit.cli.help_text import arguments, grouped, is_block, meaning, options, paragraphs, usage
from raftkit.cli.help_text import name as name_of
from raftkit.sessions.chaos import NEMESES

PAGE = Path(__file__).parents[2] / "docs" / "reference" / "commands.md"
_HEAD = """\
# Commands

This page is generated from the code. `raftkit COMMAND --help` adds examples and details for `test`, `gotest`, `stress`,
`logs` and `grade`. See also the [glossary](glossary.md).

A *run* is one test with one seed, named `<session>/<test>-<seed>`. A *session* is everything that one command ran,
named by its id or `last`. The *latest failure* is the last session's first failure, or else the newest unfixed failure.
"""
_SAID_IN_HEAD = {RUN_FORMS: "A session, a run,", DEFAULT_FAILURE: "Default: the latest failure."}
"""Phrases of the help, and their short forms on this page."""
_SHARED_HEAD = "\n## Shared options\n"

_BELOW = {
    "chaos": "\nThe faults:\n\n"
    + "".join(f"- `{name}`: {nemesis.text}\n" for name, nemesis in NEMESES.items())
}
"""What stands below the options of a command."""


def commands_page() -> str:
    """Return the page."""
    commands = dict(_commands(get_command(make_app()), ""))
    shared = _shared_options(commands.values())
    sections = (_section(name, command, shared) for name, command in commands.items())
    return _HEAD + "".join(sections) + _SHARED_HEAD + _list(shared.values())


def _commands(group: Any, before: str) -> Iterator[tuple[str, Any]]:
    for name, command in group.commands.items():
        if not command.hidden:
            yield f"{before}{name}", command
            yield from _commands(command, f"{before}{name} ") if hasattr(command, "commands") else ()


def _shared_options(commands: Iterable[Any]) -> dict[str, str]:
    """Return the row that most commands have for an option, by the option's name, if several have that row."""
    rows = Counter((_long_name(each), _row(each)) for command in commands for each in options(command))
    shared: dict[str, str] = {}
    for (name, row), count in rows.most_common():
        if count > 1:
            shared.setdefault(name, row)
    return dict(sorted(shared.items(), key=lambda item: item[0].lstrip("-")))


def _long_name(option: Any) -> str:
    """Return the long name that the help shows."""
    return next((name for name in option.opts if name.startswith("--")), str(option.opts[0]))


def _section(name: str, command: Any, shared: dict[str, str]) -> str:
    taken = arguments(command)
    heading = " ".join([f"raftkit {name}", *map(usage, taken)])
    text = "\n\n".join(takewhile(lambda paragraph: not is_block(paragraph), paragraphs(command)))
    listed = [each for group in grouped(command, options(command)).values() for each in group]
    common = [each for each in listed if shared.get(_long_name(each)) == _row(each)]
    own = [_row(each) for each in (*taken, *listed) if each not in common]
    names = ", ".join(f"`{_long_name(each)}`" for each in common)
    reference = f"\n[Shared options](#shared-options): {names}.\n" if common else ""
    return f"\n## `{heading}`\n\n{text}\n{_list(own)}{reference}{_BELOW.get(name, '')}"


def _list(rows: Collection[str]) -> str:
    return "\n" + "".join(rows) if rows else ""


def _row(parameter: Any) -> str:
    text = meaning(parameter)
    for phrase, short_form in _SAID_IN_HEAD.items():
        text = text.replace(phrase, short_form)
    return f"- `{name_of(parameter, in_full=True)}`: {text.replace('<', '&lt;')}\n"


if __name__ == "__main__":
    PAGE.write_text(commands_page(), encoding="utf-8")
    print(f"wrote {PAGE}")
