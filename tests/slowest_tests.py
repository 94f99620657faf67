"""Ends a run with the quick tests that have grown costly, and a long one also with its slowest tests. It fails none.

pytest's own ``--durations`` shows real time, which says little on a busy machine. CPU time includes the processes that
a test has started.
"""

import json
from collections import Counter
from collections.abc import Generator
from pathlib import Path

import pytest

from raftkit.support.processes.stats import command_cpu_seconds

COSTLY_SECONDS = 4.0
"""Far above what a quick test should need: the first one of a worker also pays for imports and shared processes."""
ROWS = 10
SHORTEST_RUN_SECONDS = 60
"""A run of a few files gets no report."""


def costly_lines(seconds_by_quick_test: Counter[str]) -> list[str]:
    """Name the costly ones of these tests, and say what to do."""
    costly = [each for each in seconds_by_quick_test.most_common() if each[1] > COSTLY_SECONDS]
    if not costly:
        return []
    return [
        f"These quick tests took more than {COSTLY_SECONDS:g} s of CPU time:",
        *(f"{seconds:7.1f} s  {test}" for test, seconds in costly),
        "That is no failure, and a first run also has to fill Go's cache. If a test is",
        "named again, make it cheaper as tests/README.md says, or add @pytest.mark.slow.",
    ]


def report_lines(seconds_by_test: Counter[str]) -> list[str]:
    """Return the report for tests by their node ids; it is empty after a short run."""
    if seconds_by_test.total() < SHORTEST_RUN_SECONDS:
        return []
    seconds_by_file = Counter[str]()
    for test, seconds in seconds_by_test.items():
        seconds_by_file[test.partition("::")[0]] += seconds
    return [
        "The slowest files:",
        *(f"{seconds:7.1f} s  {file}" for file, seconds in seconds_by_file.most_common(ROWS)),
        "The slowest tests:",
        *(f"{seconds:7.1f} s  {test}" for test, seconds in seconds_by_test.most_common(ROWS)),
        f"All {len(seconds_by_test):,} tests took {seconds_by_test.total():,.0f} s. "
        "tests/README.md says how to make a test cheaper, and when to mark it slow.",
    ]


class CpuTimes:
    """A pytest plugin. Each worker measures its tests, and the controller adds up their reports.

    Args:
        times_file: Gets the seconds of each test, by its node id.
    """

    def __init__(self, times_file: Path | None = None) -> None:
        self._times_file = times_file
        self._began_at = 0.0
        self._seconds_by_test = Counter[str]()
        self._seconds_by_quick_test = Counter[str]()
        self._has_slow_tests = False

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_setup(self) -> None:
        self._began_at = command_cpu_seconds()

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_makereport(
        self, item: pytest.Item
    ) -> Generator[None, pytest.TestReport, pytest.TestReport]:
        report = yield
        if report.when == "teardown":  # pytest-xdist sends all attributes of a report
            report.cpu_seconds = command_cpu_seconds() - self._began_at
            report.marks = [mark.name for mark in item.iter_markers()]
        return report

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        if report.when != "teardown":
            return
        self._seconds_by_test[report.nodeid] += report.cpu_seconds
        if "slow" in report.marks:
            self._has_slow_tests = True
        elif "smoke" not in report.marks:
            self._seconds_by_quick_test[report.nodeid] += report.cpu_seconds

    def pytest_sessionfinish(self, session: pytest.Session) -> None:
        is_worker = hasattr(session.config, "workerinput")
        if self._times_file and not is_worker:
            self._times_file.write_text(json.dumps(self._seconds_by_test), encoding="utf-8")

    def pytest_terminal_summary(self, terminalreporter: "pytest.TerminalReporter") -> None:
        slowest = report_lines(self._seconds_by_test) if self._has_slow_tests else []
        if lines := slowest + costly_lines(self._seconds_by_quick_test):
            terminalreporter.section("CPU time")
            terminalreporter.line("\n".join(lines))
