"""Chooses which stored failures of a lab's own tests are explained, and stores their causes."""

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
from raftkit.sessions.batch.plan.second_runs import (
    LONGEST_SECONDS,
    RERUNNING,
    FailureToExplain,
    choose_explained,
)
from raftkit.sessions.batch.record.journal import Entry, earlier_runs
from raftkit.sessions.batch.record.result_writer import record_cause
from raftkit.sessions.batch.workers.pool import LocalPool
from raftkit.sessions.batch.workers.worker_processes import WorkerProcesses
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
