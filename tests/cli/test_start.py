"""A command imports little, and forks the processes that run its tests. They must behave like new Pythons."""

import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from raftkit.course.go.command import packaged_go
from raftkit.support.paths import impls_dir

pytestmark = pytest.mark.slow

REPORTS_ITSELF = """
import os as _os, sys as _sys

def _room():
    try:
        return _room() + 1
    except RecursionError:
        return 0

print(
    "state:", hash("raft"), _room(), _sys.path[1:], _os.getsid(0) == _os.getpid(),
    [name for name in _os.environ if name.startswith("PYTEST_")],
)
"""
NEW_PYTHONS = ("-c", "from raftkit.cli import main; main()")
"""A program that calls ``main`` is not started again, so it has another hash seed and cannot fork runner children."""


def run(*arguments: str, cwd: Path, **environment: str) -> subprocess.CompletedProcess[str]:
    kept = {name: value for name, value in os.environ.items() if name != "PYTHONHASHSEED"}
    command = [sys.executable, *arguments]
    return subprocess.run(
        command, cwd=cwd, env=kept | environment, capture_output=True, text=True, timeout=120
    )


def imports(*arguments: str, cwd: Path) -> list[str]:
    """The modules that a command's process and its forks import, once for each time."""
    done = run("-m", "raftkit", *arguments, cwd=cwd, PYTHONPROFILEIMPORTTIME="1")
    assert done.returncode == 0, done.stdout
    return [line.rpartition("|")[2].strip() for line in done.stderr.splitlines()]


@pytest.mark.nightly
def test_one_test_imports_nothing_of_other_commands(tmp_path):
    unused = {"rich.console", "jinja2", "xdist", "watchfiles", "distributed", "chardet", "python_calamine"}
    unused |= {"matplotlib", "numpy"}
    unused |= {
        f"raftkit.{name}"
        for name in (
            "commands.grade",
            "runs.chaos",
            "commands.stress",
            "commands.gotest",
            "runner.gotest",
            "cli.doctor",
            "report.timeline",
            "report.defects",
            "report.failure.failure_layout",
            "report.files.github",
            "worlds.go",
            "worlds.program",
        )
    }
    found = imports("test", "TestBasicAgree2B", "--seed", "1", cwd=tmp_path)
    assert "raftkit.runner.run_test" in found  # here, and not in a new Python
    assert unused.intersection(found) == set()


@pytest.mark.parametrize("option", ["--help", "-h", "--version"])
def test_the_help_and_the_version_import_no_command_and_not_the_model(tmp_path, option):
    found = imports(option, cwd=tmp_path)
    assert "raftkit.cli.commands" in found
    assert {"raftkit.cli.test", "raftkit.cli.options", "raftkit.model"}.intersection(found) == set()


def test_the_help_is_that_of_the_app_with_all_commands(tmp_path):
    whole_app = "from raftkit.cli import app; app(['--help'], prog_name='raftkit')"
    expected = run("-c", whole_app, cwd=tmp_path).stdout
    assert "grade init-gradescope" in expected
    assert run("-m", "raftkit", "--help", cwd=tmp_path).stdout == expected


AT_EXIT = """
import atexit, threading

atexit.register(print, "exit handler", end="")
if "{waits}":
    threading.Thread(target=lambda: (threading.main_thread().join(), print("thread"))).start()
"""


@pytest.mark.parametrize("waits", ["", "thread\n"], ids=["alone", "with a thread"])
def test_the_command_ends_after_threads_and_exit_handlers_and_keeps_its_code(tmp_path, waits):
    (tmp_path / "sitecustomize.py").write_text(AT_EXIT.format(waits=waits.strip()))
    done = run("-m", "raftkit", "nonsense", cwd=tmp_path, PYTHONPATH=str(tmp_path))
    assert (done.returncode, done.stdout) == (4, f"{waits}exit handler")


RUNS_SUITES = {"pytest", "yaml", "structlog", "asyncio"} | {
    f"raftkit.{name}" for name in ("suite", "cluster", "oracles", "worlds.python", "explain.failure")
}
"""What only the commands need that run raftkit's own tests, or that find the cause of a failure."""
STORED_FAILURE = Path(__file__).parents[1] / "end_to_end/stored/v5/lab/tries/TestPersist12C-1"


