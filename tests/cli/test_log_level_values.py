"""The values of ``--log-level``."""

import logging

import pytest

from raftkit.cli.commands import run
from raftkit.contract.languages import GO, PROGRAM, PYTHON
from raftkit.model.log_topics import log_level_text, parse_log_level
from raftkit.runner.setup.unsupported_tests import why_level_only_hides
from raftkit.support.exit_codes import Exit


def test_each_name_of_logging_is_a_level_in_any_case() -> None:
    for name, number in logging.getLevelNamesMapping().items():
        if hasattr(logging, name):  # else a library has added it, and pytest refuses it, too
            assert parse_log_level(name) == parse_log_level(name.lower()) == number


@pytest.mark.parametrize("level", [0, 5, 20, 25, 100])
def test_a_repeat_command_names_the_same_level(level: int) -> None:
    assert parse_log_level(log_level_text(level)) == level


@pytest.mark.parametrize("text", ["", "verbose", "-1", "2.5", "²", "9" * 5000], ids=lambda text: text[:9])
def test_anything_else_is_refused(text: str) -> None:
    with pytest.raises(ValueError, match="is not a log level"):
        parse_log_level(text)


@pytest.mark.parametrize("command", ["test", "stress", "chaos", "logs"])
def test_each_command_refuses_a_wrong_level(command: str, capsys: pytest.CaptureFixture[str]) -> None:
    assert run([command, "--log-level", "verbose"]) == Exit.USAGE
    assert "'verbose' is not a log level" in capsys.readouterr().err


def test_other_languages_are_told_that_the_level_only_hides_lines() -> None:
    assert why_level_only_hides(GO)
    assert why_level_only_hides(PROGRAM)
    assert not why_level_only_hides(PYTHON)
