"""What a command says of its checked runs and its findings."""

from collections.abc import Sequence
from typing import Any

from raftkit.explain.server_names import short_headline
from raftkit.model import INVARIANT_VIOLATION
from raftkit.model.harshness import Harshness
from raftkit.report.checks.check_summary import UNCONFIRMED, VIOLATION, CheckSummary, ReportedFinding
from raftkit.report.defects import Defect, defect_key, findings_in
from raftkit.report.failure.advised_commands import more_lines
from raftkit.report.failure.short_failure import (
    WHOLE,
    Detail,
    headline,
    rows_below_title,
    short_place,
    short_report,
    shown_finding,
)
from raftkit.report.failure.source_listing import line_style
from raftkit.report.files.places import report_json
from raftkit.report.reported_result import ReportedResult
from raftkit.report.screen.folding import wrap_words
from raftkit.report.screen.last_screen import (
    ROWS,
    count_rows,
    finding_description,
    finding_row,
    shrunk,
    why_command,
)
from raftkit.support.text import format_count, pluralize, sanitize_line, shorten

LABEL = "finding: "
"""Before a finding in a run that has failed anyway. Nobody tries to confirm that one."""
LONGEST_HEADLINE = 100
MOST_REMINDERS = 2
"""Rows that findings take from the report of the first defect."""


def finding_reason(finding: ReportedFinding) -> str:
    """Return ``S2 became leader with too few votes (election.go:88)``."""
    failure, what = finding.record.failure, shorten(headline(finding.record), LONGEST_HEADLINE)
    # After Ctrl-C, a finding may have only its kind and its summary.
    is_broken_rule = failure.kind == INVARIANT_VIOLATION or failure.any_evidence.rule_broken_ns is not None
    if not (is_broken_rule or finding.is_from_suite) and not (failure.code and failure.code.headline):
        # Injected pauses excuse a run that is only late. So one that reaches the limit and counts was proved to be
        # stuck.
        is_stuck = finding.condition is not None and failure.kind == "TestLimitExceeded"
        what = "an extra run got stuck" if is_stuck else f"an extra run failed: {what}"
    place = short_place(failure)
    return f"{what} ({place})" if place else what


def finding_sentence(finding: ReportedFinding) -> str:
    """Return ``The course's test passed, but S2 became leader with too few votes (election.go:88).``"""
    when = "" if finding.condition is None else f"with {finding.condition.words}, "
    when = "with a crash after a save, " if finding.needs_crash else when
    test = "The course's test" if finding.is_gotest else sanitize_line(finding.record.result.id)
    return f"{test} passed, but {when}{finding_reason(finding)}."


def finding_title(finding: ReportedFinding) -> str:
    """Return the sentence behind ``safety violation:`` or ``unconfirmed finding:``."""
    return f"{finding.label}: {finding_sentence(finding)}"


def finding_rate(count: int, among: int, checked_runs: int) -> str:
    """Return ``in 20 of 45 checked runs``. A run that only the tester has judged is no checked run."""
    if among <= checked_runs:
        return f"in {format_count(count)} of {pluralize(among, 'checked run')}"
    return f"in {format_count(count)} of {pluralize(among, 'extra run')} that raftkit added"


def finding_head(finding: ReportedFinding, width: int, runs: int | None = None) -> list[str]:
    """Return the sentence. Once the number of checked ``runs`` is final, also say how often it has happened."""
    rate = (
        ""
        if runs is None
        else f"This happened {finding_rate(finding.count, finding.among, 0 if finding.is_from_suite else runs)}."
    )
    return wrap_words(f"{finding_title(finding)} {rate}".rstrip(), width, subsequent_indent="  ")


def finding_report(finding: ReportedFinding, runs: int, width: int, detail: Detail = WHOLE) -> list[str]:
    """Return all that a summary says of a finding."""
    failure = finding.record.failure
    head_has_title = failure.kind == INVARIANT_VIOLATION and short_headline(
        failure.summary
    ) in finding_sentence(finding)
    return [
        *finding_head(finding, width, runs),
        *short_report(finding.record, width, detail, has_title=not head_has_title),
        *more_lines(finding.record),
    ]


def closing_findings(
    found: Sequence[ReportedFinding], runs: int, below: Sequence[str], width: int, *, is_verbose: bool = False
) -> list[str]:
    """Return a line for each other finding, and the report of the first, which fits a screen with ``below``."""
    first, *others = found
    above: list[str] = []
    for finding in others:
        if is_verbose or not why_command(finding.record):
            above += [*finding_report(finding, runs, width), ""]
    if others:
        above.append("other findings:")
    listed = [finding_row(f"  {_short_label(finding)}", finding.record, width) for finding in others]
    closing = shrunk(
        lambda detail, _: finding_report(first, runs, width, detail),
        width,
        ROWS - count_rows(below, width),
        count_rows(listed, width),
    )
    return [*above, *listed, *closing]


