"""Every example on a page is tested: its options exist, and it runs here or in a test that is named below."""

import re
import shlex
import shutil
import subprocess
from collections.abc import Iterator
from functools import cache
from pathlib import Path
from typing import Any

import pytest
from raftkit_command import run_raftkit
from typer.main import get_command

from raftkit.cli import app

ROOT = Path(__file__).parents[3]
GENERATED = ("commands.md", "events.md", "steps.md")
PAGES = {
    page.name: page.read_text()
    for page in [ROOT / "README.md", ROOT / "CONTRIBUTING.md", *sorted((ROOT / "docs").rglob("*.md"))]
    if page.name not in GENERATED
}
RUN_HERE = (
    "debugging.md",
    "engineer.md",
    "go-student.md",
    "go.md",
    "install.md",
    "isolation.md",
    "python-student.md",
    "race.md",
    "results.md",
    "suites.md",
    "upgrade.md",
)
"""Pages whose commands run below."""
READ_BY = {
    "CONTRIBUTING.md": "end_to_end/wheel/test_wheel.py",
    "README.md": "end_to_end/docs/test_pages.py",
    "apps.md": "worlds/app/test_app_sockets.py",
    "contract.md": "end_to_end/docs/test_pages.py",
    "debugging.md": "end_to_end/docs/test_debugging_page.py",
    "engineer.md": "end_to_end/docs/test_guides.py",
    "findings.md": "cli/test_field_findings.py",
    "found.md": "worlds/go/test_go_libraries.py",
    "grading.md": "commands/grade/test_grading_page.py",
    "json.md": "end_to_end/docs/test_editor_task.py",
    "kv.md": "cli/test_kv_in_commands.py",
    "go-adapters.md": "worlds/go/test_go_libraries.py",
    "go-tutorial.md": "end_to_end/docs/test_tutorial.py",
    "library.md": "worlds/program/test_adapter.py",
    "linearizability.md": "linearizability/test_linearizability_page.py",
    "logging.md": "end_to_end/log_lines/test_log_records.py",
    "perf.md": "commands/perf/test_perf_command.py",
    "protocol.md": "worlds/program/test_program_labs.py",
    "python-student.md": "end_to_end/docs/test_guides.py",
    "seeds.md": "commands/stress/test_seeds_page.py",
    "settings.md": "cli/test_project_settings.py",
    "suites.md": "suite/test_suite_schema.py",
    "teacher.md": "end_to_end/docs/test_guides.py",
    "tutorial.md": "end_to_end/docs/test_tutorial.py",
}
"""Tests that run the other examples of a page, or those that name a lab of its reader's."""
ONLY_DIAGRAMS = ("design.md",)
LIGHTER = (
    (r" --watch", ""),  # it never ends by itself; tests/cli/test_watch.py runs it
    (
        "--last-failed",
        "TestBasicAgree3B",
    ),  # it needs a failure and its fix; tests/cli/test_last_failed.py has both
    ("(test|stress) 3[ABC]", r"\1 TestBasicAgree3B"),
    ("-n 100$", "-n 2"),
    ("^raftkit test(?=$| --profile)", "raftkit test TestBasicAgree3B"),
    ("^raftkit (why|timeline|debug|replay)", r"raftkit \1 FAILED"),
    ("stress 2B", "stress TestBasicAgree2B"),
    ("chaos -n 2", "chaos --seeds 1 --nemesis lossy"),
    ("stress 2A 2B (.*) -n 50", r"stress TestBasicAgree2B \1 -n 2"),
    ("test 2[AB]", "test TestBasicAgree2B"),
)
CODE = re.compile(r"^```(\w*)\n(.*?)^```", re.DOTALL | re.MULTILINE)


def commands(page: str, languages: tuple[str, ...] = ("sh", "console")) -> Iterator[str]:
    """Yield the raftkit commands in the page's shell blocks."""
    for language, block in CODE.findall(PAGES[page]):
        for line in block.splitlines() if language in languages else ():
            command = line.removeprefix("$ ").partition(" > ")[0].partition(" | ")[0].strip()
            if command.startswith("raftkit "):
                yield command


@cache
def parser() -> Any:
    return get_command(app)


