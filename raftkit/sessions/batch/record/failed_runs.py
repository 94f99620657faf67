"""What a batch leaves in the record of open failures and findings."""

from dataclasses import replace

from raftkit.sessions.batch.plan.crash_tests import crash_mode
from raftkit.sessions.batch.plan.spec import BatchSpec
from raftkit.sessions.batch.record.journal import Entry
from raftkit.sessions.batch.record.result_writer import new_session_command
from raftkit.sessions.batch.tally.progress import RunProgress
from raftkit.sessions.batch.tally.side_failures import ANY_SEED
from raftkit.sessions.batch.views.reporters import BatchReporter
from raftkit.sessions.open_failures import Command, FailedRuns, Outcomes, open_entries, remember
from raftkit.sessions.saved.test_names import lasting_name
from raftkit.support.run_names import current_folder


class FailedRunsReporter(BatchReporter):
    """Updates the record when a batch ends. ``repeat`` is the entry that the batch repeats, if any."""

    def __init__(self, spec: BatchSpec, repeat: FailedRuns | None = None) -> None:
        self._command: Command = "gotest" if spec.is_gotest else "test"
        self._names = {
            test.name: test.name if spec.is_gotest else lasting_name(test.suite, test.id)
            for test in spec.tests
        }
        version = spec.versions[0]
        own = FailedRuns(
            named=version.named if spec.started_in == current_folder() else version.spec,
            spec=version.spec,
            files=version.files,
            limits=spec.limits,
            mode=spec.mode,
            whole=repeat.whole_from_here if repeat else new_session_command(spec),
            tests=list(self._names.values()),
        )
        self._outcomes = Outcomes(own, open_entries(self._command))

    def add(self, entry: Entry, printed: str = "") -> None:
        self._outcomes.add(
            self._names[entry.test], entry.seed, entry.verdict, is_over_total_limit=entry.is_over_total_limit
        )

    def update(self, entry: Entry) -> None:
        """Do nothing: the run is counted already."""

    def finish(self, progress: RunProgress) -> None:
        spec = progress.spec
        for finding in progress.list_findings():
            mode = replace(spec.mode.under(finding.condition), checks_rules=progress.findings.has_oracles)
            result = finding.record.result
            if finding.is_from_suite:
                self._outcomes.add_finding(result.id, result.seed, crash_mode(spec.mode, result.id))
            else:
                self._outcomes.add_finding(self._names[result.id], result.seed, mode)
        if (side := progress.side_failure) and not spec.is_gotest:
            self._outcomes.add_side_failure(lasting_name(side.suite, side.test), ANY_SEED)
        self._outcomes.lacks_checks = progress.was_interrupted
        remember(self._command, self._outcomes, progress.warn)
