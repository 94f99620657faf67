"""Colour follows pytest's rules, and forced colour adds nothing else to a pipe."""

import io
import itertools
import json
import os
import re
from collections.abc import Iterator
from pathlib import Path

import pytest
from _pytest._io.terminalwriter import should_do_markup
from raftkit_command import run_raftkit

from raftkit.report.screen.color import ColorChoice, set_color_choice, should_color
from raftkit.report.screen.terminal import open_screen
from raftkit.support.exit_codes import Exit

COLOR_CODE = re.compile(r"\x1b\[[\d;]*m")
ONE_TEST = ("TestInitialElection2A", "--seed", "1", "-j", "1")


class Terminal(io.StringIO):
    def isatty(self) -> bool:
        return True


@pytest.fixture(autouse=True)
def reset_choice() -> Iterator[None]:
    yield
    set_color_choice(ColorChoice.AUTO)


def test_auto_agrees_with_pytest(monkeypatch: pytest.MonkeyPatch) -> None:
    values = (None, "", "0", "1")
    for py_colors, no_color, force_color, term in itertools.product(
        values, values, values, ("xterm", "dumb")
    ):
        variables = {"PY_COLORS": py_colors, "NO_COLOR": no_color, "FORCE_COLOR": force_color, "TERM": term}
        for name, value in variables.items():
            if value is None:
                monkeypatch.delenv(name, raising=False)
            else:
                monkeypatch.setenv(name, value)
        for stream in (Terminal(), io.StringIO()):
            assert should_color(stream) == should_do_markup(stream), variables


@pytest.mark.parametrize("stream_type", [Terminal, io.StringIO])
@pytest.mark.parametrize(
    ("choice", "variable", "expected"),
    [
        (ColorChoice.YES, "NO_COLOR", "\x1b[31mone\x1b[0m\n\x1b[31mtwo\x1b[0m\n"),
        (ColorChoice.NO, "FORCE_COLOR", "one\ntwo\n"),
        (ColorChoice.NO, "PY_COLORS", "one\ntwo\n"),
    ],
)
def test_the_option_overrides_the_environment(
    monkeypatch: pytest.MonkeyPatch,
    stream_type: type[io.StringIO],
    choice: ColorChoice,
    variable: str,
    expected: str,
) -> None:
    monkeypatch.setenv(variable, "1")
    set_color_choice(choice)
    stream = stream_type()
    open_screen(stream).line("one\ntwo", "red")
    assert stream.getvalue() == expected


def test_a_terminal_without_colour_keeps_its_live_line() -> None:
    set_color_choice(ColorChoice.NO)
    stream = Terminal()
    screen = open_screen(stream)
    screen.live(lambda: "working")
    screen.close()
    assert "working" in stream.getvalue()
    assert not COLOR_CODE.search(stream.getvalue())


@pytest.mark.parametrize(
    ("arguments", "variables"),
    [
        (("test", *ONE_TEST, "--color=yes"), {"TERM": "dumb"}),
        (("stress", *ONE_TEST, "-n", "1"), {"FORCE_COLOR": "1"}),
    ],
)
def test_forced_colour_adds_only_colour_to_a_pipe(
    tmp_path: Path, arguments: tuple[str, ...], variables: dict[str, str]
) -> None:
    done = run_raftkit(
        *arguments, "--json", "-", "--junit", "r.xml", cwd=tmp_path, env=os.environ | variables
    )
    assert done.returncode == 0, done.stderr
    # With --json -, the text for people goes to standard error.
    assert COLOR_CODE.search(done.stderr)
    assert "\x1b" not in COLOR_CODE.sub("", done.stderr)
    assert "\\x1b" not in repr(json.loads(done.stdout))
    assert "[0m" not in (tmp_path / "r.xml").read_text()


def test_an_unknown_choice_is_refused(tmp_path: Path) -> None:
    done = run_raftkit("test", "--color", "always", cwd=tmp_path)
    assert done.returncode == Exit.USAGE
    assert "'yes', 'no', 'auto'" in done.stderr
