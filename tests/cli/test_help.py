"""Help on a terminal of 80 columns: whole sentences, and no word of Python's."""

import re
import sys
from collections.abc import Iterator
from typing import Any

import pytest
from typer.main import get_command
from typer.testing import CliRunner

from raftkit.cli import app
from raftkit.cli.commands import run
from raftkit.cli.commands_page import commands_page
from raftkit.cli.help_text import FULL_HELP_ROWS, OTHER_COMMANDS, STUDENTS_COMMANDS, options
from raftkit.commands.zoo.session import ZooOptions
from raftkit.sessions.batch.plan.options import BatchOptions
from raftkit.support.exit_codes import Exit


def names(group: Any, before: str = "") -> Iterator[str]:
    """Yield every command that help shows, those of two words too."""
    for name, command in group.commands.items():
        if not command.hidden:
            yield f"{before}{name}"
            yield from names(command, f"{before}{name} ") if hasattr(command, "commands") else ()


@pytest.mark.parametrize("name", ["", *names(get_command(app))])
def test_help_fits_and_nothing_is_cut(name: str) -> None:
    """Summaries of commands are cut by typer when they are too long, and end in dots."""
    shown = CliRunner().invoke(app, [*name.split(), "--help"], env={"COLUMNS": "80"}).output
    usage, *lines = shown.splitlines()
    assert usage.startswith("Usage: ")
    for line in lines:
        assert len(line) <= 80
        assert not line.endswith("...")
        assert "<str>" not in line
        assert "<=x" not in line


def help_of(*command: str) -> str:
    return CliRunner().invoke(app, [*command, "--help"], env={"COLUMNS": "80"}).output


def headings(text: str) -> list[str]:
    return re.findall(r"^(\w[\w ]*):$", text, re.MULTILINE)


def test_every_command_stands_under_one_heading_and_the_students_come_first() -> None:
    shown = help_of()
    assert headings(shown) == ["Start", "Understand a failure", "Test harder", "Teach", "More", "Options"]
    listed = re.findall(r"^  (\w[\w -]*?)  +[A-Z]", shown, re.MULTILINE)
    commands: Any = get_command(app)
    assert sorted(listed) == sorted(name for name, each in commands.commands.items() if not each.hidden)
    assert len(shown.splitlines()) < FULL_HELP_ROWS


def test_all_commands_fit_on_a_terminal_of_24_rows(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr(sys.stdout, "isatty", lambda: True)
    monkeypatch.setenv("COLUMNS", "80")
    monkeypatch.setenv("LINES", "24")
    assert run(["--help"]) == 0
    shown = capsys.readouterr().out
    assert len(shown.splitlines()) <= 23  # and the shell's prompt
    assert all(name in shown for names in (STUDENTS_COMMANDS | OTHER_COMMANDS).values() for name in names)


@pytest.mark.parametrize(
    "name", ["test", "gotest", "stress", "chaos", "explore", "bisect", "perf", "zoo", "grade", "logs"]
)
def test_each_option_of_a_long_list_has_a_heading(name: str) -> None:
    found = headings(help_of(name))
    assert "Output" in found
    assert "Options" not in found


@pytest.mark.parametrize(
    ("name", "option"),
    [("test", "--schedule"), ("stress", "--schedule"), ("chaos", "--archive")],
)
def test_a_rare_option_is_only_in_the_manual(name: str, option: str) -> None:
    assert option not in help_of(name)
    section = commands_page().split(f"## `raftkit {name} ")[1].split("\n## ")[0]
    assert option in section


@pytest.mark.parametrize("name", ["test", "stress", "chaos", "gotest", "grade"])
def test_the_old_name_of_an_option_leads_to_the_new_one(
    name: str, capsys: pytest.CaptureFixture[str]
) -> None:
    assert run([name, "--fail-on-remarks"]) == Exit.USAGE
    assert "--fail-on-warnings" in capsys.readouterr().err


@pytest.mark.parametrize("name", ["stress", "chaos", "gotest"])
def test_all_batches_read_the_same_options(name: str, monkeypatch: pytest.MonkeyPatch) -> None:
    given: list[BatchOptions] = []
    monkeypatch.setattr("raftkit.commands.gotest.command.run_gotest", given.append)
    monkeypatch.setattr("raftkit.sessions.batch.session.run_batch", lambda _, options: given.append(options))
    assert run([name, "--impl", "reference", "--page", "--archive", "-n", "7"]) == 0
    assert [(each.page, each.keep, each.runs) for each in given] == [(True, "all", 7)]


@pytest.mark.parametrize(("options", "seeds"), [([], 20), (["-n", "3"], 3)])
def test_the_zoo_counts_seeds_with_n(options: list[str], seeds: int, monkeypatch: pytest.MonkeyPatch) -> None:
    given: list[ZooOptions] = []
    monkeypatch.setattr("raftkit.commands.zoo.session.run_zoo", given.append)
    assert run(["zoo", *options]) == 0
    assert [each.seeds for each in given] == [seeds]


def test_the_options_that_need_python_say_so() -> None:
    """In every command that has them; no other option does."""
    commands: Any = get_command(app)
    needs_python = {"--preempt", "-s", "--when-decided"}
    for name, command in commands.commands.items():
        for option in options(command):
            longest = max(option.opts, key=len)
            is_python = longest in needs_python
            assert (option.help or "").startswith("Python only. ") is is_python, (name, option.opts)
