"""Finds the lines of the failures of ``raftkit test``, once all of its verdicts are stored."""

from collections.abc import Callable, Hashable, Iterable
from contextlib import closing
from dataclasses import dataclass

from raftkit.model import Failure, Result, Verdict
from raftkit.pytest_plugin.results.run_results import RunResults
from raftkit.report.defects import defect_key
from raftkit.report.reported_result import ReportedResult
from raftkit.report.screen.terminal import open_screen
from raftkit.runner.child.client import RunnerClient
from raftkit.runner.explaining.examining_limits import (
    EXAMINING_SECONDS,
    LONG_EXAMINING_SECONDS,
    can_be_examined,
    expected_seconds,
    may_have_line,
)
from raftkit.runner.request import RunRequest
from raftkit.runs.batch.plan.second_runs import EXAMINING, FailureToExplain, choose_explained
from raftkit.runs.batch.workers.pool import LocalPool
from raftkit.support.processes.fork import wait_for_threads
from raftkit.support.text import without_numbers


@dataclass(slots=True, eq=False)
class FailedTest:
    """A test that has failed.

    Attributes:
        order: Its place in suite order.
        like: The failure that was examined in its place, if any.
    """

    order: int
    request: RunRequest
    result: Result
    is_examined: bool
    like: "FailedTest | None" = None

    @property
    def failure(self) -> Failure:
        """Its failure, as far as it is explained."""
        assert self.result.failure is not None
        return self.result.failure

    @property
    def is_enough(self) -> bool:
        """Whether examining a similar failure would show no more."""
        if (
            self.failure.code or self.result.verdict is Verdict.BUSY
        ):  # an endless loop has its line in its stack
            return True
        return not (may_have_line(self.failure) and can_be_examined(self.request, self.result))


def examine_run(results: RunResults, jobs: int) -> None:
    """Look for the lines of a closed run's failures that the workers have not examined, and store them."""
    ledger = results.ledger
    records = results.records

    def store(run: FailedTest) -> None:
        ledger.settled[run.order] = run.result
        results.files.leave(records.record(run.order, run.result), records.recipe(run.order, run.result))

    runs = [
        FailedTest(
            order,
            results.settings.request(ledger.suites[order], result.id, result.seed, result.trace_file),
            result,
            is_examined=not (results.settings.examines_later or result.failure.is_watch_deferred),
        )
        for order, result in ledger.settled.items()
        if result.failure and result.verdict.is_failure and not result.is_over_total_limit
    ]
    undrawn = {ledger.folders[run.order] for run in runs if not run.is_examined}
    try:
        if not records.tested.changed_files:  # else a second run would be of other code
            examine_failures(runs, jobs, store)
    finally:
        records.examined_instead = {run.order: ledger.folders[run.like.order] for run in runs if run.like}
        results.reports.write_after_explaining()
    for defect in records.defects():  # `raftkit timeline` draws the others when it is asked
        if defect.shown.folder in undrawn:
            results.files.draw(defect.shown)


def examine_failures(runs: list[FailedTest], jobs: int, on_examined: Callable[[FailedTest], None]) -> None:
    """Examine one failure of each symptom, and link the others to it.

    ``on_examined`` gets each run that has changed.
    """
    # Only the flood has made an RpcFlood long, and its trace shows what repeats.
    known_kinds = {"RpcFlood", *(run.failure.kind for run in runs if run.failure.code)}
    failures = [_to_explain(run, known_kinds) for run in runs if not run.is_examined]
    pool = LocalPool(max(1, min(jobs, len({each.symptom for each in failures}))), RunnerClient)

    def examine(chosen: Iterable[FailedTest], seconds: float) -> None:
        def repeat(child: RunnerClient, run: FailedTest) -> tuple[FailedTest, Result]:
            return run, child.examine(run.request, run.result, seconds)

        for run, result in pool.each(chosen, repeat):
            run.result, run.is_examined = result, True
            on_examined(run)

    with closing(open_screen()) as screen, closing(pool):
        if any(can_be_examined(each.run.request, each.run.result) for each in failures):
            wait_for_threads()
            pool.fork_children()
            screen.live(lambda: EXAMINING)
        try:
            for chosen, seconds in choose_explained(failures, lambda run: run.is_enough):
                examine(chosen, seconds)
        finally:
            _link(failures)


def _symptom(run: FailedTest) -> Hashable:
    """What is known beforehand: the check, the cause in the trace or the place of a crash, and who is blamed."""
    failure = run.failure
    known = defect_key(ReportedResult(result=run.result, repeat=""))
    return failure.title, without_numbers(failure.variant), known, failure.blame and failure.blame.layer


def _to_explain(run: FailedTest, known_kinds: set[str]) -> FailureToExplain[FailedTest]:
    return FailureToExplain(
        run=run,
        symptom=_symptom(run),
        seconds=expected_seconds(run.result.cpu_seconds) if can_be_examined(run.request, run.result) else 0.0,
        most_seconds=EXAMINING_SECONDS if run.failure.kind in known_kinds else LONG_EXAMINING_SECONDS,
    )


def _link(failures: list[FailureToExplain[FailedTest]]) -> None:
    best: dict[Hashable, FailedTest] = {}
    for each in sorted(failures, key=lambda each: not each.run.failure.code):
        if each.run.is_examined:
            best.setdefault(each.symptom, each.run)
    for each in failures:
        each.run.like = None if each.run.is_examined else best.get(each.symptom)