@pytest.mark.parametrize(
    ("arguments", "used"),
    [
        (["why", "failure"], "raftkit.sessions.saved.text"),
        (["logs", "failure"], "raftkit.report.log_view"),
        (["runs"], "raftkit.sessions.saved.history"),
        (["docs", "go"], "raftkit.cli.commands"),
    ],
    ids=["why", "logs", "runs", "docs"],
)
def test_a_command_that_only_reads_imports_nothing_that_runs_tests(tmp_path, arguments, used):
    shutil.copytree(STORED_FAILURE, tmp_path / "failure")
    found = imports(*arguments, cwd=tmp_path)
    assert used in found
    assert (RUNS_SUITES | {"raftkit.worlds"}).intersection(found) == set()


@pytest.mark.skipif(not (packaged_go() or shutil.which("go")), reason="no Go toolchain here")
def test_a_gotest_that_passes_imports_no_suites_and_no_oracles(tmp_path):
    lab = str(impls_dir() / "go" / "2022")
    found = imports("gotest", "TestInitialElection2A", "--impl", lab, "--seed", "1", cwd=tmp_path)
    assert "raftkit.runner.gotest.process" in found
    assert RUNS_SUITES.intersection(found) == set()


LISTS_FOLDERS = """
import os, sys
from raftkit.cli import main

def note(event, arguments):
    if event == "os.scandir":
        with open("listed", "a") as file:
            print(arguments[0], file=file)

sys.addaudithook(note)
main()
"""


@pytest.mark.nightly
def test_no_folder_above_the_suite_is_listed(tmp_path):
    """Such a folder may be huge, or not readable."""
    here = tmp_path.resolve() / "lab"
    here.mkdir()
    (here / "mine.yaml").write_text(
        "part: mine\ntests: {TestMine: {servers: 3, steps: [check_one_leader]}}\n"
    )
    done = run("-c", LISTS_FOLDERS, "test", "mine.yaml", "--seed", "1", cwd=here)
    assert done.returncode == 0, done.stdout + done.stderr
    listed = set(map(Path, (here / "listed").read_text().splitlines()))
    assert listed & {here, *here.parents} == {here}


@pytest.mark.nightly
def test_workers_import_neither_pytest_nor_the_harness_again(tmp_path):
    found = imports("test", "2A", "-j", "2", cwd=tmp_path)
    assert [found.count(name) for name in ("pytest", "raftkit.suite", "execnet")] == [1, 1, 1]


@pytest.mark.parametrize("jobs", ["1", "2"])
def test_a_forked_child_writes_the_trace_of_a_new_python(tmp_path, jobs):
    (tmp_path / "raft.py").write_text((impls_dir() / "reference" / "raft.py").read_text() + REPORTS_ITSELF)
    traces = []
    for name, start in (("forked", ("-m", "raftkit")), ("new", NEW_PYTHONS)):
        done = run(*start, "test", "2A", "--seed", "1", "-j", jobs, "--trace", name, cwd=tmp_path)
        assert done.returncode == 0, done.stdout + done.stderr
        traces.append({file.name: file.read_text() for file in (tmp_path / name).iterdir()})
    assert len(traces[0]) == 3
    assert all("state:" in text for text in traces[0].values())
    assert traces[0] == traces[1]


@pytest.mark.nightly
def test_a_forked_child_that_dies_is_replaced(tmp_path):
    source = (impls_dir() / "reference" / "raft.py").read_text()
    dies = "\n_start = Raft.start\nRaft.start = lambda *arguments: __import__('faulthandler')._sigsegv()\n"
    (tmp_path / "raft.py").write_text(source + dies)
    names = ("TestBasicAgree2B", "TestInitialElection2A", "--seeds", "1,2")
    run("-m", "raftkit", "test", *names, "-j", "1", "--json", "out.json", cwd=tmp_path)
    tests = json.loads((tmp_path / "out.json").read_text())["tests"]
    assert [test["verdict"] for test in tests] == ["passed", "crashed"] * 2
    assert "typer" not in json.dumps(tests)  # the parent's frames are no part of the child's stack
