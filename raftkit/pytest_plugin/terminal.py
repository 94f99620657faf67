"""What raftkit adds to the output of plain pytest.

The controller imports this module in every project, so each function imports what it needs.
"""

from __future__ import annotations

import contextlib
from typing import TYPE_CHECKING, Any

import pytest

from raftkit.support.installation import pasteable
from raftkit.support.workflow_commands import escape_commands

if TYPE_CHECKING:
    from raftkit.report.reported_result import ReportedResult
    from raftkit.runner.request import LogEvent
    from raftkit.sessions.test_session.results import SessionResults

WHOLE_RUN = "raftkit::the whole run"


def total_limit_report(record: ReportedResult) -> pytest.TestReport:
    """Return a report of a failure, for the run in which the total limit was reached."""
    from raftkit.report.failure.failure_layout import failure_text

    name = f"total limit in {record.folder}"
    return pytest.TestReport(
        nodeid=f"raftkit::{name}",
        location=("raftkit", None, name),
        keywords={},
        outcome="failed",
        longrepr=escape_commands(pasteable(failure_text(record))),
        when="call",
    )


def change_report(text: str) -> pytest.TestReport:
    """Return a report of an error, for a session that a changed file has stopped. Its other runs are only skipped."""
    return pytest.TestReport(
        nodeid=WHOLE_RUN,
        location=("raftkit", None, "the whole run"),
        keywords={},
        outcome="failed",
        longrepr=escape_commands(text),
        when="teardown",  # pytest counts a failure in this phase as an error
    )


def print_log_line(config: pytest.Config, event: LogEvent) -> None:
    """Print a line that the implementation has logged, although pytest captures the output of a running test."""
    from raftkit.report.screen.console import log_line

    terminal_reporter = config.pluginmanager.get_plugin("terminalreporter")
    if terminal_reporter is None:
        return
    line = log_line(event.at_ns, event.author, event.topic, event.text, event.fields)
    capture_manager = config.pluginmanager.get_plugin("capturemanager")
    with contextlib.ExitStack() as stack:
        if capture_manager is not None:
            stack.enter_context(capture_manager.global_and_fixture_disabled())
        terminal_reporter.ensure_newline()
        terminal_reporter.write_line(escape_commands(line))


def print_summary(terminal_reporter: Any, results: SessionResults) -> None:
    """Print the table, the skipped checks, the warnings, the defects if there are several, and the verdict."""
    from raftkit.report.checks.unchecked import UncheckedSummary
    from raftkit.report.checks.warning_summary import WarningSummary
    from raftkit.report.screen.console import last_line, table

    plan = results.ledger.plan
    run_results = list(results.ledger.complete.values())
    ending = results.outcome.ending
    verdict_line = last_line(
        ending, run_results, results.settings.title, plan.seeds_phrase, results.outcome.wall_seconds
    )

    lines = table(run_results, plan.runs_by_part(), ending)
    lines.append("")
    lines += UncheckedSummary(result.not_judged for result in run_results).lines()
    lines += WarningSummary(result.remarks for result in run_results).lines()
    lines += ending.notes
    lines += [f"warning: {text}" for text in results.warnings]
    defects = results.records.defects()
    if len(defects) > 1:
        # pytest has printed every failure, but not which one to fix first.
        from raftkit.report.screen.last_screen import closing_lines

        lines += closing_lines(defects, ending.counts, [verdict_line])
    lines.append(verdict_line)

    terminal_reporter.section("raftkit")
    for line in lines:
        terminal_reporter.write_line(escape_commands(pasteable(line)))
