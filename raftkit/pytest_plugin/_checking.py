"""Checks the fields of the runs of ``raftkit test`` that have passed, once all of its verdicts are stored.

The runs are described as a batch, so that their findings are stored and shown like those of ``stress``.
"""

import importlib
from collections.abc import Callable
from contextlib import closing
from pathlib import Path

from raftkit.field_rules.sentences import REACHING_TESTS
from raftkit.model import Result, Verdict
from raftkit.pytest_plugin.chosen_runs import ChosenRuns
from raftkit.pytest_plugin.results.outcome import SessionOutcome
from raftkit.pytest_plugin.results.run_results import RunResults
from raftkit.pytest_plugin.settings import FieldChecks, Settings
from raftkit.report.screen.terminal import open_screen
from raftkit.runner.explaining.examining_limits import can_be_checked
from raftkit.runner.repeating.tested_source import Implementation
from raftkit.runner.request import RunRequest
from raftkit.runs.batch.finding_search import FindingSearch
from raftkit.runs.batch.plan.second_runs import choose_checked, has_checks
from raftkit.runs.batch.plan.seeds import Seeds
from raftkit.runs.batch.plan.spec import BatchSpec
from raftkit.runs.batch.plan.subjects import name_tests
from raftkit.runs.batch.record.journal import Entry
from raftkit.runs.batch.tally.findings import Findings
from raftkit.runs.batch.workers.pool import LocalPool
from raftkit.runs.batch.workers.suite_worker import SuiteWorker
from raftkit.support.processes.fork import wait_for_threads


def check_passed_runs(
    results: RunResults, chosen: ChosenRuns, jobs: int, warn: Callable[[str], None]
) -> None:
    """Check the fields of a closed run's passes, and explain the findings."""
    outcome = results.outcome
    tested = results.records.tested
    if any(defect.is_unwritten for defect in results.records.defects()):
        return  # the findings would be about what the user is going to write
    checks = PassedRunChecks(outcome.folder, results.settings, tested, chosen)
    outcome.findings = checks.findings
    try:
        checks.check(results.ledger.with_suites, jobs)
    except BaseException:
        _note_missing_checks(outcome)
        raise
    changed_files = tested.changed_files
    if changed_files:
        outcome.findings = None
        warn(f"the checks of the runs that passed are left out, because {changed_files[0]} has changed since")
        _note_missing_checks(outcome)
    else:
        checks.explain(jobs, warn)


def _note_missing_checks(outcome: SessionOutcome) -> None:
    if outcome.settings.mode.fail_on_remarks:
        outcome.troubles.append("--fail-on-remarks needs all checks, so the run has not passed")


class PassedRunChecks:
    """The checks of one session. ``findings`` is up to date even if they are interrupted."""

    def __init__(self, folder: Path, asked: Settings, tested: Implementation, chosen: ChosenRuns) -> None:
        self._asked = asked
        self._checks_each = asked.field_checks is FieldChecks.ALL
        spec = BatchSpec(
            versions=(tested,),
            tests=name_tests([test for test, _ in chosen.tests]),
            seeds=Seeds(listed=tuple(dict.fromkeys(seed for _, seeds in chosen.tests for seed in seeds))),
            limits=asked.limits,
            mode=asked.mode,
        )
        self._names = {(Path(test.suite).resolve(), test.id): test.name for test in spec.tests}
        self.findings = Findings(folder, spec)

    def check(self, results: list[tuple[str, Result]], jobs: int) -> None:
        """Check the chosen ones of these results, each of which comes with its suite."""
        has_pass = any(result.verdict is Verdict.PASSED for _, result in results)
        if not (runs := self._choose(results)):
            self.findings.expects_checks = has_checks(self._asked.mode) and (has_pass or self._checks_each)
            return
        importlib.import_module("raftkit.runner.side_runs.checked_fields")  # once, and not in each child
        with closing(open_screen()) as screen, closing(LocalPool(min(jobs, len(runs)), SuiteWorker)) as pool:
            wait_for_threads()
            pool.fork_children()
            screen.live(
                lambda: f"checking the fields of runs that passed: {self.findings.runs}/{len(runs)} done"
            )
            for entry in pool.each(runs, lambda worker, run: self._check_run(worker, *run)):
                self.findings.add(entry)

    def explain(self, jobs: int, warn: Callable[[str], None]) -> None:
        """Store the findings, and look for their lines."""
        with closing(
            FindingSearch(self.findings, jobs, SuiteWorker, SuiteWorker.explain_finding, warn)
        ) as search:
            search.wait()

    def _choose(self, results: list[tuple[str, Result]]) -> list[tuple[RunRequest, Result]]:
        if not has_checks(self._asked.mode):
            return []
        runs = [(self._asked.request(suite, result.id, result.seed, ""), result) for suite, result in results]
        chosen = [result for _, result in runs if result.verdict is Verdict.PASSED]
        if not self._checks_each:
            chosen = choose_checked(chosen, needed_tests=REACHING_TESTS)
        keys = {(result.id, result.seed) for result in chosen}
        return [
            (request, result)
            for request, result in runs
            if (result.id, result.seed) in keys and can_be_checked(result)
        ]

    def _check_run(self, worker: SuiteWorker, request: RunRequest, passed: Result) -> Entry:
        name = self._names[Path(request.suite).resolve(), passed.id]
        return Entry(
            test=name, seed=passed.seed, verdict=passed.verdict, checks=(worker.check(request, passed),)
        )
