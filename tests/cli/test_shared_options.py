"""An option has the same names in every command, and the value that the user gives reaches the run."""

from collections import defaultdict
from pathlib import Path
from typing import Any

import pytest
from raftkit_command import run_raftkit
from typer.main import get_command

from raftkit.cli import app
from raftkit.cli.commands import run
from raftkit.cli.help_text import options
from raftkit.cli.options import read_limits
from raftkit.model import SECOND, Clock, Limits, RunMode
from raftkit.sessions.options import mode_options
from raftkit.support.exit_codes import Exit

ANOTHER_MEANING = {
    ("logs", "--just"),  # -j
    ("logs", "--columns"),  # in `zoo`, the suites
    ("test", "-s"),  # pdb, as in pytest
    ("zoo", "--out"),  # the page, beside the folder of --output
    ("zoo", "--output"),
}
"""The options that share a name with another idea, so they cannot have the other names of that idea."""


def test_options_that_share_a_name_share_all_their_names() -> None:
    root: Any = get_command(app)
    spellings: dict[str, dict[str, frozenset[str]]] = defaultdict(dict)
    for name, command in root.commands.items():
        for option in options(command):
            if (name, option.opts[0]) not in ANOTHER_MEANING:
                for spelling in option.opts:
                    spellings[spelling][name] = frozenset(option.opts)
    assert len(spellings["-p"]) > 4
    differing = {spelling: found for spelling, found in spellings.items() if len(set(found.values())) > 1}
    assert differing == {}


@pytest.fixture
def parsed(monkeypatch: pytest.MonkeyPatch) -> list[Any]:
    """The options that each command would have run with."""
    given: list[Any] = []
    monkeypatch.setattr("raftkit.commands.test.session.run_session", given.append)
    monkeypatch.setattr("raftkit.commands.gotest.command.run_gotest", given.append)
    monkeypatch.setattr("raftkit.sessions.batch.session.run_batch", lambda _, options: given.append(options))
    return given


@pytest.mark.parametrize("stop", ["-x", "--fail-fast", "--until-fail"])
@pytest.mark.parametrize("command", ["test", "stress", "chaos", "gotest"])
@pytest.mark.sandbox
def test_each_command_reads_the_common_options(command: str, stop: str, parsed: list[Any]) -> None:
    common = "--impl reference -p 3 -q --isolate --fail-on-warnings --schedule 10 --test-limit 7s --memory-limit 2GiB"
    assert run([command, *common.split(), stop]) == Exit.PASSED
    (asked,) = parsed
    assert (asked.jobs, asked.quiet) == (3, True)
    assert asked.mode == RunMode(isolate=True, fail_on_remarks=True)
    assert asked.limits == Limits(test_ns=7 * SECOND, memory_bytes=2 << 30)
    assert asked.max_failures == 1 if command == "test" else asked.until.failure


def test_all_commands_can_fail_on_warnings(parsed: list[Any], monkeypatch: pytest.MonkeyPatch) -> None:
    for command in ("test", "stress", "chaos", "gotest"):
        assert run([command, "--impl", "reference", "--fail-on-warnings"]) == Exit.PASSED
    assert [mode_options(asked.mode) for asked in parsed] == [["--fail-on-warnings"]] * 4

    monkeypatch.setattr("raftkit.commands.grade.session.run_grade", parsed.append)
    assert (
        run(["grade", "class", "--rubric", "rubric.yaml", "-o", "grades", "--fail-on-warnings"])
        == Exit.PASSED
    )
    assert parsed[-1].fail_on_warnings


@pytest.mark.parametrize("command", ["test", "gotest"])
def test_real_time_has_both_spellings(command: str, parsed: list[Any]) -> None:
    for spelling in ("", "--real", "--clock real"):
        assert run([command, "--impl", "reference", *spelling.split()]) == Exit.PASSED
    assert [asked.mode.clock for asked in parsed] == [Clock.VIRTUAL, Clock.REAL, Clock.REAL]


@pytest.mark.parametrize(
    ("commands", "arguments"),
    [
        ("test stress chaos gotest", ["-q", "-v"]),
        ("test stress chaos gotest", ["--seeds", "1..3", "-n", "2"]),
        ("test stress chaos gotest", ["--seeds", "1..3", "--seed", "2"]),
        ("test gotest", ["--real", "--clock", "virtual"]),
        ("test", ["--test-limit", ""]),
        ("test", ["--seed", ""]),
    ],
)
def test_senseless_options_start_no_run(commands: str, arguments: list[str], parsed: list[Any]) -> None:
    for command in commands.split():
        assert run([command, "--impl", "reference", *arguments]) == Exit.USAGE
    assert parsed == []


def test_the_defaults_in_the_help_are_the_usual_limits() -> None:
    assert read_limits("", "", "") == Limits()


@pytest.mark.slow
def test_a_quiet_stress_leaves_out_its_first_line_its_table_and_its_advice(tmp_path: Path) -> None:
    arguments = ("stress", "InitialElection2A", "ReElection2A", "--impl", "reference", "-n", "1", "-j", "1")
    usual, quiet = (run_raftkit(*arguments, *more, cwd=tmp_path).stdout for more in ((), ("-q",)))
    for text in ("1 at a time", "mean virtual s", "next, "):
        assert (text in usual, text in quiet) == (True, False)
    assert quiet.splitlines()[-1].startswith("PASS")
