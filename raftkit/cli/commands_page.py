"""The page with every command and option, made from the commands: ``python -m raftkit.cli.commands_page``."""

from collections.abc import Iterator
from pathlib import Path
from typing import Any

from typer.main import get_command

from raftkit.cli.commands import make_app
from raftkit.cli.help_text import arguments, grouped, meaning, options, usage
from raftkit.cli.help_text import name as name_of
from raftkit.runs.chaos import NEMESES

PAGE = Path(__file__).parents[2] / "docs" / "reference" / "commands.md"
_HEAD = """\
# Commands

Look up any command or option here. In the terminal, `raftkit test --help` shows the same for one command, without a few
rare options. The [glossary](glossary.md) explains the words. This page is made from the code.
"""


_BELOW = {
    "chaos": "\n| fault | what it does |\n| --- | --- |\n"
    + "".join(f"| `{name}` | {nemesis.text} |\n" for name, nemesis in NEMESES.items())
}
"""What stands below the options of a command."""


def commands_page() -> str:
    """Return the page."""
    return _HEAD + "".join(
        _section(name, command) for name, command in _commands(get_command(make_app()), "")
    )


def _commands(group: Any, before: str) -> Iterator[tuple[str, Any]]:
    for name, command in group.commands.items():
        if not command.hidden:
            yield f"{before}{name}", command
            yield from _commands(command, f"{before}{name} ") if hasattr(command, "commands") else ()


def _section(name: str, command: Any) -> str:
    taken = arguments(command)
    heading = " ".join([f"raftkit {name}", *map(usage, taken)])
    text = "\n".join(line.strip() for line in (command.help or "").splitlines()).strip()
    listed = [each for group in grouped(command, options(command)).values() for each in group]
    rows = "".join(map(_row, [*taken, *listed]))
    head = "\n| | |\n| --- | --- |\n" if rows else ""
    return f"\n## `{heading}`\n\n{text}\n{head}{rows}{_BELOW.get(name, '')}"


def _row(parameter: Any) -> str:
    return f"| `{_cell(name_of(parameter, in_full=True))}` | {_cell(meaning(parameter))} |\n"


def _cell(text: str) -> str:
    return text.replace("|", "\\|").replace("<", "&lt;").replace("\n", " ")


if __name__ == "__main__":
    PAGE.write_text(commands_page(), encoding="utf-8")
    print(f"wrote {PAGE}")