def _short_label(finding: ReportedFinding) -> str:
    return "violation: " if finding.is_confirmed else "unconfirmed: "


def beside_defects(
    checks: CheckSummary,
    defects: Sequence[Defect],
    width: int,
    *,
    is_verbose: bool = False,
    listed: Sequence[ReportedResult] = (),
) -> tuple[list[str], list[str]]:
    """Return the lines on findings that stand above the defects, and those below. Each finding has one line.

    Args:
        listed: Findings that the caller has already listed.
    """
    failed = {defect_key(defect.shown) for defect in defects}
    above: list[str] = []
    # A finding at a defect's line needs no second report. But the last line counts it, so it is listed, after the rest.
    of_passed_runs = sorted(checks.findings, key=lambda finding: defect_key(finding.record) in failed)
    for finding in of_passed_runs:
        is_known = defect_key(finding.record) in failed
        if not is_known and (is_verbose or not why_command(finding.record)):
            above += [*finding_report(finding, checks.runs, width), ""]

    rows = [finding_row(_short_label(finding), finding.record, width) for finding in of_passed_runs]
    in_report = shown_finding(defects[0].shown.failure) if defects else None
    for record in findings_in(defects, [*listed, *(finding.record for finding in checks.findings)]):
        if in_report and record.failure.code == in_report.code:
            continue
        rows.append(finding_row(LABEL, record, width))
        if is_verbose or not why_command(record):
            above += [*failed_run_report(record, width), ""]

    if len(rows) <= MOST_REMINDERS:
        return above, rows
    below, rest = rows[: MOST_REMINDERS - 1], rows[MOST_REMINDERS - 1 :]
    return [*above, *rest], [*below, f"{LABEL}{len(rest)} more; see above"]


def findings_above(record: ReportedResult, width: int, most: int) -> list[str]:
    """Return a heading and up to ``most`` lines for the findings in a full report that has scrolled away."""
    lines = [f"  {finding_description(each, width)}" for each in findings_in([Defect([record])])]
    if not lines:
        return []
    heading = "1 finding; its report is above:"
    if len(lines) > 1:
        heading = f"{len(lines)} findings; their reports are above:"
    if len(lines) > most:
        lines[most - 1 :] = [f"  and {len(lines) - most + 1} more"]
    return [heading, *lines]


def failed_run_report(record: ReportedResult, width: int) -> list[str]:
    """Return the report of a finding in a run that has failed."""
    test = sanitize_line(record.result.id)
    sentence = (
        f"{headline(record)} ({short_place(record.failure)}). {test} may have failed for another reason."
    )
    return [
        *wrap_words(sentence, width, initial_indent=LABEL, subsequent_indent="  "),
        *rows_below_title(record, width),
        f"  repeat  {sanitize_line(record.repeat)}",
    ]


def with_style(text: str) -> tuple[str, str]:
    """Return a line of a finding with its colour."""
    if text.startswith((VIOLATION, "violation: ")):
        return text, "bold red"
    return text, "bold yellow" if text.startswith((LABEL, UNCONFIRMED, "unconfirmed: ")) else line_style(text)


def finding_listing(finding: ReportedFinding) -> dict[str, Any]:
    """Return a finding for ``run.json``. That says enough even if the batch ends before it writes the folder."""
    record = finding.record
    return {
        "id": record.result.id,
        "verdict": record.result.verdict.value,
        "reason": finding_reason(finding),
        "confirmed": finding.is_confirmed,
        "seed": record.result.seed,
        "repeat": record.repeat,
        "folder": finding.folder,
        "count": finding.count,
        "among": finding.among,
        "slow_places": finding.has_injected_pauses,
        **_condition_json(finding),
    }


def _condition_json(finding: ReportedFinding) -> dict[str, str]:
    """Name a harsh condition that is not the usual one."""
    if finding.condition in (None, Harshness.INJECTED_PAUSES):
        return {}
    return {"condition": str(finding.condition)}


def defects_json(defects: Sequence[Defect], checks: CheckSummary) -> dict[str, Any]:
    """Return the fields of a JSON report on the runs that have failed."""
    return {
        "defects": [each.as_json() for each in defects],
        "findings_in_failed_runs": [
            {"test": each.result.id, "seed": each.result.seed, **report_json(each, "warning")}
            for each in findings_in(defects, [each.record for each in checks.findings])
        ],
    }


def findings_json(checks: CheckSummary) -> dict[str, Any]:
    """Return the fields of a JSON report."""
    return {
        "checked": checks.extent.as_json(),
        "findings": [
            {
                "summary": finding_sentence(each),
                "confirmed": each.is_confirmed,
                "count": each.count,
                "among": each.among,
                "test": each.record.result.id,
                "seed": each.record.result.seed,
                "slow_places": each.has_injected_pauses,
                **_condition_json(each),
                "folder": each.record.folder,
                **report_json(each.record, "error" if each.is_confirmed else "warning"),
            }
            for each in checks.findings
        ],
    }
