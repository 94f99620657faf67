"""Past runs as people read them. A run whose report cannot be read is listed as such."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path
from textwrap import wrap

import msgspec

from raftkit.errors import NoSuchRun
from raftkit.explain.server_names import blamed_headline
from raftkit.model import SIMULATOR_VERSION, Blame, Failure, Result, Verdict
from raftkit.model.harshness import Harshness
from raftkit.report.checks.check_summary import CheckSummary, finding_counts
from raftkit.report.checks.finding_text import beside_defects, finding_rate, findings_above
from raftkit.report.defects import Defect, find_defects, with_instrumented_likes
from raftkit.report.ending import Counts, RunVerdict, count_texts, skipped_texts, verdict_word
from raftkit.report.failure.advised_commands import more_lines, with_argument
from raftkit.report.failure.decided import load_decided
from raftkit.report.failure.failure_layout import LABEL_WIDTH, decided_lines, failure_text
from raftkit.report.failure.needs import load_needs
from raftkit.report.failure.server_logs import server_logs
from raftkit.report.failure.short_failure import WHOLE, Detail, cause_and_code, in_short
from raftkit.report.reported_result import ReportedResult
from raftkit.report.screen.last_screen import (
    COLUMNS,
    closing_lines,
    count_rows,
    finding_row,
    shrunk,
    why_command,
)
from raftkit.runner.repeating.recipe import Recipe
from raftkit.sessions.course_tests import gotest_command
from raftkit.sessions.saved.history import (
    AFTER_LOSS,
    RUN_NAME,
    DefectReport,
    FindingReport,
    RunOfDefect,
    RunReport,
    SavedRun,
    TestReport,
)
from raftkit.sessions.saved.store import is_under_way
from raftkit.support.paths import OUTPUT_FILE, relative_path, split_class_name
from raftkit.support.run_names import run_argument
from raftkit.support.text import pluralize, sanitize_line

_HEADINGS = ("run", "when", "verdict", "passed", "virtual s", "seed", "first failure")
_NUMBERS = frozenset({"passed", "virtual s", "seed"})
_GAP = "  "
_INDENT = "    "
_SPARE = frozenset({"when", "virtual s", "seed"})
"""Columns that a narrow terminal does without: a run's id has its time and its seed."""
_WIDE = 120
_MOST_FINDINGS = 6
"""Lines for findings at the end of ``raftkit why``. The failure needs the rest of the screen."""


def runs_table(runs: Sequence[SavedRun], *, last: str = "", width: int | None = None) -> Iterator[str]:
    """Yield the table, one run a line; ``width`` cuts the lines."""
    rows = [_HEADINGS, *(_row(run, last) for run in runs)]
    widths = [max(len(row[column]) for row in rows) for column in range(len(_HEADINGS))]
    for row in rows:
        cells = [
            text.rjust(size) if heading in _NUMBERS else text.ljust(size)
            for text, size, heading in zip(row, widths, _HEADINGS, strict=True)
            if width is None or width >= _WIDE or heading not in _SPARE
        ]
        line = _GAP.join(cells).rstrip()
        yield line if width is None or len(line) <= width else line[: width - 1] + "…"


def _row(run: SavedRun, last: str) -> tuple[str, ...]:
    name = sanitize_line(run_argument(run.path.resolve())) if run.path.is_symlink() else run.id
    name += " *" if run.id == last else ""
    report = run.report
    if report is None:
        return (name, start_time(run), "?", "", "", _seed(run), "its run.json is missing or damaged")
    passed = "{}/{}".format(*report.share_passed)
    return (
        name,
        start_time(run),
        _verdict(run, report),
        passed,
        f"{report.lab_seconds:.1f}",
        _seed(run),
        _first(run, report),
    )


def _first(run: SavedRun, report: RunReport) -> str:
    """The first failure, or else the first finding, and how many more there are. A pass shows its skipped checks."""
    failures, findings = report.failures, report.findings
    if report.side_failure and not failures:
        return report.side_failure.title
    if report.go_test_refusal and not failures:
        return sanitize_line(report.go_test_refusal)
    if findings and not report.failed:
        return sanitize_line(f"{findings[0].label}: {findings[0].reason}{_and_more(len(findings))}")
    if not failures:
        return "".join(skipped_texts(report.skipped_checks))
    more = _and_more(report.failure_count) + (f"; {pluralize(len(findings), 'finding')}" if findings else "")
    folders = [defect.folder for defect in report.defects[:1]]
    first = next((test for test in failures if test.name in folders), failures[0])
    failure = run.load_test(first).failure  # its folder has the latest blame
    return sanitize_line(f"{first.name}: {blamed_headline(first.reason, failure)}{more}")


