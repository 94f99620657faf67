"""Commands can be pasted into an interactive zsh, the shell of macOS, and mean the same there as in bash."""

import re
import shlex
from pathlib import Path

import pytest

from raftkit.cli.commands import run
from raftkit.report.screen.folding import fit

ROOT = Path(__file__).parents[3]
PAGES = sorted([*ROOT.glob("*.md"), *ROOT.glob("docs/**/*.md"), *ROOT.glob("impls/*/*.md")])


def unpasteable(page):
    """To zsh, a comment is more arguments, and `.[go]` without quotes is a pattern that must match a file."""
    commands = []
    for language, block in re.findall(r"^```(\w*)\n(.*?)^```", page, re.DOTALL | re.MULTILINE):
        start = "" if language == "sh" else r"(?:\$|raftkit|dask|docker|pip|make) "
        commands += re.findall(f"^{start}.*", block, re.MULTILINE)
    return [
        each for each in commands if re.search(r"(^| )#|[\[?]", re.sub(r"""'[^']*'|"[^"]*\"""", "x", each))
    ]


@pytest.mark.parametrize("page", PAGES, ids=lambda page: str(page.relative_to(ROOT)))
def test_the_commands_of_a_page_can_be_pasted(page):
    assert unpasteable(page.read_text()) == []


def test_comments_and_bare_brackets_are_found():
    page = "```sh\nmake  # all\npip install .[go]\npip install '.[go]'\n```"
    assert unpasteable(page) == ["make  # all", "pip install .[go]"]


@pytest.mark.parametrize("options", [[], ["--go"], ["--kv"], ["--adapter"]])
def test_the_command_after_new_can_be_pasted_at_any_width(options, tmp_path, capsys):
    folder = str(tmp_path / "distributed systems, autumn term")
    assert run(["new", *options, folder]) == 0
    (line,) = [each for each in capsys.readouterr().out.splitlines() if shlex.quote(folder) in each]
    for width in range(40, 130):
        (command,) = fit(line, width).replace("\\\n", "").splitlines()
        assert shlex.split(command)[-1] == folder
