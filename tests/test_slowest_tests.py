"""The report at the end of ``make test``."""

import subprocess
import sys
from collections import Counter

from raftkit_command import run_raftkit
from slowest_tests import costly_lines, report_lines

from raftkit.support.processes.stats import command_cpu_seconds, descendants_cpu_seconds


def test_files_and_tests_are_listed_with_the_slowest_first() -> None:
    lines = report_lines(Counter({"a.py::one": 30.0, "b.py::two": 25.0, "b.py::three": 20.0}))
    assert [line.split() for line in lines if line.startswith(" ")] == [
        ["45.0", "s", "b.py"],
        ["30.0", "s", "a.py"],
        ["30.0", "s", "a.py::one"],
        ["25.0", "s", "b.py::two"],
        ["20.0", "s", "b.py::three"],
    ]
    assert lines[-1].startswith("All 3 tests took 75 s.")


def test_only_costly_quick_tests_are_named() -> None:
    lines = costly_lines(Counter({"a.py::cheap": 0.1, "a.py::grown": 9.0}))
    assert [line.split() for line in lines if line.startswith(" ")] == [["9.0", "s", "a.py::grown"]]
    assert costly_lines(Counter({"a.py::cheap": 0.1})) == []


def test_a_short_run_gets_no_report() -> None:
    assert report_lines(Counter({"a.py::one": 30.0})) == []


def test_the_time_of_a_child_process_counts() -> None:
    before = command_cpu_seconds()
    subprocess.run([sys.executable, "-c", "import time\nwhile time.process_time() < 0.2: pass"], check=True)
    assert command_cpu_seconds() - before > 0.15


def test_the_time_of_a_forked_command_counts() -> None:
    before = descendants_cpu_seconds()
    assert run_raftkit("suites", "list", "2A").returncode == 0
    assert descendants_cpu_seconds() > before