def _and_more(count: int) -> str:
    return f" (and {count - 1:,} more)" if count > 1 else ""


def _verdict(run: SavedRun, report: RunReport) -> str:
    if report.verdict == RunVerdict.INCOMPLETE:
        if is_under_way(run):
            return "RUNNING"
        return "UNSAVED" if run.is_unsaved else "KILLED"
    return sanitize_line(verdict_word(report.verdict))


def start_time(run: SavedRun) -> str:
    """Return when a run began, in local time."""
    name = RUN_NAME.fullmatch(run.id)
    try:
        began = datetime.strptime(name["stamp"] if name else "", "%Y%m%dT%H%M%SZ")
    except ValueError:
        return "?"
    return began.replace(tzinfo=UTC).astimezone().strftime("%Y-%m-%d %H:%M:%S")


def _seed(run: SavedRun) -> str:
    name = RUN_NAME.fullmatch(run.id)
    return name["seed"] if name else "?"


# --- one run ---


def run_text(run: SavedRun, width: int | None = None) -> Iterator[str]:
    """Yield what a run came to, its failures and its findings; of a test that was named, it alone.

    Raises:
        NoSuchRun: Its report cannot be read.
    """
    report = run.report
    if report is None:
        raise NoSuchRun(
            f"session {run.id}: its run.json is missing or damaged",
            advice=f"ls {relative_path(str(run.path))}",
        )
    yield f"session  {sanitize_line(run.id)}" + (
        f"  ({start_time(run)})" if RUN_NAME.fullmatch(run.id) else ""
    )
    yield f"impl     {sanitize_line(report.implementation)}"
    counts = ["{:,} of {:,} passed".format(*report.share_passed), *count_texts(report.counts)[1:]]
    counts += finding_counts(finding.label for finding in report.findings)
    skipped_checks = report.skipped_checks
    counts += skipped_texts(skipped_checks)
    yield f"verdict  {_verdict(run, report)}  {sanitize_line(', '.join(counts))}"
    if skipped_checks:
        names = sanitize_line(", ".join(skipped_checks))
        yield from wrap(names, COLUMNS, initial_indent="skipped  ", subsequent_indent=" " * len("skipped  "))
    if report.checked and report.checked.rules:
        is_clean = not (report.findings or report.failed)
        yield from (f"checked  {line}" for line in report.checked.lines(is_clean=is_clean))
    elif report.checked_runs:
        found = pluralize(len(report.findings), "finding") if report.findings else "no findings"
        yield f"checked  {found} in {pluralize(report.checked_runs, 'extra run')}"
    yield f"time     {report.lab_seconds:.1f} s virtual, {report.wall_seconds:.1f} s real"
    yield f"folder   {relative_path(str(run.path))}"
    if report.count > len(report.tests):
        yield f"listed   {len(report.tests)} of these runs (only those whose files were kept)"
    yield ""
    yield from report.side_failure.lines(report.schedule) if report.side_failure else ()
    yield from map(sanitize_line, filter(None, (report.go_test_refusal, *report.excused_parts)))
    listed = [test for test in report.tests if run.case in ("", test.name)]
    tests = [run.load_test(test) if test.has_failed else test for test in listed]
    failed = [replace(_record(run, test), folder=test.name) for test in tests if test.has_failed]
    defects = session_defects(report.defects, failed)
    findings = [finding for finding in report.findings if run.case in ("", finding.name)]

    # The failures of a single defect have their whole texts. Several defects end as the run's command did.
    for test in tests:
        yield _test_line(test)
        if test.has_failed and len(defects) == 1:
            yield from _indented_failure(run, test, width)
    for finding in findings:
        yield _finding_line(finding, report.checked_runs)
        record = _record(run, run.load_test(finding))
        if (failed or finding is not findings[0]) and why_command(record):
            yield finding_row(_INDENT, record, width or COLUMNS)
        else:
            yield from _indented_failure(run, run.load_test(finding), width)
    if len(defects) > 1:
        verdicts = Counter(record.result.verdict for record in failed)
        failures = Counts.of(verdicts, excused=0, missing=0)
        more = more_lines(defects[0].shown)
        shown = [_record(run, run.load_test(finding)) for finding in findings]
        above, reminder = beside_defects(CheckSummary(), defects, width or COLUMNS, listed=shown)
        below = [*more, *reminder]
        yield from ("", *above, *closing_lines(defects, failures, below, width, has_counts=False), *below)


