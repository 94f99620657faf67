"""A batch as its live page shows it. The texts are those of the terminal, so that the two cannot disagree."""

from textwrap import dedent

from raftkit.report.checks.finding_text import finding_title
from raftkit.report.failure.advised_commands import advised_commands
from raftkit.report.failure.needs import needs_row
from raftkit.report.failure.short_failure import LABEL_WIDTH, rows_below_title
from raftkit.report.reported_result import ReportedResult
from raftkit.sessions.batch.tally.counts import RunCount, rate_text
from raftkit.sessions.batch.tally.progress import RunProgress
from raftkit.sessions.batch.views.live_page import PageProblem, PageProgress, PageRow, PageTest
from raftkit.sessions.batch.views.summary import (
    failure_title,
    left_lines,
    note_lines,
    progress_text,
    tests_of,
)
from raftkit.support.text import format_duration, sanitize_line

_LISTINGS = ("code", "waits", "fields", "values", "output")
"""Rows whose lines must stay as they are. The browser wraps the others to its own width."""


def page_state(progress: RunProgress, *, is_explaining: bool = False, is_over: bool = False) -> PageProgress:
    """Return the state for the page. The defects and the findings have the order of the last screen."""
    found, tally = progress.find_defects(), progress.tally
    problems = []
    for defect in found.defects:
        shown, *others = found.symptoms(defect)
        title = failure_title(shown.broke, defect.shown.failure.blame)
        where = [tests_of(shown), *(f"also {group.count} × {failure_title(group.broke)}" for group in others)]
        problems.append(_problem(progress, defect.shown, title, shown.count, "; ".join(where)))
    findings = [
        _problem(progress, each.record, finding_title(each), each.count, f"first in {each.record.result.id}")
        for each in progress.list_findings()
    ]
    counts = [*tally.tests.items(), *([("all", tally.all)] if len(tally.tests) > 1 else [])]
    return PageProgress(
        title=progress.spec.titles[0],
        done=progress.done,
        total=progress.planner.size,
        failed=tally.all.failed,
        seconds_left=progress.seconds_left,
        problems=problems,
        checked=progress.findings.runs,
        findings=findings,
        tests=[_test(name, count) for name, count in counts],
        pace=f"After {format_duration(progress.seconds)}: {progress_text(progress)}; {progress.spec.seeds_text}",
        notes=[
            *(f"warning: {sanitize_line(text)}" for text in progress.run_warnings.texts),
            *(text for text, _ in (*note_lines(progress), *(left_lines(progress) if is_over else ()))),
        ],
        is_explaining=is_explaining,
        verdict=progress.ending.word if is_over else "",
        folder=progress.folder if progress.is_kept else None,
        is_final=is_over,
    )


def _test(name: str, count: RunCount) -> PageTest:
    return PageTest(
        name=name,
        runs=count.made,
        failed=count.failed,
        inconclusive=sum(count.unjudged.values()),
        mean_seconds=count.mean_lab_seconds,
        slowest_seconds=count.slowest_ns / 1e9,
        rate=rate_text(count.rate),
    )


def _problem(
    progress: RunProgress, record: ReportedResult, title: str, count: int, where: str
) -> PageProblem:
    return PageProblem(
        title=title,
        count=count,
        where=where,
        repeat=record.repeat,
        folder=progress.folder / record.folder if record.trace else None,
        rows=_rows(record),
        commands=advised_commands(record),
    )


def _rows(record: ReportedResult) -> list[PageRow]:
    """Return the rows of the short report. A label begins in its third column, and further lines are indented."""
    blocks: list[tuple[str, list[str]]] = []
    for line in rows_below_title(record, None):
        if line[2:3].isalpha() or not blocks:
            blocks.append((line[: LABEL_WIDTH + 2].strip(), [line[LABEL_WIDTH + 2 :].strip()]))
        else:
            blocks[-1][1].append(line)
    rows = [
        PageRow(label, [first, *dedent("\n".join(rest)).splitlines()], is_listing=True)
        if label in _LISTINGS
        else PageRow(label, [first, *map(str.strip, rest)])
        for label, (first, *rest) in blocks
    ]
    label, needs = needs_row(record.needs, record.result.drawn)
    return [*rows, PageRow(label, [needs])] if needs else rows
