"""The bench counts all processes of a command, refuses failed commands, and can write its page."""

import importlib
import subprocess
import sys
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[2]
LEAVES_AN_ORPHAN = """
import os, time
if os.fork() == 0:
    while time.process_time() < 0.3:
        pass
"""


def in_bench(code: str, *arguments: str) -> "subprocess.CompletedProcess[str]":
    """Use another process, because a measurement reaps all children of its caller."""
    command = [sys.executable, "-c", code, *arguments]
    return subprocess.run(command, cwd=ROOT / "bench", capture_output=True, text=True, check=False)


def measure(program: str) -> "subprocess.CompletedProcess[str]":
    code = "import sys, cost; print(cost.cost_of([sys.executable, '-c', sys.argv[1]], '.').cpu_seconds)"
    return in_bench(code, program)


@pytest.mark.slow
@pytest.mark.skipif(sys.platform != "linux", reason="only Linux lets a process adopt orphans")
def test_a_process_that_outlives_the_command_is_counted():
    assert float(measure(LEAVES_AN_ORPHAN).stdout) >= 0.29


@pytest.mark.slow
def test_a_failed_command_gives_no_figure():
    done = measure("print('no leader'); raise SystemExit(3)")
    assert (done.returncode, done.stdout) == (1, "")
    assert done.stderr.startswith("no leader\n")
    assert done.stderr.endswith("exit code 3\n")


@pytest.mark.slow
def test_the_time_until_a_line_ends_at_that_line_and_needs_it():
    code = "import sys, cost; print(cost.seconds_until('FAILED', [sys.executable, '-uc', sys.argv[1]], '.'))"
    assert (
        0.2
        <= float(in_bench(code, "import time; time.sleep(0.2); print('FAILED'); time.sleep(60)").stdout)
        < 60
    )
    assert in_bench(code, "print('Passed')").stderr.endswith("did not print FAILED\n")


def test_each_table_has_its_place_on_the_page(monkeypatch):
    monkeypatch.syspath_prepend(ROOT / "bench")
    bench = importlib.import_module("bench")
    page = (ROOT / "docs/bench.md").read_text()
    prose = [line for line in page.splitlines() if not line.startswith("|")]
    for heading, _ in bench.TABLES.values():
        page = bench.with_table(page, heading, [["a", "b"], ["c", "1"]])
    assert page.count("\n\n| a | b |\n| --- | --: |\n| c | 1 |\n\n") == len(bench.TABLES)
    assert [line for line in page.splitlines() if not line.startswith("|")] == prose
    with pytest.raises(SystemExit, match="no table under the heading Method"):
        bench.with_table(page, "Method", [["a"]])


def test_the_readme_has_the_figures_of_the_page(monkeypatch):
    monkeypatch.syspath_prepend(ROOT / "bench")
    bench = importlib.import_module("bench")
    readme, page = (ROOT / "README.md").read_text(), (ROOT / "docs/bench.md").read_text()
    assert bench.with_figures(readme, page) == readme
    page = bench.with_table(page, "Go labs", [["command"], [f"`raftkit {bench.LAB}`", "28", "123.4"]])
    assert "[123.4 s in Go]" in bench.with_figures(readme, page)
    with pytest.raises(SystemExit, match="no figure for the section python-labs"):
        bench.with_figures("", page)


@pytest.mark.nightly
def test_the_ordinary_raft_passes_and_is_measured(tmp_path):
    code = "import sys, bench; print(*bench.Lab(sys.argv[1], bench.ORDINARY).test_row('test TestPersist12C'))"
    done = in_bench(code, str(tmp_path))
    assert done.returncode == 0, done.stderr
    tests, virtual_seconds, cpu_seconds = map(float, done.stdout.split())
    assert tests == 1
    assert virtual_seconds > 0
    assert cpu_seconds > 0
