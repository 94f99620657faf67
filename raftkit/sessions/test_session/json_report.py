"""The JSON report of a session, which goes to ``run.json`` and to the file of ``--json``."""

from typing import Any

from raftkit.model import Result
from raftkit.report.files.json_report import encode_test, json_report
from raftkit.sessions.test_session.outcome import SessionOutcome
from raftkit.sessions.test_session.records import ResultRecords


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
