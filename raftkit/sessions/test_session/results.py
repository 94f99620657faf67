"""The way of a result: into the ledger, onto the disk, and then to the listener, which shows it."""

from typing import Protocol

from raftkit.model import Result
from raftkit.report.files.report_files import ReportFiles
from raftkit.report.reported_result import ReportedResult
from raftkit.runner.repeating.one_version import NOTHING_TESTED, SourceChanged, VersionGuard
from raftkit.runner.repeating.tested_source import Implementation
from raftkit.sessions.saved.history import RUN_FILE
from raftkit.sessions.test_session.files import ResultFiles
from raftkit.sessions.test_session.json_report import SessionJson
from raftkit.sessions.test_session.ledger import Ledger, LedgerChanges
from raftkit.sessions.test_session.outcome import SessionOutcome
from raftkit.sessions.test_session.plan import SessionPlan
from raftkit.sessions.test_session.records import ResultRecords, has_folder
from raftkit.sessions.test_session.settings import Settings
from raftkit.support.files import AtomicFile
from raftkit.support.output_files import OutputFile
from raftkit.support.output_kinds import JSON_REPORT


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

        # Drawing is slow, so it comes last. A failure that is rerun instrumented later is drawn then, with its line.
        for record in complete_records:
            is_instrumented_later = self.settings.instruments_later and record.result.verdict.is_failure
            if has_folder(record.result) and not is_instrumented_later:
                self.files.draw_timeline(record)
