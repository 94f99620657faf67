"""The way of a result through the controller: into the ledger, onto the disk, and then to the reporters."""

from pathlib import Path

import pytest

from raftkit.pytest_plugin.handover import chosen_runs, decisions, settings
from raftkit.pytest_plugin.results.files import ResultFiles
from raftkit.pytest_plugin.results.ledger import Ledger, News
from raftkit.pytest_plugin.results.message import ResultMessage, RunOverview
from raftkit.pytest_plugin.results.outcome import SessionOutcome
from raftkit.pytest_plugin.results.records import ResultRecords, has_folder
from raftkit.pytest_plugin.results.reports import Reports
from raftkit.report.files.report_files import ReportFiles
from raftkit.runner.repeating.tested_source import Implementation


class RunResults:
    """Takes results in any order, writes them to disk, and passes them to the reporters in suite order."""

    def __init__(self, config: pytest.Config, started: float, tested: Implementation) -> None:
        """``started`` is when the run began, on the monotonic clock.

        Raises:
            pytest.UsageError: The JSON file cannot be written.
        """
        self._config = config
        self.settings = settings(config)
        self._seeds = decisions(config).seeds
        folder = Path(decisions(config).folder)
        chosen = chosen_runs(config)

        # `raftkit test` knows its runs beforehand, so they are counted even if no worker ever sends a result.
        overview = RunOverview(planned=chosen.by_part) if chosen else RunOverview()
        self.ledger = Ledger(self.settings.limits.total_ns, overview)
        self.records = ResultRecords(self.ledger, self.settings, folder, tested)
        final_reports = ReportFiles(lambda: self.outcome.ending)
        self.outcome: SessionOutcome = SessionOutcome(
            ledger=self.ledger,
            settings=self.settings,
            folder=folder,
            started=started,
            lost_reports=final_reports.lost,
        )
        try:
            self.files = ResultFiles(folder, self.settings.json)
        except OSError as error:
            raise pytest.UsageError(
                f"--result-json: {self.settings.json} cannot be written: {error.strerror}"
            ) from None
        self.reports = Reports(
            self.outcome, self.records, self._seeds, chosen, drafts=self.files, finals=final_reports
        )
        self.reports.write_after_result()

    @property
    def warnings(self) -> list[str]:
        """What went wrong beside the tests, one sentence each."""
        return [
            *self.files.warnings,
            *self.outcome.troubles,
            *self.outcome.check_errors,
            *self.outcome.lost_reports,
        ]

    def add(self, nodeid: str, message: ResultMessage) -> None:
        """Take what a worker has put on its report."""
        self._publish(self.ledger.add(nodeid, message))

    def add_lost(self, suite: Path, nodeid: str, details: str) -> None:
        """Take the news that the worker of a test has died."""
        self._publish(self.ledger.add_lost(suite, nodeid, self._seeds[0], details))

    def close(self, *, interrupted: bool) -> None:
        """Settle what is left, and write the reports. A second call only finishes what Ctrl-C has cut short."""
        outcome = self.outcome
        if not outcome.is_closed:
            outcome.was_signalled = interrupted
            news = self.ledger.give_up_causes()
            if news.verdict_places or news.settled_places:
                self._publish(news)
            outcome.is_closed = True
            changed_files = self.records.tested.changed_files if self.ledger.known else []
            if changed_files:
                outcome.troubles.append(
                    f"{changed_files[0]} changed during the run, so the results may be about two versions"
                )
        self._publish(self.ledger.settle_rest())
        self.records.untraced().save(outcome.folder)

    def _publish(self, news: News) -> None:
        # The disk comes before the screen, so that nothing is shown that a kill could lose.
        self.reports.write_after_result()
        settled = {
            order: self.records.record(order, self.ledger.settled[order]) for order in news.settled_places
        }
        for order, record in settled.items():
            if has_folder(record.result):
                self.files.leave(record, self.records.recipe(order, record.result))

        hook = self._config.hook
        for order in news.verdict_places:
            record = self.records.record(order, self.ledger.verdicts[order])
            hook.pytest_raftkit_verdict(config=self._config, record=record)
        for record in settled.values():
            hook.pytest_raftkit_result(config=self._config, record=record)

        # Drawing takes long, so it comes last. A failure that is examined later is drawn then, with its line.
        for record in settled.values():
            is_examined_later = self.settings.examines_later and record.result.verdict.is_failure
            if has_folder(record.result) and not is_examined_later:
                self.files.draw(record)
