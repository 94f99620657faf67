"""The reports of a run, ``run.json`` and the files of ``--json`` and ``--junit``: their content, and when to write."""

from functools import partial
from typing import Any

from raftkit.model import Result
from raftkit.pytest_plugin.chosen_runs import ChosenRuns
from raftkit.pytest_plugin.results.files import ResultFiles
from raftkit.pytest_plugin.results.outcome import SessionOutcome
from raftkit.pytest_plugin.results.records import ResultRecords
from raftkit.report.files.json_report import encode_test, json_report
from raftkit.report.files.report_files import ReportFiles
from raftkit.runs.past.history import RUN_FILE


class Reports:
    """Writes drafts while the run goes on, and the final reports at its end.

    A report may go into a pipe, which takes it only once. So drafts go only to ordinary files, and the final reports
    wait until the command has no more to add.
    """

    def __init__(
        self,
        outcome: SessionOutcome,
        records: ResultRecords,
        seeds: list[int],
        chosen: ChosenRuns | None,
        *,
        drafts: ResultFiles,
        finals: ReportFiles,
    ) -> None:
        self._outcome = outcome
        self._records = records
        self._seeds = seeds
        self._is_plain_pytest = chosen is None
        self._drafts = drafts
        self._finals = finals
        self._encoded: dict[int, tuple[Result, bytes]] = {}
        """The JSON of each place, with the result that it was made of. Each draft encodes only what has changed."""
        settings = outcome.settings
        if chosen and settings.junit:
            finals.add(settings.junit, partial(self._junit_xml, chosen))
        if settings.json:
            finals.add(settings.json, self._json)
        finals.add(outcome.folder / RUN_FILE, self._json, is_asked_for=False)

    # --- when ---

    def write_after_result(self) -> None:
        """Write what is known. It is final if the run is closed, and no search for lines or findings follows."""
        outcome = self._outcome
        if not outcome.is_closed:
            self._drafts.write(self._json)
        elif self._is_plain_pytest or not (outcome.is_worth_examining or outcome.is_worth_checking):
            self.write_final()
        else:
            self._drafts.write(self._json)

    def write_after_explaining(self) -> None:
        """Write what is known of the failures. It is final unless findings may still come."""
        if self._outcome.is_worth_checking:
            self._drafts.write(self._json)
        else:
            self.rewrite_final()

    def write_final(self) -> None:
        """Bring the reports of a closed run up to date with its ending."""
        self._finals.write()

    def rewrite_final(self) -> None:
        """Write them again, because more is known although the ending is the same."""
        self._finals.write(is_outdated=True)

    # --- what ---

    def _junit_xml(self, chosen: ChosenRuns) -> bytes:
        outcome = self._outcome
        records = (
            (outcome.ledger.suites[order], self._records.record(order, result))
            for order, result in outcome.ledger.known.items()
        )
        return chosen.junit_xml(
            records, outcome.ending, outcome.wall_seconds, outcome.check_summary().findings
        )

    def _json(self) -> bytes:
        outcome = self._outcome
        known = outcome.ledger.known
        tests = [self._encode(order, result) for order, result in known.items()]
        return json_report(
            implementation=outcome.settings.implementation,
            seeds=self._seeds,
            ending=outcome.ending,
            wall_seconds=outcome.wall_seconds,
            results=known.values(),
            tests=tests,
            more=self._defects_and_findings() if outcome.is_closed else None,
        )

    def _encode(self, order: int, result: Result) -> bytes:
        if order not in self._encoded or self._encoded[order][0] is not result:
            self._encoded[order] = result, encode_test(self._records.record(order, result))
        return self._encoded[order][1]

    def _defects_and_findings(self) -> dict[str, Any]:
        fields: dict[str, Any] = {"defects": [], "findings_in_failed_runs": [], "findings": []}
        checks = self._outcome.check_summary()
        defects = self._records.defects()
        if defects:
            from raftkit.report.checks.finding_text import defects_json  # slow to import

            fields |= defects_json(defects, checks)
        if checks.extent.lines():
            from raftkit.report.checks.finding_text import finding_listing, findings_json  # slow to import

            # One text is both the file of --json and run.json, so a finding has the fields of both.
            fields |= findings_json(checks) | {"checked_runs": checks.runs}
            for described, finding in zip(fields["findings"], checks.findings, strict=True):
                described |= finding_listing(finding)
        return fields
