"""Checks the fields of the runs of ``raftkit test`` that have passed, once all of its verdicts are stored.

The runs are described as a batch, so that their findings are stored and shown like those of ``stress``.
"""

import importlib
from collections.abc import Callable
from contextlib import closing
from pathlib import Path

from raftkit.invariants.sentences import REACHING_TESTS
from raftkit.model import Result, Verdict
from raftkit.report.screen.terminal import open_screen
from raftkit.runner.explaining.rerun_limits import can_be_checked
from raftkit.sessions.batch.finding_search import FindingSearch
from raftkit.sessions.batch.plan.batch_tests import name_tests
from raftkit.sessions.batch.plan.second_runs import choose_checked, has_checks
from raftkit.sessions.batch.plan.seeds import Seeds
from raftkit.sessions.batch.plan.spec import BatchSpec
from raftkit.sessions.batch.record.journal import Entry
from raftkit.sessions.batch.tally.findings import Findings
from raftkit.sessions.batch.workers.pool import LocalPool
from raftkit.sessions.batch.workers.suite_worker import SuiteWorker
from raftkit.sessions.test_session.plan import SessionRun
from raftkit.sessions.test_session.results import SessionResults
from raftkit.suite import Test
from raftkit.support.processes.fork import wait_for_threads


def check_passed_runs(
    results: SessionResults, tests: list[Test], jobs: int, warn: Callable[[str], None], *, checks_all: bool
) -> None:
    """Check the fields of all runs that have passed, or of a sample, and explain the findings."""
    outcome = results.outcome
    if any(defect.is_unwritten for defect in results.records.defects()):
        return  # the findings would be about code that the user has yet to write
    checks = PassedRunChecks(results, tests, checks_all=checks_all)
    outcome.findings = checks.findings
    try:
        checks.check(jobs)
    except BaseException:
        outcome.note_missing_checks()
        raise
    checks.explain(jobs, warn)


class PassedRunChecks:
    """The checks of one session. ``findings`` is up to date even if they are interrupted."""

    def __init__(self, results: SessionResults, tests: list[Test], *, checks_all: bool) -> None:
        self._settings = results.settings
        self._runs_and_results = results.ledger.runs_and_results
        self._checks_all = checks_all

        plan = results.ledger.plan
        seeds = dict.fromkeys(run.seed for run in plan.runs)
        spec = BatchSpec(
            versions=(results.records.tested,),
            tests=name_tests(tests),
            seeds=Seeds(listed=tuple(seeds)),
            limits=self._settings.limits,
            mode=self._settings.mode,
        )
        self._names_in_batch = {(str(Path(test.suite).resolve()), test.id): test.name for test in spec.tests}
        self.findings = Findings(self._settings.folder, spec)

    def check(self, jobs: int) -> None:
        """Make the chosen runs again, and record the servers' fields in them."""
        chosen = self._choose()
        if not chosen:
            # The last screen then says that nothing was checked, if the user has reason to expect otherwise.
            has_pass = any(result.verdict is Verdict.PASSED for _, result in self._runs_and_results)
            self.findings.expects_checks = has_checks(self._settings.mode) and (has_pass or self._checks_all)
            return

        def progress() -> str:
            return f"checking state invariants in runs that passed: {self.findings.runs}/{len(chosen)} done"

        importlib.import_module("raftkit.runner.side_runs.checked_fields")  # once, and not in each child
        with (
            closing(open_screen()) as screen,
            closing(LocalPool(min(jobs, len(chosen)), SuiteWorker)) as pool,
        ):
            wait_for_threads()
            pool.fork_children()
            screen.live(progress)
            for entry in pool.each(chosen, self._check_run):
                self.findings.add(entry)

    def explain(self, jobs: int, warn: Callable[[str], None]) -> None:
        """Store the findings, and look for their lines."""
        search = FindingSearch(self.findings, jobs, SuiteWorker, SuiteWorker.explain_finding, warn)
        with closing(search):
            search.wait()

    def _choose(self) -> list[tuple[SessionRun, Result]]:
        if not has_checks(self._settings.mode):
            return []
        passes = [result for _, result in self._runs_and_results if result.verdict is Verdict.PASSED]
        if not self._checks_all:
            passes = choose_checked(passes, needed_tests=REACHING_TESTS)

        chosen_keys = {(result.id, result.seed) for result in passes}
        chosen = []
        for run, result in self._runs_and_results:
            if (run.test, run.seed) in chosen_keys and can_be_checked(result):
                chosen.append((run, result))
        return chosen

    def _check_run(self, worker: SuiteWorker, run_and_result: tuple[SessionRun, Result]) -> Entry:
        run, result = run_and_result
        request = self._settings.request(run.suite, run.test, run.seed, trace_file="")
        return Entry(
            test=self._names_in_batch[run.suite, run.test],
            seed=run.seed,
            verdict=result.verdict,
            checks=(worker.check(request, result),),
        )
