"""Ends a long run with the tests and files that took the most CPU time, so that ``make test`` stays short.

pytest's own ``--durations`` shows real time, which says little on a busy machine. CPU time includes the processes that
a test has started. A process counts when it ends, so one that a whole file shares counts for the file's last test.
"""

import os
from collections import Counter
from collections.abc import Generator

import pytest
from raftkit_command import commands_cpu_seconds

ROWS = 10
SHORTEST_RUN_SECONDS = 60
"""A run of a few files gets no report."""


def cpu_seconds() -> float:
    """Return the CPU time of this process, and of all that it has started and that have ended."""
    own_user, own_system, children_user, children_system, _ = os.times()
    return own_user + own_system + children_user + children_system + commands_cpu_seconds()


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
    """A pytest plugin. Each worker measures its tests, and the controller adds up their reports."""

    def __init__(self) -> None:
        self._began_at = 0.0
        self._seconds_by_test = Counter[str]()

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_setup(self) -> None:
        self._began_at = cpu_seconds()

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_makereport(self) -> Generator[None, pytest.TestReport, pytest.TestReport]:
        report = yield
        if report.when == "teardown":
            report.cpu_seconds = (
                cpu_seconds() - self._began_at
            )  # pytest-xdist sends all attributes of a report
        return report

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        self._seconds_by_test[report.nodeid] += getattr(report, "cpu_seconds", 0.0)

    def pytest_terminal_summary(self, terminalreporter: "pytest.TerminalReporter") -> None:
        if lines := report_lines(self._seconds_by_test):
            terminalreporter.section("CPU time")
            terminalreporter.line("\n".join(lines))