def failure_lines(run: SavedRun, width: int | None = None) -> Iterator[str]:
    """Yield all that is known of a named test that did not pass.

    Raises:
        NoSuchRun: Its result cannot be read, or it passed.
    """
    test = run.load_test(TestReport(folder=run.case))
    if test.id == "?":
        raise NoSuchRun(
            f"the result of {run.case} in session {run.id} is missing or damaged", advice=AFTER_LOSS
        )
    if not test.has_failed:
        raise NoSuchRun(f"{run.case} of session {run.id} has no failure to show", advice="raftkit runs show")
    yield f"{sanitize_line(test.id)}  seed {test.seed}  {sanitize_line(test.title)}"
    record = _record(run, test)
    yield from failure_text(record, width, shows_function=True).split("\n")
    if record.result.failure and record.trace:
        for line in server_logs(run.trace_of(test.name), record.result.failure, width):
            yield with_argument(line, record.argument)
    if decided := load_decided(run.path / run.case):
        yield from decided_lines(decided, width)
    elif _is_worth_a_search(test):
        yield f"  {'more':<{LABEL_WIDTH}} {sanitize_line(f'raftkit replay {record.argument} --when-decided')}"
    order = run.cases_to_mend
    if run.case in order[:-1]:
        command = f"raftkit why {run_argument(run.path, order[order.index(run.case) + 1])}"
        yield f"  {'next':<{LABEL_WIDTH}} {sanitize_line(command)}"


def failure_in_short(run: SavedRun, width: int, rows: int) -> list[str]:
    """Return the headline, cause, advice and findings of the failure that ``failure_lines`` shows, in so many rows."""
    record = _record(run, run.load_test(TestReport(folder=run.case)))
    findings = findings_above(record, width, _MOST_FINDINGS)
    rows -= count_rows(findings, width)
    return [*shrunk(lambda detail, _: in_short(record, width, detail), width, rows), *findings]


def explanation_lines(
    folder: Path, margin: int, width: int | None, detail: Detail = WHOLE, *, is_kept: bool = True
) -> list[str]:
    """Return the cause and the code of the failure in a folder; nothing if its line of code is not known."""
    test = SavedRun(folder.parent).load_test(TestReport(folder=folder.name))
    recipe = _recipe(test)
    argument = run_argument(folder.parent, folder.name) if is_kept else None
    return cause_and_code(
        _result(test).failure, recipe.implementation.spec if recipe else "", margin, width, detail, argument
    )


def failure_in(folder: Path) -> Failure | None:
    """Return the failure in a folder, if it can be read."""
    return _result(SavedRun(folder.parent).load_test(TestReport(folder=folder.name))).failure


def drawn_in(folder: Path) -> str:
    """Return the values that the seed has drawn for the test in a folder."""
    return SavedRun(folder.parent).load_test(TestReport(folder=folder.name)).drawn


def blame_in(folder: Path) -> Blame | None:
    """Return whether Raft or the service is blamed for the failure in a folder."""
    failure = failure_in(folder)
    return failure.blame if failure else None


def _is_worth_a_search(test: TestReport) -> bool:
    """Whether no cause is known, and ``--when-decided`` can work."""
    result = _result(test)
    explanation = result.failure.explanation if result.failure else None
    if result.verdict.is_inconclusive or explanation is None or explanation.broken_by:
        return False
    if (recipe := _recipe(test)) is None:
        return False
    file, _ = split_class_name(recipe.implementation.spec)
    return not recipe.mode.isolate and file.endswith(".py")


def _test_line(test: TestReport) -> str:
    verdict = sanitize_line(test.verdict).replace("_", " ").upper()
    line = f"{verdict:<10}  {sanitize_line(test.id)}  seed {test.seed}  {test.lab_seconds:.1f} s virtual"
    return line if test.has_failed else f"{line}  {sanitize_line(test.title)}"