@pytest.mark.parametrize("page", PAGES)
def test_options_on_the_page_exist(page: str) -> None:
    """Each command is understood, in blocks and within the text, without being run."""
    whole = list(commands(page))
    in_text = re.findall(r"`(raftkit [a-z][^`|>]*)", CODE.sub("", PAGES[page]))
    for command in [*whole, *in_text]:
        group: Any = parser()
        context, words = group.make_context("raftkit", [], resilient_parsing=True), shlex.split(command)[1:]
        while hasattr(group, "commands") and words:
            _, group, words = group.resolve_command(context, words)
        group.make_context(command, words, resilient_parsing=command not in whole)


def test_every_page_with_code_is_tested() -> None:
    """No example is left out without a word."""
    with_blocks = {page for page, text in PAGES.items() if "```" in text}
    assert with_blocks == {*RUN_HERE, *READ_BY, *ONLY_DIAGRAMS}
    assert {language for page in ONLY_DIAGRAMS for language, _ in CODE.findall(PAGES[page])} == {"text"}
    assert all((ROOT / "tests" / test).exists() for test in READ_BY.values())


@pytest.fixture(scope="module")
def folder(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A user's folder, with the files that the pages name, and a failure."""
    folder = tmp_path_factory.mktemp("user")
    (folder / "submission").mkdir()
    for name in ("raft.py", "my_raft.py", "reference.py", "submission/raft.py"):
        shutil.copy(ROOT / "impls/reference/raft.py", folder / name)
    shutil.copy(ROOT / "impls/mutants/forgets_its_log.py", folder / "broken.py")
    shutil.copytree(ROOT / "impls/go/2022", folder / "go")
    (folder / "my.yaml").write_text(CODE.findall(PAGES["suites.md"])[2][1])
    assert run(folder, "raftkit test TestPersist12C --impl broken.py --seed 1").returncode == 1
    shutil.copytree(folder / ".raftkit/runs/last/TestPersist12C-1", folder / "failed")
    return folder


def run(folder: Path, command: str) -> "subprocess.CompletedProcess[str]":
    return run_raftkit(*shlex.split(command)[1:], cwd=folder, input="c\n" * 9)


def lighter_commands() -> list[tuple[str, str]]:
    """Return each command once, with less to do, after the folder in which it runs. Other tests compare quoted output."""
    found = []
    for page in RUN_HERE:
        for command in commands(page, ("sh",)):
            for pattern, text in LIGHTER:
                command = re.sub(pattern, text, command)
            if "raftkit logs " not in command:
                found.append(("go" if page.startswith("go") else ".", command))
    return list(dict.fromkeys(found))


@pytest.mark.nightly
@pytest.mark.parametrize(("lab", "command"), lighter_commands())
def test_the_command_runs(folder: Path, lab: str, command: str) -> None:
    command = command.replace("FAILED", str(folder / "failed"))
    done = run(folder / lab, command)
    assert done.returncode == 0, f"{command}\n{done.stdout}{done.stderr}"


@pytest.mark.nightly
def test_the_race_on_the_page_is_told_so(folder: Path) -> None:
    """Every line of the example, in its order."""
    (folder / "race").mkdir()
    shutil.copy(ROOT / "impls/mutants/starts_without_a_lock.py", folder / "race/my_raft.py")
    shutil.copy(folder / "reference.py", folder / "race")
    run(folder / "race", "raftkit test TestBasicAgree2B --impl my_raft.py --seed 1 --race")
    (example,) = re.findall(r"^\$ (raftkit why)\n(.*?)^```", PAGES["race.md"], re.DOTALL | re.MULTILINE)
    said = iter(run(folder / "race", example[0]).stdout.splitlines())
    for line in example[1].splitlines():
        assert line in said, line


@pytest.mark.slow
def test_the_changes_of_a_field_are_listed_as_on_the_page(folder: Path) -> None:
    """But for the numbers of the lines, which move with every edit of the reference."""
    pattern = r"^\$ raftkit why (--field .*?)\n(.*?)^```"
    ((options, example),) = re.findall(pattern, PAGES["debugging.md"], re.DOTALL | re.MULTILINE)
    printed = run(folder, f"raftkit why failed {options}").stdout
    assert re.sub(r"\.py:\d+", "", printed) == re.sub(r"\.py:\d+", "", example)
