"""The workers of ``raftkit gotest`` on this machine: their runs, checks and explanations use all cores."""

from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Self, TypeVar

from raftkit.model import Result, RunMode
from raftkit.runner.gotest.traceable import tracing_seconds
from raftkit.runner.repeating.one_version import SourceChanged, with_one_version
from raftkit.sessions.batch.plan.spec import BatchSpec
from raftkit.sessions.batch.record.journal import Entry
from raftkit.sessions.batch.tally.slowest_agreement import ExplainedMiss
from raftkit.sessions.batch.workers.pool import ShouldStop, WorkerProcesses
from raftkit.sessions.batch.workers.task import BatchTask, TaskOutcome
from raftkit.sessions.gotest.extra_run_worker import ExtraRunWorker

if TYPE_CHECKING:
    from raftkit.runner.gotest.tracing.tracer import Tracer

T = TypeVar("T")


@dataclass(frozen=True, slots=True)
class LabWorker:
    """Does the work, in the process that has it."""

    runs: ExtraRunWorker
    spec: BatchSpec
    # The workers of all threads share this, because a second tracer would build its program again.
    _tracers: "dict[RunMode, Tracer]" = field(default_factory=dict)

    def stopped_by(self, should_stop: ShouldStop) -> Self:
        """Return one like it for another thread or process."""
        tests = replace(self.runs.tests, should_stop=should_stop)
        return replace(self, runs=replace(self.runs, tests=tests))

    def make(self, task: BatchTask) -> TaskOutcome[BatchTask]:
        """Make the runs of one task."""
        return self.runs.make(task)

    def explain(self, result: Result, folder: Path, mode: RunMode) -> Result:
        """Return a failed result with its cause, or with a warning that says why it has none."""
        from raftkit.runner.gotest.tracing.tracer import remove_trace  # slow to import

        assert result.failure is not None
        result = replace(result, failure=replace(result.failure, is_watch_deferred=False))
        should_stop = self.runs.tests.should_stop

        def discard() -> None:
            self._tracers.clear()
            remove_trace(folder)

        try:
            return with_one_version(
                lambda: self._tracer().explain(result, folder, should_stop, mode=mode), discard
            )
        except SourceChanged as change:
            return replace(
                result, warnings=(*result.warnings, f"{result.id} has no trace and no cause: {change}")
            )

    def explain_near_miss(self, entry: Entry) -> ExplainedMiss | None:
        """Return where the time went in a run with a slow agreement, if that can be shown."""
        from raftkit.sessions.gotest.near_miss import explain_near_miss  # slow to import

        with suppress(SourceChanged):
            return with_one_version(
                lambda: explain_near_miss(self.runs.tests, self._tracer(), self.spec, entry),
                self._tracers.clear,
            )
        return None

    def prepare(self) -> None:
        """Import and build what explanations need, so that copies of this process need not each do it."""
        with suppress(SourceChanged):
            with_one_version(lambda: self._tracer().prepare(), self._tracers.clear)

    def _tracer(self) -> "Tracer":
        """Return the one tracer. After a change to the lab it is dropped, as it may have built another version."""
        from raftkit.runner.gotest.tracing.tracer import Tracer  # slow to import

        tests, mode = self.runs.tests, self.spec.mode
        return self._tracers.setdefault(mode, Tracer(tests.package, tests.program, mode))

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