def _finding_line(finding: FindingReport, checked_runs: int) -> str:
    seed = f"seed {finding.seed}"
    if finding.condition or finding.slow_places:
        seed += f" with {(finding.condition or Harshness.INJECTED_PAUSES).words}"
    rate = finding_rate(finding.count, finding.among or checked_runs, checked_runs)
    word = "VIOLATION" if finding.confirmed else "FINDING"
    return f"{word:<10}  {sanitize_line(finding.id)}  {seed}  {rate}"


def _indented_failure(run: SavedRun, test: TestReport, width: int | None) -> Iterator[str]:
    for row in failure_text(_record(run, test), width and width - len(_INDENT)).split("\n"):
        yield f"{_INDENT}{row}".rstrip()


def _record(run: SavedRun, test: TestReport) -> ReportedResult:
    try:
        path = run.trace_of(test.name)
    except NoSuchRun:
        trace = ""
    else:
        trace = relative_path(str(path))
        if not path.with_name("report.html").exists():
            trace += f"   to view: raftkit timeline {run_argument(run.path, test.name)}"
    recipe = _recipe(test)
    result = _result(test)
    return ReportedResult(
        result=result,
        gotest=_gotest(result, recipe),
        needs=load_needs(run.path / test.name),
        repeat=test.repeat,
        simulator_version=_simulator_version(run, recipe),
        argument=run_argument(run.path, test.name) if (run.path / test.name).is_dir() else None,
        trace=trace,
        files=saved_files(run.path / test.name),
        implementation=recipe.implementation.spec if recipe else "",
    )


def _simulator_version(run: SavedRun, recipe: Recipe | None) -> int:
    if recipe is not None:
        return recipe.mode.schedule
    return run.report.schedule if run.report else SIMULATOR_VERSION


def _gotest(result: Result, recipe: Recipe | None) -> str:
    """Return the command for the course's own tests, unless it is one of those that has failed."""
    if result.failure is None or recipe is None or not recipe.suite:
        return ""
    spec = recipe.implementation.spec
    return gotest_command(result.failure.kind, result.id, spec, relative_path(str(Path(spec).parent)))


def _recipe(test: TestReport) -> Recipe | None:
    try:
        return msgspec.convert(test.recipe_json, Recipe)
    except msgspec.ValidationError:
        return None


def saved_files(folder: Path) -> tuple[tuple[str, str], ...]:
    """Return the output and the histories in the folder of a Go package's own test, each with its label."""
    files = [
        ("output", folder / OUTPUT_FILE),
        *(("history", page) for page in sorted(folder.glob("history*.html"))),
    ]
    return tuple((label, relative_path(str(file))) for label, file in files if file.is_file())


def _result(test: TestReport) -> Result:
    known = {verdict.value for verdict in Verdict}
    return Result(
        id=test.id,
        part=test.part,
        title=test.title,
        verdict=Verdict(test.verdict) if test.verdict in known else Verdict.ERROR,
        seed=test.seed,
        reason=test.reason,
        failure=test.failure,
        warnings=test.warnings,
        drawn=test.drawn,
    )


def session_defects(stored: Sequence[DefectReport], records: Sequence[ReportedResult]) -> list[Defect]:
    """Return the defects of a run's failures, the one to start with first.

    The folders alone do not say which failure had the instrumented rerun in place of which, so the stored groups come
    first. Failures that they do not list are grouped anew: those of a killed run, for example.
    """
    ungrouped = {RunOfDefect(record.result.id, record.result.seed): record for record in records}
    defects = []
    for report in stored:
        own = [ungrouped.pop(run) for run in report.tests if run in ungrouped]
        if own:
            own.sort(key=lambda record: record.folder != report.folder)
            defects.append(Defect(own, [ungrouped.pop(run) for run in report.likely if run in ungrouped]))
    defects += find_defects(with_instrumented_likes([*ungrouped.values()]))

    # A bare `raftkit why` opens the first stored defect, so that one must be shown.
    first_folders = [report.folder for report in stored[:1]]
    defects.sort(key=lambda defect: not any(record.folder in first_folders for record in defect.records))
    return defects
