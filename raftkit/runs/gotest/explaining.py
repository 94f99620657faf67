"""Gives failures and findings of a lab's own tests their second, tapped run, once the verdicts are stored."""

import threading
from collections.abc import Callable, Generator, Hashable, Iterable
from contextlib import closing
from dataclasses import dataclass, field, replace
from functools import cached_property, partial
from pathlib import Path
from typing import TYPE_CHECKING, TypeVar

from raftkit.model import Result, Verdict
from raftkit.report.terminal import open_screen
from raftkit.runner.examining_limits import LONG_EXAMINING_SECONDS
from raftkit.runner.gotest.build import Package
from raftkit.runner.gotest.labs import is_service
from raftkit.runner.gotest.process import GoTestProgram
from raftkit.runner.gotest.traceable import tracing_seconds
from raftkit.runs.batch.journal import Entry, earlier_runs
from raftkit.runs.batch.pool import LocalPool
from raftkit.runs.batch.result_writer import record_cause
from raftkit.runs.batch.second_runs import EXAMINING, LONGEST_SECONDS, FailureToExplain, choose_explained
from raftkit.runs.batch.spec import BatchSpec
from raftkit.runs.batch.task import BatchTask
from raftkit.runs.gotest.worker import GoTestWorker

if TYPE_CHECKING:
    from raftkit.runner.gotest.tracing.tracer import Tracer

Run = TypeVar("Run")


@dataclass(frozen=True)
class Explainer:
    """Explains the failures and the findings of one batch. Threads may share it."""

    package: Package
    program: GoTestProgram
    spec: BatchSpec
    _lock: threading.Lock = field(default_factory=threading.Lock)

    def explain(self, result: Result, folder: Path, should_stop: Callable[[], bool]) -> Result:
        """Return a failed result with its cause, or with a warning that says why it has none."""
        assert result.failure is not None
        result = replace(result, failure=replace(result.failure, is_watch_deferred=False))
        if changed := self.spec.versions[0].changed_files:
            warning = (
                f"{result.id} has no trace and no cause: {changed[0]} has changed since the tests were built"
            )
            return replace(result, warnings=(*result.warnings, warning))
        with self._lock:  # a second tracer would build its program again
            tracer = self._tracer
        return tracer.explain(result, folder, should_stop)

    def explain_finding(
        self, worker: GoTestWorker, task: BatchTask, result: Result, seconds: float
    ) -> Result:
        """The same, unless it is expected to take more than so many seconds."""
        if tracing_seconds(result) >= seconds:
            return result
        return self.explain(result, Path(task.folder), worker.should_stop)

    @cached_property
    def _tracer(self) -> "Tracer":
        from raftkit.runner.gotest.tracing.tracer import Tracer  # slow to import

        return Tracer(self.package, self.program, self.spec.mode)


def explain_failures(
    explainer: Explainer, folder: Path, jobs: int, *, each: bool = False
) -> Generator[Entry]:
    """Yield the chosen failures of a batch with their new results: each has a cause, or a warning that says why not.

    Only runs that are in the journal are seen, so no verdict can be lost or changed.

    Args:
        each: Whether to go on with the tests that have failed like one whose line is known.
    """
    package, program, spec = explainer.package, explainer.program, explainer.spec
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

    def explain(worker: GoTestWorker, entry: Entry) -> tuple[Entry, Result]:
        assert entry.result is not None
        return entry, explainer.explain(entry.result, (folder / entry.folder).absolute(), worker.should_stop)

    with_line: set[str] = set()
    pool = LocalPool(jobs, partial(GoTestWorker, package, program))
    with closing(open_screen()) as screen, closing(pool):
        for tries, _ in choose_explained(failures, lambda entry: entry.folder in with_line):
            screen.live(lambda: EXAMINING)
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
        most_seconds=LONGEST_SECONDS if is_always_long else LONG_EXAMINING_SECONDS,
    )
