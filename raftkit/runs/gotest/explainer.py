"""Gives one failure or finding of a batch of a lab's own tests its second, tapped run."""

import threading
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import cached_property
from pathlib import Path
from typing import TYPE_CHECKING

from raftkit.model import Result, RunMode
from raftkit.runner.gotest.build import Package
from raftkit.runner.gotest.process import GoTestProgram
from raftkit.runner.repeating.one_version import SourceChanged, with_one_version
from raftkit.runs.batch.plan.spec import BatchSpec
from raftkit.runs.batch.record.journal import Entry
from raftkit.runs.batch.tally.slowest_agreement import ExplainedMiss
from raftkit.runs.gotest.worker import GoTestWorker
from raftkit.support.paths import TRACE_FILE, states_file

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

        def discard() -> None:
            self._forget_tracer()
            for file in (folder / TRACE_FILE, states_file(folder / TRACE_FILE)):
                file.unlink(missing_ok=True)

        try:
            return with_one_version(
                lambda: self._shared_tracer().explain(result, folder, should_stop, mode=mode),
                discard,
            )
        except SourceChanged as change:
            return replace(
                result, warnings=(*result.warnings, f"{result.id} has no trace and no cause: {change}")
            )

    def explain_near_miss(self, worker: GoTestWorker, entry: Entry) -> ExplainedMiss | None:
        """Return where the time went in a run with a slow agreement, if that can be shown."""
        from raftkit.runs.gotest.near_miss import explain_near_miss  # slow to import

        with suppress(SourceChanged):
            return with_one_version(
                lambda: explain_near_miss(worker, self._shared_tracer(), self.spec, entry),
                self._forget_tracer,
            )
        return None

    def prepare(self) -> None:
        """Import and build what explanations need, so that copies of this process need not each do it."""
        with suppress(SourceChanged):
            with_one_version(lambda: self._shared_tracer().prepare(), self._forget_tracer)

    def _shared_tracer(self) -> "Tracer":
        with self._lock:  # a second tracer would build its program again
            return self._tracer

    def _forget_tracer(self) -> None:
        vars(self).pop("_tracer", None)  # it may have built its program from another version

    @cached_property
    def _tracer(self) -> "Tracer":
        from raftkit.runner.gotest.tracing.tracer import Tracer  # slow to import

        return Tracer(self.package, self.program, self.spec.mode)
