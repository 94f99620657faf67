"""Gives one failure or finding of a batch of a lab's own tests its second, tapped run."""

import threading
from collections.abc import Callable
from dataclasses import dataclass, field, replace
from functools import cached_property
from pathlib import Path
from typing import TYPE_CHECKING

from raftkit.model import Result, RunMode
from raftkit.runner.gotest.build import Package
from raftkit.runner.gotest.process import GoTestProgram
from raftkit.runs.batch.plan.spec import BatchSpec
from raftkit.runs.batch.record.journal import Entry
from raftkit.runs.batch.tally.slowest_agreement import ExplainedMiss
from raftkit.runs.gotest.worker import GoTestWorker

if TYPE_CHECKING:
    from raftkit.runner.gotest.tracing.tracer import Tracer


@dataclass(frozen=True)
class Explainer:
    """Explains the failures and the findings of one batch. Threads may share it."""

    package: Package
    program: GoTestProgram
    spec: BatchSpec
    _lock: threading.Lock = field(default_factory=threading.Lock)

    def explain(self, result: Result, folder: Path, mode: RunMode, should_stop: Callable[[], bool]) -> Result:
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
        return tracer.explain(result, folder, should_stop, mode=mode)

    def explain_near_miss(self, worker: GoTestWorker, entry: Entry) -> ExplainedMiss | None:
        """Return where the time went in a run with a slow agreement, if that can be shown."""
        if self.spec.versions[0].changed_files:
            return None
        from raftkit.runs.gotest.near_miss import explain_near_miss  # slow to import

        with self._lock:
            tracer = self._tracer
        return explain_near_miss(worker, tracer, self.spec, entry)

    def prepare(self) -> None:
        """Import and build what explanations need, so that copies of this process need not each do it."""
        if not self.spec.versions[0].changed_files:
            self._tracer.prepare()

    @cached_property
    def _tracer(self) -> "Tracer":
        from raftkit.runner.gotest.tracing.tracer import Tracer  # slow to import

        return Tracer(self.package, self.program, self.spec.mode)
