"""The workers of ``raftkit gotest`` on this machine: their runs, checks and explanations use all cores."""

import gc
import itertools
from collections.abc import Callable
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from typing import Self, TypeVar

from raftkit.model import Result, RunMode
from raftkit.runner.gotest.traceable import tracing_seconds
from raftkit.runs.batch.record.journal import Entry
from raftkit.runs.batch.tally.slowest_agreement import ExplainedMiss
from raftkit.runs.batch.workers.task import BatchTask, TaskOutcome
from raftkit.runs.batch.workers.worker_processes import ShouldStop, WorkerProcesses
from raftkit.runs.gotest.explainer import Explainer
from raftkit.runs.gotest.further_worker import FurtherRunWorker

T = TypeVar("T")

TASKS_BETWEEN_COLLECTIONS = 50
"""``raftkit/cli/__init__.py`` puts off the first garbage collection, which makes a short command faster. A long
hunt of a cheap test would gather 40 MB of garbage until then."""
_task_numbers = itertools.count(1)
"""Each process counts its own tasks."""


@dataclass(frozen=True, slots=True)
class LabWorker:
    """Does the work, in the process that has it."""

    runs: FurtherRunWorker
    explainer: Explainer

    def stopped_by(self, should_stop: ShouldStop) -> Self:
        """Return one like it for another thread or process."""
        tests = replace(self.runs.tests, should_stop=should_stop)
        return replace(self, runs=replace(self.runs, tests=tests))

    def make(self, task: BatchTask) -> TaskOutcome[BatchTask]:
        """Make the runs of one task."""
        if next(_task_numbers) % TASKS_BETWEEN_COLLECTIONS == 0:
            gc.collect(0)
        return self.runs.make(task)

    def explain(self, result: Result, folder: Path, mode: RunMode) -> Result:
        """Return a failed result with its cause."""
        return self.explainer.explain(result, folder, mode, self.runs.tests.should_stop)

    def explain_near_miss(self, entry: Entry) -> ExplainedMiss | None:
        """Return where the time went in a run with a slow agreement."""
        return self.explainer.explain_near_miss(self.runs.tests, entry)

    def close(self) -> None:
        """End what its runs have left."""
        self.runs.close()


class LabWorkerClient:
    """The worker of one thread. It hands its work to the worker processes, if these are started.

    Args:
        on_begin: Called with the name of each test as it begins.
    """

    def __init__(
        self,
        processes: WorkerProcesses[LabWorker],
        should_stop: ShouldStop,
        *,
        on_begin: Callable[[str], None] | None = None,
    ) -> None:
        self._processes, self._should_stop = processes, should_stop
        self._on_begin = on_begin
        self._own = processes.make_worker(should_stop)

    def make(self, task: BatchTask) -> TaskOutcome[BatchTask]:
        """Make the runs of one task."""
        if self._on_begin and task.test:
            self._on_begin(task.test.name)
        return self._call(partial(LabWorker.make, task=task))

    def explain(self, result: Result, folder: Path, mode: RunMode) -> Result:
        """Return a failed result with its cause, or with a warning that says why it has none."""
        return self._call(partial(LabWorker.explain, result=result, folder=folder, mode=mode))

    def explain_finding(self, task: BatchTask, result: Result, seconds: float) -> Result:
        """The same, unless it is expected to take more than so many seconds."""
        return (
            result
            if tracing_seconds(result) >= seconds
            else self.explain(result, Path(task.folder), task.mode)
        )

    def explain_near_miss(self, entry: Entry) -> ExplainedMiss | None:
        """Return where the time went in a run with a slow agreement."""
        return self._call(partial(LabWorker.explain_near_miss, entry=entry))

    def close(self) -> None:
        """End its own worker. The processes go on for others."""
        self._own.close()

    def _call(self, work: Callable[[LabWorker], T]) -> T:
        if self._processes.are_started:
            return self._processes.call(work, self._should_stop)
        return work(self._own)
