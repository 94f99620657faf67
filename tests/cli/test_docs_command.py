"""``raftkit docs``: every page can be read whole in a terminal, and every message names one that exists."""

import ast
import re
from pathlib import Path

import pytest
from raftkit_source import nodes_of

import raftkit
from raftkit.cli.commands import run
from raftkit.report.screen.markdown import laid_out
from raftkit.support.manual import CODE_BLOCK, pages, read_page, sections, spell_out_links

ROOT = Path(raftkit.__file__).parents[1]


def shown(capsys: pytest.CaptureFixture[str], *arguments: str) -> str:
    assert run(["docs", *arguments]) == 0
    return capsys.readouterr().out


def test_the_list_of_pages_fits_on_one_screen(capsys: pytest.CaptureFixture[str]) -> None:
    lines = shown(capsys).splitlines()
    listed = re.findall(r"  ([a-z-]+)  +[A-Z]", "\n".join(lines))
    assert sorted(listed) == sorted(page.stem for page in ROOT.glob("docs/**/*.md"))
    assert "readme" in lines[0]
    assert len(lines) < 24
    assert max(map(len, lines)) <= 80


@pytest.mark.parametrize("name", ["go", "Go", "go.md", "docs/go.md", "docs/reference/go.md"])
def test_a_pipe_gets_the_markdown(capsys: pytest.CaptureFixture[str], name: str) -> None:
    """Stored failures name pages by their files."""
    assert shown(capsys, name) == (ROOT / "docs/reference/go.md").read_text()


@pytest.mark.parametrize(
    ("name", "says"),
    [
        ("gradng", "no page 'gradng'\n  try: raftkit docs grading\n"),
        ("../LICENSE", "try: one of readme, apps, bench, "),
    ],
)
def test_what_is_no_page_is_refused(capsys: pytest.CaptureFixture[str], name: str, says: str) -> None:
    assert run(["docs", name]) == 4
    assert says in capsys.readouterr().err


def test_a_section_has_those_below_it_and_a_comment_is_no_heading() -> None:
    first, below, last = "## A `b`, c\n```sh\n# no\n```\n", "### D\ntext\n", "## E\n"
    assert sections(first + below + last) == {"a-b-c": first + below, "d": below, "e": last}


@pytest.mark.parametrize(
    ("link", "text"),
    [
        ("[a\nb](kv.md#what-runs)", "a\nb (`raftkit docs kv#what-runs`)"),
        ("[a](../../README.md)", "a (`raftkit docs readme`)"),
        ("[`x[0]`](#editions)", "`x[0]`"),
        ("[a](../../impls/go)", f"a (`{ROOT}/impls/go`)"),
        ("[a](../../tests/not_installed.py)", "a"),
        ("[a](https://raft.github.io/#b)", "a (`https://raft.github.io/#b`)"),
    ],
)
def test_a_link_says_where_it_leads(link: str, text: str) -> None:
    assert spell_out_links(link, pages()["go"]) == text


@pytest.mark.slow
@pytest.mark.parametrize("name", pages())
def test_a_terminal_gets_all_of_a_page(name: str) -> None:
    """No word is cut off, code stays as it is, and only code is wider than the terminal."""
    file, markdown = read_page(name)
    lines = laid_out(markdown, file, 80).splitlines()
    code = {f"    {line}" for block in CODE_BLOCK.findall(markdown) for line in block.splitlines() if line}
    assert code <= set(lines)
    assert [line for line in lines if len(line) > 80 and line not in code] == []
    assert "".join(lines).count("…") == markdown.count("…")
    assert not [line for line in lines if "](" in line or "```" in line]


@pytest.mark.slow
def test_messages_name_pages_by_a_command_that_works() -> None:
    """An installed raftkit has no folder ``docs`` where its user could find it. Docstrings are for those with a checkout."""
    texts = []
    for file in sorted(ROOT.glob("raftkit/**/*.py")):
        nodes = nodes_of(file)
        docstrings = {id(node.value) for node in nodes if isinstance(node, ast.Expr)}
        texts += [
            str(node.value) for node in nodes if isinstance(node, ast.Constant) and id(node) not in docstrings
        ]
    for file in sorted(ROOT.glob("raftkit/**/*.go")):
        texts += re.findall(r'"[^"\n]*"', file.read_text())
    texts += [file.read_text() for file in sorted(ROOT.glob("impls/skeleton*/**/*.[pg][yo]"))]
    assert [text for text in texts if re.search(r"docs/[\w/-]+\.md", text)] == []
    named = set(re.findall(r"raftkit docs ([a-z][\w#-]*)", "\n".join(texts)))
    assert {"go", "go#editions", "contract"} <= named
    for name in named:
        read_page(name)


def test_an_unknown_section_opens_its_page(capsys: pytest.CaptureFixture[str]) -> None:
    assert run(["docs", "go#edit"]) == 0
    output = capsys.readouterr()
    assert output.err == "note: the page go has no section 'edit'\n  try: raftkit docs go#editions\n"
    assert output.out == shown(capsys, "go")


@pytest.mark.slow
def test_an_example_is_printed_as_it_is(capsys: pytest.CaptureFixture[str]) -> None:
    assert shown(capsys, "examples/test-go.yml") == (ROOT / "docs/examples/test-go.yml").read_text()
    assert run(["docs", "examples/../../LICENSE"]) == 4
