"""Finds the lines of the failures of ``raftkit test``, once all of its verdicts are stored."""

from collections.abc import Callable, Hashable, Iterable
from contextlib import closing
from dataclasses import dataclass

from raftkit.model import Failure, Result, Verdict
from raftkit.report.defects import defect_key
from raftkit.report.reported_result import ReportedResult
from raftkit.report.screen.terminal import open_screen
from raftkit.runner.child.client import RunnerClient
from raftkit.runner.explaining.rerun_limits import (
    LONG_RERUN_SECONDS,
    RERUN_SECONDS,
    can_be_instrumented,
    expected_seconds,
    may_have_line,
)
from raftkit.runner.request import RunRequest
from raftkit.sessions.batch.plan.second_runs import RERUNNING, FailureToExplain, choose_explained
from raftkit.sessions.batch.workers.pool import LocalPool
from raftkit.sessions.test_session.results import SessionResults
from raftkit.support.processes.fork import wait_for_threads
from raftkit.support.text import without_numbers


@dataclass(slots=True, eq=False)
class FailedTest:
    """A test that has failed.

    Attributes:
        position: The run's index in the plan.
        like: The failure that got the instrumented rerun in its place, if any.
    """

    position: int
    request: RunRequest
    result: Result
    was_instrumented: bool
    like: "FailedTest | None" = None

    @property
    def failure(self) -> Failure:
        """Its failure, as far as it is explained."""
        assert self.result.failure is not None
        return self.result.failure

    @property
    def is_enough(self) -> bool:
        """Whether an instrumented rerun of a similar failure would show no more."""
        if self.failure.code:
            return True
        if self.result.verdict is Verdict.BUSY:
            return True  # an endless loop has its line in its stack
        return not (may_have_line(self.failure) and can_be_instrumented(self.request, self.result))


def rerun_session_failures(results: SessionResults, jobs: int) -> None:
    """Look for the lines of the failures that got no instrumented rerun in a worker, and store them."""
    ledger = results.ledger
    records = results.records

    def store(failed_test: FailedTest) -> None:
        position = failed_test.position
        ledger.complete[position] = failed_test.result
        results.files.write_failure(records.record(position, failed_test.result), records.recipe(position))

    failed_tests = _failed_tests(results)
    folders = ledger.plan.folders
    folders_without_timeline = {folders[test.position] for test in failed_tests if not test.was_instrumented}
    try:
        rerun_failures(failed_tests, jobs, store)
    finally:
        for failed_test in failed_tests:
            if failed_test.like:
                records.instrumented_instead[failed_test.position] = folders[failed_test.like.position]
        results.write_draft()

    # One timeline for each defect is enough. `raftkit timeline` draws the others when it is asked.
    for defect in records.defects():
        if defect.shown.folder in folders_without_timeline:
            results.files.draw_timeline(defect.shown)


def _failed_tests(results: SessionResults) -> list[FailedTest]:
    settings = results.settings
    failed_tests = []
    for position, result in results.ledger.complete.items():
        if result.failure is None or not result.verdict.is_failure:
            continue
        if result.is_over_total_limit:
            continue  # this test alone would pass
        run = results.ledger.plan.runs[position]
        failed_test = FailedTest(
            position=position,
            request=settings.request(run.suite, run.test, run.seed, result.trace_file),
            result=result,
            was_instrumented=not (settings.instruments_later or result.failure.is_watch_deferred),
        )
        failed_tests.append(failed_test)
    return failed_tests


def rerun_failures(runs: list[FailedTest], jobs: int, on_instrumented: Callable[[FailedTest], None]) -> None:
    """Give one failure of each symptom an instrumented rerun, and link the others to it.

    ``on_instrumented`` gets each run that has changed.
    """
    # Only the flood has made an RpcFlood long, and its trace shows what repeats.
    known_kinds = {"RpcFlood", *(run.failure.kind for run in runs if run.failure.code)}
    failures = [_to_explain(run, known_kinds) for run in runs if not run.was_instrumented]
    symptoms = {failure.symptom for failure in failures}
    pool = LocalPool(max(1, min(jobs, len(symptoms))), RunnerClient)

    def rerun_instrumented(chosen: Iterable[FailedTest], seconds: float) -> None:
        def repeat(child: RunnerClient, run: FailedTest) -> tuple[FailedTest, Result]:
            return run, child.rerun_instrumented(run.request, run.result, seconds)

        for run, result in pool.each(chosen, repeat):
            run.result = result
            run.was_instrumented = True
            on_instrumented(run)

    with closing(open_screen()) as screen, closing(pool):
        if any(can_be_instrumented(failure.run.request, failure.run.result) for failure in failures):
            wait_for_threads()
            pool.fork_children()
            screen.live(lambda: RERUNNING)
        try:
            for chosen, seconds in choose_explained(failures, lambda run: run.is_enough):
                rerun_instrumented(chosen, seconds)
        finally:
            _link_to_instrumented(failures)


def _symptom(run: FailedTest) -> Hashable:
    """Return a key for failures that look alike: the check, the cause in the trace, and the layer that is blamed."""
    failure = run.failure
    known = defect_key(ReportedResult(result=run.result, repeat=""))
    return failure.title, without_numbers(failure.variant), known, failure.blame and failure.blame.layer


def _to_explain(run: FailedTest, known_kinds: set[str]) -> FailureToExplain[FailedTest]:
    return FailureToExplain(
        run=run,
        symptom=_symptom(run),
        seconds=expected_seconds(run.result.cpu_seconds)
        if can_be_instrumented(run.request, run.result)
        else 0.0,
        most_seconds=RERUN_SECONDS if run.failure.kind in known_kinds else LONG_RERUN_SECONDS,
    )


def _link_to_instrumented(failures: list[FailureToExplain[FailedTest]]) -> None:
    """Point each other failure to one of the same symptom with an instrumented rerun, preferably one with a line."""
    instrumented = [failure for failure in failures if failure.run.was_instrumented]
    instrumented.sort(key=lambda failure: not failure.run.failure.code)
    best_by_symptom: dict[Hashable, FailedTest] = {}
    for failure in instrumented:
        best_by_symptom.setdefault(failure.symptom, failure.run)
    for failure in failures:
        if not failure.run.was_instrumented:
            failure.run.like = best_by_symptom.get(failure.symptom)
