"""The way of a result: into the ledger, onto the disk, and then to the listener, which shows it.

The results also give the JSON report, for ``run.json`` and ``--json``, and the facts that decide the session's verdict.
The comment above ``SessionOutcome`` has the invariants of that verdict.
"""

from __future__ import annotations

import os
import sys
import time
from collections.abc import Callable
from dataclasses import dataclass, field, replace
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any, Protocol

from raftkit.model import Result, SideFailure
from raftkit.report.checks.check_summary import NO_CHECKS, CheckSummary
from raftkit.report.ending import CommandEnding, ExcusedParts
from raftkit.report.files.json_report import encode_test, json_report
from raftkit.report.files.report_files import ReportFiles
from raftkit.report.reported_result import ReportedResult
from raftkit.report.screen.terminal import is_silenced
from raftkit.runner.repeating.one_version import NOTHING_TESTED, SourceChanged, VersionGuard
from raftkit.runner.repeating.recipe import Recipe
from raftkit.runner.repeating.tested_source import Implementation
from raftkit.sessions.after_verdict import DRAWING, failed_work
from raftkit.sessions.batch.tally.side_failures import reported_side_failure
from raftkit.sessions.saved.failure_folder import write_failure_folder
from raftkit.sessions.saved.history import RUN_FILE
from raftkit.sessions.saved.store import make_run_folder
from raftkit.sessions.test_session.ledger import Ledger, LedgerChanges
from raftkit.sessions.test_session.plan import SessionPlan, Settings
from raftkit.sessions.test_session.records import ResultRecords, has_folder
from raftkit.support.files import AtomicFile
from raftkit.support.output_files import JSON_REPORT, OutputFile
from raftkit.support.paths import RESULT_FILE, relative_path

if TYPE_CHECKING:
    from raftkit.sessions.batch.tally.findings import Findings


class ResultListener(Protocol):
    """Hears of each run twice, both times in the order of the plan. ``ledger.py`` explains the two stages."""

    def on_judged(self, record: ReportedResult) -> None:
        """Take a verdict. A failure has no cause yet."""

    def on_complete(self, record: ReportedResult) -> None:
        """Take a complete result."""


class SessionResults:
    """All that is known about a session's runs.

    There are two ways to write its report. ``write_draft`` keeps the files on disk up to date. ``final_reports.write``
    also writes to pipes, and counts a lost report against the session. The owner of the session calls that at the end.
    """

    def __init__(
        self,
        *,
        settings: Settings,
        plan: SessionPlan,
        tested: Implementation,
        started: float,
        listener: ResultListener,
    ) -> None:
        """Create the session's folder, with a first draft of the report.

        Args:
            tested: The implementation's source, as it was when the session began.
            started: The time at which it began, on the monotonic clock.

        Raises:
            OSError: The file of ``--json`` cannot be written.
        """
        self.settings = settings
        self.guard = VersionGuard(NOTHING_TESTED)
        """The controller replaces it before the first result."""
        self._listener = listener
        self.files = ResultFiles(settings.folder, settings.json)
        self.ledger = Ledger(plan, settings.limits.total_ns)
        self.records = ResultRecords(self.ledger, settings, tested)

        # These two depend on each other: each report states the verdict, and a lost report changes the verdict.
        self.final_reports = ReportFiles(lambda: self.outcome.ending)
        self.outcome: SessionOutcome = SessionOutcome(
            ledger=self.ledger, settings=settings, started=started, lost_reports=self.final_reports.lost
        )

        self._json = SessionJson(self.outcome, self.records)
        if settings.json:
            self.final_reports.add(OutputFile(settings.json, JSON_REPORT), self._json.content)
        self.final_reports.add(AtomicFile(settings.folder / RUN_FILE), self._json.content)
        self.write_draft()

    @property
    def warnings(self) -> list[str]:
        """A sentence for each thing that went wrong outside the tests."""
        return [*self.files.warnings, *self.outcome.all_troubles]

    def add(self, position: int, result: Result, *, awaits_cause: bool) -> None:
        """Take a result from a worker."""
        self._publish(self.ledger.add(position, result, awaits_cause=awaits_cause))

    def add_worker_death(self, position: int, details: str) -> None:
        """End a run whose worker has died."""
        self._publish(self.ledger.add_worker_death(position, details))

    def close(self, *, was_signalled: bool) -> None:
        """Complete the remaining results. Ctrl-C can cut this short, so it may be called again."""
        outcome = self.outcome
        outcome.was_signalled = outcome.was_signalled or was_signalled
        outcome.is_closed = True
        self._publish(self.ledger.close())
        self.records.untraced().save(self.settings.folder)

    def write_draft(self) -> None:
        """Bring ``run.json`` and the file of ``--json`` up to date."""
        # While results come, the next one makes up for a skipped draft. After the last, none would.
        self.files.write_draft(self._json.content, may_skip=not self.outcome.is_closed)

    def note_change(self, change: SourceChanged | None, *, has_stopped_runs: bool = False) -> None:
        """Tell of a changed file. If all tests had their verdicts before, the session's verdict stands."""
        if change is None or self.outcome.change is not None:
            return
        self.outcome.change = change
        if has_stopped_runs:
            self.outcome.troubles.append(f"{change}, so raftkit stopped")
        else:
            self.files.warnings.append(f"{change}; the results are of the old version")

    def _publish(self, changes: LedgerChanges) -> None:
        # The disk comes before the screen, so that a failure that has been reported can be opened.
        self.write_draft()
        complete_records = []
        for position in changes.completed:
            record = self.records.record(position, self.ledger.complete[position])
            complete_records.append(record)
            if has_folder(record.result):
                self.files.write_failure(record, self.records.recipe(position))

        for position in changes.judged:
            self._listener.on_judged(self.records.record(position, self.ledger.judged[position]))
        for record in complete_records:
            self._listener.on_complete(record)

        # Drawing is slow, so it comes last. A failure whose instrumented rerun comes later is drawn then, with its
        # line.
        for record in complete_records:
            is_instrumented_later = self.settings.instruments_later and record.result.verdict.is_failure
            if has_folder(record.result) and not is_instrumented_later:
                self.files.draw_timeline(record)


