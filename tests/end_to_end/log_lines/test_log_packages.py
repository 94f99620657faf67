"""A package that logs or prints changes no run, whatever it is called. Other packages run like the Raft's own code."""

import sys
from collections.abc import Iterator
from pathlib import Path

import pytest
from harmless_edits import ROOT, events_of

from raftkit.model import Limits, RunMode, Verdict
from raftkit.runner import RunRequest
from raftkit.runner.deciding_run import run_and_explain

pytestmark = pytest.mark.slow

RAFT = (ROOT / "bench/ordinary_raft.py").read_text()
HANDLER = "        reply = AppendEntriesReply()\n"
SUITE = """
part: logs
title: logs
slow_places: {slow_places}
tests:
  TestLeader: {{title: a leader, servers: 3, steps: [check_one_leader, sleep: 1s]}}
"""
BUSY_PRINTER = """
import multiprocessing
import random
import sys
import threading
import types

import counting_dependency

lock = threading.RLock()
state = threading.local()


class Printer:
    def show(self, text):
        with lock:
            state.text = text + str(random.random()) + str(counting_dependency.count())
            for _ in range(2_000):
                pass
            sys.stdout.write(state.text + "\\n")
"""
TERMINAL = """
is_terminal = sys.stdout.isatty()
lock = multiprocessing.RLock()


class Replacement(types.ModuleType):
    pass


replacement = Replacement(__name__)
vars(replacement).update(vars(sys.modules[__name__]), Shown=Printer)
sys.modules[__name__] = replacement
"""
PACKAGES = {
    "counting_dependency": "import threading\nlock = threading.Lock()\ndef count():\n    with lock: return 1\n",
    "terminal_printer": BUSY_PRINTER + TERMINAL,
    "plain_helper": BUSY_PRINTER,
    "helper_with_colours": BUSY_PRINTER + "is_terminal = sys.stdout.isatty()\n",
    "pickler_with_colours": BUSY_PRINTER + "is_terminal = sys.stdout.isatty()\n",
    "server_with_colours": BUSY_PRINTER + "is_terminal = sys.stdout.isatty()\ndef run(at): at.listen()\n",
    "raft_with_colours": BUSY_PRINTER + "is_terminal = sys.stdout.isatty()\ndef append_entries(): pass\n",
}
SUMMARIES = {
    "terminal_printer": "Pretty output for the terminal",
    "plain_helper": "Logging made easy",
    "pickler_with_colours": "Serializes a write-ahead log",
    "server_with_colours": "A server with colourful logging",
    "raft_with_colours": "Consensus with colourful logging",
}
LINES = {
    "unknown": ("from terminal_printer import Shown\nprinter = Shown()", "printer.show('marker')"),
    "rich": ("from rich.console import Console\nconsole = Console()", "console.log('[red]marker', args)"),
    "click": ("import click", "click.secho('marker', fg='red')"),
    "loguru": ("from loguru import logger", "logger.info('marker {}', args.Term)"),
}


@pytest.fixture(scope="module", autouse=True)
def installed_packages(tmp_path_factory: pytest.TempPathFactory) -> Iterator[None]:
    folder = tmp_path_factory.mktemp("packages")
    for name, source in PACKAGES.items():
        (folder / f"{name}.py").write_text(source)
    for name, summary in SUMMARIES.items():
        (info := folder / f"{name}-1.0.dist-info").mkdir()
        (info / "METADATA").write_text(f"Name: {name.replace('_', '-')}\nVersion: 1.0\nSummary: {summary}\n")
    sys.path.append(str(folder))
    yield
    sys.path.remove(str(folder))


def run(folder: Path, set_up: str, line: str, way: str = "plain") -> list[str]:
    """Run a Raft with a line in a handler, and return its trace without the log lines."""
    source = RAFT.replace("import pickle\n", f"import pickle\n{set_up}\n")
    (folder / "raft.py").write_text(source.replace(HANDLER, f"        {line}\n{HANDLER}"))
    (folder / "short.yaml").write_text(SUITE.format(slow_places=str(way == "slow places").lower()))
    request = RunRequest(
        suite=str(folder / "short.yaml"),
        test="TestLeader",
        implementation=str(folder / "raft.py"),
        seed=1,
        limits=Limits(),
        trace_file=str(folder / "trace.jsonl"),
        mode=RunMode(race=way == "race"),
    )
    result = run_and_explain(request)
    assert result.verdict is Verdict.PASSED, result.failure
    assert ("marker" in (folder / "trace.jsonl").read_text()) == ("marker" in line)
    return events_of(folder / "trace.jsonl")[0]


@pytest.mark.parametrize("way", ["plain", "slow places", "race"])
@pytest.mark.parametrize("package", LINES)
def test_a_line_of_a_package_changes_no_run(tmp_path: Path, package: str, way: str) -> None:
    assert run(tmp_path, *LINES[package], way) == run(tmp_path, "", "# nothing", way)


@pytest.mark.parametrize("package", [*PACKAGES][2:])
def test_the_code_of_another_package_still_takes_time(tmp_path: Path, package: str) -> None:
    set_up = f"import {package}\nprinter = {package}.Printer()"
    assert run(tmp_path, set_up, "printer.show('marker')") != run(tmp_path, set_up, "# nothing")
