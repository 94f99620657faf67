"""Chooses which stored failures of a lab's own tests are explained, and stores their causes.

While its runs go on, ``raftkit gotest`` explains the first failure of each kind, and a near miss.
"""

from collections.abc import Generator, Hashable, Iterable
from contextlib import closing
from functools import partial
from pathlib import Path
from typing import TypeVar

from raftkit.model import Result, Verdict
from raftkit.report.screen.terminal import open_screen
from raftkit.runner.explaining.rerun_limits import LONG_RERUN_SECONDS
from raftkit.runner.gotest.labs import is_service
from raftkit.runner.gotest.traceable import tracing_seconds
from raftkit.sessions.batch.background_search import BackgroundSearch, FailureSearch
from raftkit.sessions.batch.plan.second_runs import (
    LONGEST_SECONDS,
    RERUNNING,
    FailureToExplain,
    choose_explained,
)
from raftkit.sessions.batch.record.journal import Entry, earlier_runs
from raftkit.sessions.batch.record.result_writer import record_cause
from raftkit.sessions.batch.tally.progress import RunProgress
from raftkit.sessions.batch.tally.slowest_agreement import ExplainedMiss
from raftkit.sessions.batch.workers.pool import LocalPool, WorkerProcesses
from raftkit.sessions.gotest.lab_worker import LabWorker, LabWorkerClient
from raftkit.support.processes.fork import wait_for_threads

Run = TypeVar("Run")


def explain_failures(
    explainer: LabWorker,
    processes: WorkerProcesses[LabWorker],
    folder: Path,
    jobs: int,
    *,
    each: bool = False,
) -> Generator[Entry]:
    """Yield the chosen failures of a batch with their new results: each has a cause, or a warning that says why not.

    Only runs that are in the journal are seen, so no verdict can be lost or changed.

    Args:
        each: Whether to go on with the tests that have failed like one whose line is known.
    """
    package, spec = explainer.runs.tests.package, explainer.spec
    lowest = _lowest_seeds(earlier_runs(folder, spec))
    # After --resume, an earlier session may have found a line.
    known = {entry.broke.key for entry in lowest if entry.broke and entry.has_line and not each}
    places = {test.name: place for place, test in enumerate(spec.tests)}
    failures = [
        failure_to_explain(
            entry,
            entry.result,
            entry.folder if each else entry.broke.key,
            is_above_raft=is_service(package),
        )
        for entry in sorted(lowest, key=lambda entry: places[entry.test])
        if entry.lacks_cause and entry.folder and (folder / entry.folder).is_dir()
        if entry.result and entry.broke and entry.broke.key not in known
    ]

    def explain(worker: LabWorkerClient, entry: Entry) -> tuple[Entry, Result]:
        assert entry.result is not None
        return entry, worker.explain(entry.result, (folder / entry.folder).absolute(), spec.mode)

    at_a_time = min(jobs, len({each.symptom for each in failures if each.is_quick}))
    if at_a_time > 1 and not processes.are_started:
        with closing(open_screen()) as screen:
            screen.live(lambda: RERUNNING)
            explainer.prepare()
        wait_for_threads()
        processes.start(at_a_time)

    with_line: set[str] = set()
    pool = LocalPool(jobs, partial(LabWorkerClient, processes))
    with closing(open_screen()) as screen, closing(pool):
        for tries, _ in choose_explained(failures, lambda entry: entry.folder in with_line):
            screen.live(lambda: RERUNNING)
            for entry, result in pool.each(tries, explain):
                explained = record_cause(folder, spec, entry, result)
                if explained.has_line:
                    with_line.add(entry.folder)
                yield explained


def _lowest_seeds(entries: Iterable[Entry]) -> list[Entry]:
    """Return the failures with the lowest seed in each group. Of a single seed, these are all failures."""
    groups: dict[tuple[str, ...], list[Entry]] = {}
    for entry in entries:
        if entry.broke is not None:
            lowest = groups.setdefault(entry.broke.key, [])
            if lowest and entry.seed < lowest[0].seed:
                lowest.clear()
            if not lowest or entry.seed == lowest[0].seed:
                lowest.append(entry)
    return [entry for lowest in groups.values() for entry in lowest]


def failure_to_explain(
    run: Run, result: Result, symptom: Hashable, *, is_above_raft: bool
) -> FailureToExplain[Run]:
    """Say what the second run of a failure costs, and what it may cost. A grading has the same limits."""
    is_always_long = (
        is_above_raft or result.verdict is Verdict.TIMED_OUT
    )  # a hang lasts until the test's limit
    return FailureToExplain(
        run=run,
        symptom=symptom,
        seconds=tracing_seconds(result),
        first_seconds=result.cpu_seconds,
        most_seconds=LONGEST_SECONDS if is_always_long else LONG_RERUN_SECONDS,
    )


class GoFailureSearch(FailureSearch[LabWorkerClient, Result]):
    """Gives a failure its tapped run."""

    def __init__(
        self, progress: RunProgress, processes: WorkerProcesses[LabWorker], *, is_above_raft: bool
    ) -> None:
        super().__init__(progress, partial(LabWorkerClient, processes))
        self._is_above_raft = is_above_raft

    def _cost_of(self, entry: Entry) -> FailureToExplain[Entry] | None:
        if entry.result is None or not entry.lacks_cause:
            return None
        return failure_to_explain(entry, entry.result, None, is_above_raft=self._is_above_raft)

    def _search(self, worker: LabWorkerClient, entry: Entry) -> Result:
        assert entry.result is not None
        return worker.explain(entry.result, self._folder_of(entry), self._progress.spec.mode)

    def _take(self, entry: Entry, found: Result) -> None:
        if self._folder_of(entry).is_dir():  # failures with lower seeds may have taken its place meanwhile
            progress = self._progress
            progress.explained.append(record_cause(progress.folder, progress.spec, entry, found))


class NearMissSearch(BackgroundSearch[LabWorkerClient, ExplainedMiss | None]):
    """Explains the first near miss at once. If a slower one has come by the end, that takes its place."""

    def __init__(self, progress: RunProgress, processes: WorkerProcesses[LabWorker]) -> None:
        super().__init__(progress, partial(LabWorkerClient, processes))
        self._chosen: Entry | None = None

    def add(self, entry: Entry, printed: str = "") -> None:
        if self._chosen is None:
            self._choose_slowest()

    def wait(self) -> None:
        self._choose_slowest()
        super().wait()

    def _choose_slowest(self) -> None:
        slowest = self._progress.near_miss_to_explain
        if slowest is not None and slowest is not self._chosen:
            self._chosen = slowest
            self._begin(slowest)

    def _search(self, worker: LabWorkerClient, entry: Entry) -> ExplainedMiss | None:
        return worker.explain_near_miss(entry)

    def _take(self, entry: Entry, found: ExplainedMiss | None) -> None:
        self._progress.explained_miss = found
