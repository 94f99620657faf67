"""What the pages show works: commands run, code has the right shape, tables are the code's own."""

import ast
import re
import shlex
import shutil
from pathlib import Path

import pytest
from quoted_output import COMMAND, is_quoted_from
from raftkit_command import run_raftkit

from raftkit.cli.commands_page import commands_page
from raftkit.trace._events_table import events_table

ROOT = Path(__file__).parents[3]
PAGES = sorted([
    *ROOT.glob("*.md"), *(ROOT / "docs").rglob("*.md"), *(ROOT / "impls").glob("**/*.md"), *(ROOT / "tests").glob("**/README.md")
])  # fmt: skip
README = ROOT / "README.md"


def blocks(page: Path, language: str) -> list[str]:
    return re.findall(rf"```{language}\n(.*?)```", page.read_text(), re.DOTALL)


def run(folder: Path, command: str, expected: int) -> str:
    """Run a command as a user would; return what it printed."""
    done = run_raftkit(*shlex.split(command)[1:], cwd=folder)
    assert done.returncode == expected, f"{command}\n{done.stdout}{done.stderr}"
    return done.stdout


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    """The folder of the README's reader, with a class of one, and the two files that the README shows."""
    (tmp_path / "submissions/student").mkdir(parents=True)
    shutil.copy(ROOT / "impls/reference/raft.py", tmp_path / "submissions/student")
    for name, text in zip(("rubric.yaml", "my.yaml"), blocks(README, "yaml"), strict=True):
        (tmp_path / name).write_text(text)
    return tmp_path


@pytest.mark.nightly
def test_the_readme_quotes_what_its_commands_print(folder):
    examples = COMMAND.findall("".join(blocks(README, "console")))
    assert [command.split()[1] for command, _ in examples] == ["new", "test", "perf", "test", "logs"]
    del examples[2]  # it needs a repository, so tests/commands/perf runs it
    for command, quote in examples:
        printed = run(folder, command, int("FAIL " in quote))
        assert is_quoted_from(quote, printed), printed


@pytest.mark.nightly
def test_the_readmes_stress_loop_and_grading_run(folder):
    """Both get less to do."""
    stress, grade = re.findall(r"^raftkit .*", "".join(blocks(README, "sh")), re.MULTILINE)
    run(folder, "raftkit new --tutorial --python lab", 0)
    run(folder, stress.replace("2C", "TestPersist32C").replace("-n 10", "-n 4"), 0)
    assert "student" in run(folder, f"{grade} --dry-run", 0)


@pytest.mark.slow
def test_the_implementation_on_the_page_passes_2a(tmp_path: Path) -> None:
    """Copied and run, as the page says."""
    code = blocks(ROOT / "docs/reference/contract.md", "python")[0]
    (tmp_path / "my_raft.py").write_text(code)
    printed = run(tmp_path, "raftkit test 2A --seeds 1..3", 0)
    assert "PASS  9 passed  my_raft.py" in printed
    assert "skipped data" not in printed


def test_the_page_of_commands_is_up_to_date() -> None:
    """Made by ``python -m raftkit.cli.commands_page``."""
    assert (ROOT / "docs/reference/commands.md").read_text() == commands_page()


@pytest.mark.parametrize("page", PAGES, ids=lambda page: page.name)
def test_files_that_are_named_exist(page: Path) -> None:
    """Files of raftkit's own, as `raftkit/simulator/_pauses.py`."""
    for name in re.findall(r"[` ]((?:raftkit|suites|impls|tests|bench)/[\w/.]+)`", page.read_text()):
        assert (ROOT / name).exists(), name


def test_files_that_a_package_names_exist() -> None:
    texts = (file.read_text() for file in ROOT.glob("raftkit/**/__init__.py"))
    names = re.findall(r"``((?:raftkit|docs|tests)/[\w/.]+)``", "".join(texts))
    assert "raftkit/report/failure/rows.py" in names
    assert [name for name in names if not (ROOT / name).exists()] == []


@pytest.mark.parametrize("page", PAGES, ids=lambda page: page.name)
def test_python_on_the_pages_is_python(page):
    """Every block parses."""
    for block in blocks(page, "python"):
        ast.parse(block)


def test_the_events_page_is_up_to_date():
    """Made by ``python -m raftkit.trace._events_table``."""
    assert events_table() in (ROOT / "docs/reference/events.md").read_text()


@pytest.mark.parametrize("page", PAGES, ids=lambda page: page.name)
def test_links_lead_somewhere(page):
    """Relative links name files that exist, and headings in them."""
    prose = re.sub(r"^```.*?^```", "", page.read_text(), flags=re.DOTALL | re.MULTILINE)
    for target, heading in re.findall(r"\]\(([^)#:]*)#?([^):]*)\)", prose):
        file = page.parent / target if target else page
        assert file.exists(), target
        assert not heading or heading in anchors(file), f"{target}#{heading}"


def anchors(page: Path) -> set[str]:
    """What GitHub calls the page's headings in addresses."""
    text = re.sub(r"^```.*?^```", "", page.read_text(), flags=re.DOTALL | re.MULTILINE)
    headings = re.findall(r"^#+ (.+)$", text, re.MULTILINE)
    return {re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-") for heading in headings}


def test_nobody_is_told_to_install_another_project():
    """The name on the public index belongs to somebody else."""
    for page in PAGES:
        assert "pip install raftkit" not in page.read_text().replace("pip install raftkit-lab", "")