# The files that are written while tests run, so that they survive a kill: drafts of the report, and failures.

LONG_BYTES = 1 << 18
"""A longer report, which has some hundreds of results, is not written after each of them."""
PAUSE_FACTOR = 10.0
"""After a long report, no draft is written for so many times as long as that one took."""


class ResultFiles:
    """Writes into the session's folder. A file that cannot be written becomes a warning, and the session goes on."""

    def __init__(self, folder: Path, json_path: Path | None) -> None:
        """Create the session's folder."""
        self._folder = folder
        self._next_draft_time = 0.0
        self._draft_files: list[AtomicFile] = []
        self.warnings: list[str] = []

        if json_path is not None:
            json_file = OutputFile(json_path, JSON_REPORT)
            # A pipe can take a report only once, so it gets no drafts.
            if not json_file.is_stream:
                self._draft_files.append(json_file)
        try:
            make_run_folder(folder)
        except OSError as error:
            self.warnings.append(
                f"the run folder cannot be created: {relative_path(str(folder))}: {error.strerror}"
            )
        else:
            self._draft_files.append(AtomicFile(folder / RUN_FILE))

    def write_draft(self, make_report: Callable[[], bytes], *, may_skip: bool = True) -> None:
        """Write the report as it stands.

        A session of many thousand runs would spend its time on this. So a long report is written only now and then, and
        a kill may lose the last few results.
        """
        start_time = time.monotonic()
        if may_skip and start_time < self._next_draft_time:
            return
        report = make_report()
        for file in self._draft_files:
            self._write_or_warn(file.path, partial(file.write, report))

        self._next_draft_time = 0.0
        if len(report) > LONG_BYTES:
            seconds = time.monotonic() - start_time
            self._next_draft_time = start_time + PAUSE_FACTOR * seconds

    def write_failure(self, record: ReportedResult, recipe: Recipe) -> None:
        """Write the result and the recipe of a run that did not pass, beside its trace."""
        folder = self._folder / record.folder
        self._write_or_warn(folder / RESULT_FILE, partial(write_failure_folder, folder, record, recipe))

    def draw_timeline(self, record: ReportedResult) -> None:
        """Write the timeline of a failure into its folder. Ctrl-C must end the whole session, so it is not caught."""
        from raftkit.sessions.batch.record.result_writer import write_timeline  # only failures need it

        try:
            write_timeline(self._folder / record.folder)
        except Exception as error:
            self.warnings.append(failed_work(DRAWING, error))

    def _write_or_warn(self, path: Path, write: Callable[[], None]) -> None:
        try:
            write()
        except OSError as error:
            warning = f"results could not be written to {relative_path(str(path))}: {error.strerror}"
            if warning not in self.warnings:
                self.warnings.append(warning)


# The facts that decide the verdict of a whole session. ``raftkit/report/ending.py`` decides it from them.
#
# The ending is computed anew whenever it is asked for, so a draft of the report and the last screen cannot differ by
# a stale copy. It counts every verdict that has come, even one that the ledger still holds back. Until ``is_closed``,
# it is *incomplete*, so a session that is killed leaves no report of a pass.

_NEEDS_ALL_CHECKS = "the session cannot pass, because the state invariants were not checked to the end"


@dataclass(kw_only=True)
class SessionOutcome:
    """The results of the runs, and everything else that decides how the session ends.

    Attributes:
        started: The time at which the session began, on the monotonic clock.
        lost_reports: A sentence for each report that could not be written. ``ReportFiles`` appends to this list.
        troubles: A sentence for each other reason why the results cannot be trusted.
        change: The first change of the code or of a suite, if one was seen.
        refusal: The reason why the implementation cannot be loaded, or an empty string.
        findings: The findings in runs that passed. None unless ``raftkit test`` has checked their fields.
        was_signalled: Whether Ctrl-C or another signal has ended the runs.
        is_closed: Whether no further result will come.
    """

    ledger: Ledger
    settings: Settings
    started: float
    lost_reports: list[str]
    troubles: list[str] = field(default_factory=list)
    change: SourceChanged | None = None
    refusal: str = ""
    findings: Findings | None = None
    was_signalled: bool = False
    is_closed: bool = False

    @property
    def ending(self) -> CommandEnding:
        """The session's verdict and counts, as they stand now."""
        side_failure = None
        if self.side_failure:
            side_failure = reported_side_failure(
                self.side_failure, self.settings.implementation, self.settings.mode
            )
        ending_of_runs = CommandEnding.of(self.ledger.known.values(), planned=len(self.ledger.plan.runs))
        skipped_in_checks = self.findings.skipped_checks if self.findings else frozenset()
        suspected_in_checks = self.findings.suspicions if self.findings else frozenset()
        return replace(
            ending_of_runs,
            skipped_checks=ending_of_runs.skipped_checks | skipped_in_checks,
            suspicions=ending_of_runs.suspicions | suspected_in_checks,
            fails_on_finding=bool(self.findings and self.findings.fail_command),
            side_failure=side_failure,
            excused_parts=self._excused_parts(),
            troubles=self.all_troubles,
            changed_files=self.change.files if self.change else (),
            refusal=self.refusal,
            was_signalled=self.was_signalled,
            has_lost_output=is_silenced(sys.stdout),
            is_under_way=not self.is_closed,
        )

    @property
    def all_troubles(self) -> tuple[str, ...]:
        """A sentence for each reason why the session cannot pass, even if all of its runs have."""
        check_errors = self.findings.errors if self.findings else []
        return (*self.troubles, *check_errors, *self.lost_reports)

    @property
    def side_failure(self) -> SideFailure | None:
        """The first safety rule that was broken outside the tests."""
        for result in self.ledger.complete.values():
            if result.side_failure:
                return result.side_failure
        return None

    def _excused_parts(self) -> tuple[str, ...]:
        if not self.is_closed:
            return ()
        parts = ExcusedParts()
        for run, result in self.ledger.runs_and_results:
            # The runs that wait are only a sample of their parts. A seed may pick nothing but restarts for them, so
            # it proves nothing if all of them are excused.
            if not run.waits:
                parts.add(result.part, result.verdict, result.inference)
        return parts.sentences()

    @property
    def wall_seconds(self) -> float:
        """The real time since the session began."""
        return time.monotonic() - self.started

    def note_missing_checks(self) -> None:
        """Note that field checks were planned and not made. They might have failed the session."""
        if _NEEDS_ALL_CHECKS not in self.troubles:
            self.troubles.append(_NEEDS_ALL_CHECKS)

    def check_summary(self) -> CheckSummary:
        """Return the summary of the field checks."""
        if not self.findings:
            return NO_CHECKS
        return self.findings.summary(is_kept=os.access(self.settings.folder, os.W_OK))


class SessionJson:
    """Makes the report again and again while the session goes on."""

    def __init__(self, outcome: SessionOutcome, records: ResultRecords) -> None:
        self._outcome = outcome
        self._records = records
        self._encoded_tests: dict[int, tuple[Result, bytes]] = {}
        """For each position, the result that was last encoded, and its JSON. Most do not change between two reports."""

    def content(self) -> bytes:
        """Return the report on all that is known now."""
        outcome = self._outcome
        results = outcome.ledger.known
        return json_report(
            implementation=outcome.settings.implementation,
            seeds=outcome.ledger.plan.seeds,
            ending=outcome.ending,
            wall_seconds=outcome.wall_seconds,
            results=results.values(),
            tests=[self._encode_test(position, result) for position, result in results.items()],
            more=self._defects_and_findings() if outcome.is_closed else None,
        )

    def _encode_test(self, position: int, result: Result) -> bytes:
        encoded_result, text = self._encoded_tests.get(position, (None, b""))
        if encoded_result is not result:
            text = encode_test(self._records.record(position, result))
            self._encoded_tests[position] = result, text
        return text

    def _defects_and_findings(self) -> dict[str, Any]:
        fields: dict[str, Any] = {"defects": [], "findings_in_failed_runs": [], "findings": []}
        checks = self._outcome.check_summary()
        defects = self._records.defects()
        if defects:
            from raftkit.report.checks.finding_text import defects_json  # slow to import

            fields |= defects_json(defects, checks)
        if checks.extent.lines():
            from raftkit.report.checks.finding_text import finding_listing, findings_json  # slow to import

            fields |= findings_json(checks)
            fields["checked_runs"] = checks.runs
            # In a batch, `--json` and run.json describe a finding by different fields. Here one report is both.
            for finding_fields, finding in zip(fields["findings"], checks.findings, strict=True):
                finding_fields |= finding_listing(finding)
        return fields
