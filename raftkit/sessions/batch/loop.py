"""The loop of the commands with a journal: take an outcome from the pool, record it, tell the reporters."""

import os
import sys
from collections.abc import Generator, Iterable, Iterator, Sequence
from contextlib import closing
from typing import Self

from raftkit.errors import MachineFault
from raftkit.model import MACHINE_FAULT
from raftkit.report.screen.terminal import is_silenced
from raftkit.runner.child.client import RunCancelled
from raftkit.runner.repeating.one_version import SourceChanged
from raftkit.sessions.batch.dask import ClusterError
from raftkit.sessions.batch.plan.options import StopCondition
from raftkit.sessions.batch.plan.planner import Chunk
from raftkit.sessions.batch.record.journal import JOURNAL_FILE, Journal, earlier_runs
from raftkit.sessions.batch.record.result_writer import case_folder, record_run, remove_run_folder
from raftkit.sessions.batch.record.total_limit import in_test_order
from raftkit.sessions.batch.tally.progress import RunProgress
from raftkit.sessions.batch.views.reporters import BatchReporter, pass_on_causes
from raftkit.sessions.batch.workers.cores_and_signals import defer_interrupt
from raftkit.sessions.batch.workers.pool import Pool
from raftkit.sessions.batch.workers.task import BatchTask, TaskFiles, TaskOutcome
from raftkit.support.machine_faults import fault_of

SHOW_SECONDS = 0.25
WRITE_SECONDS = 5.0
"""How often ``run.json`` is written."""


class BatchLoop:
    """Makes the missing runs of a batch on a pool."""

    def __init__(
        self,
        progress: RunProgress,
        pool: Pool[BatchTask],
        files: TaskFiles,
        reporters: Sequence[BatchReporter],
        until: StopCondition,
    ) -> None:
        self._progress = progress
        self._pool = pool
        self._files = files
        self._reporters = reporters
        self._until = until
        self._unrecorded: set[str] = set()
        """The folders of tasks that the pool has taken, and that are not yet in the journal."""
        self._first_result_at: float | None = None
        self._next_show = SHOW_SECONDS
        self._next_write = 0.0
        self._has_machine_fault = False

    def __enter__(self) -> Self:
        self._progress.is_under_way = True
        return self

    def __exit__(self, kind: type[BaseException] | None, *details: object) -> bool:
        """Close the pool, and remove the folders of runs that were cut off. Ctrl-C ends only the loop."""
        self._progress.is_under_way = False
        try:
            self._pool.close()
            while self._unrecorded:
                remove_run_folder(self._unrecorded.pop())
        except KeyboardInterrupt:
            self._progress.interrupt()
        if kind is KeyboardInterrupt:
            self._progress.interrupt()
        return kind is KeyboardInterrupt

    def run(self, chunks: Iterable[Chunk] | None = None) -> None:
        """Make these runs, by default all that are missing, unless the stop condition or an interrupt comes first."""
        progress = self._progress
        rounds = progress.planner.rounds(progress.cpu_seconds) if chunks is None else [chunks]
        with defer_interrupt(self._progress.interrupt):
            try:
                self._record(rounds)
            except SourceChanged as change:
                progress.change = change
                progress.troubles.append(f"warning: {change}, so raftkit stopped")
            except RunCancelled:
                pass
            except (OSError, ClusterError, MachineFault) as error:
                self._progress.troubles.append(f"error: {fault_of(error) or error}")
            progress.write_run()
            self._show()

    def _tasks(self, chunks: Iterable[Chunk]) -> Iterator[BatchTask]:
        spec = self._progress.spec
        for chunk in chunks:
            for run in chunk:
                test = spec.tests[run.test]
                folder = os.path.join(
                    self._progress.folder, case_folder(test.name, run.seed, run.salt, run.version)
                )
                self._unrecorded.add(folder)
                yield BatchTask(
                    implementation=spec.versions[run.version].spec,
                    version=run.version,
                    test=test,
                    seed=run.seed,
                    salt=run.salt,
                    limits=spec.limits,
                    mode=spec.mode,
                    folder=folder,
                    keep=spec.keep,
                    follow_ups=run.follow_ups,
                    sources=self._files,
                    chunk_size=len(chunk),
                )

    def _outcomes(self, rounds: Iterable[Iterable[Chunk]]) -> Generator[TaskOutcome[BatchTask]]:
        for chunks in rounds:
            yield from self._pool.outcomes(self._tasks(chunks), self._poll)
            if self._progress.is_stopping:
                return

    def _record(self, rounds: Iterable[Iterable[Chunk]]) -> None:
        progress, spec = self._progress, self._progress.spec
        with (
            closing(Journal(progress.folder / JOURNAL_FILE)) as journal,
            closing(self._outcomes(rounds)) as outcomes,
        ):
            earlier = earlier_runs(progress.folder, spec)
            for outcome in in_test_order(outcomes, spec, earlier) if spec.has_total_limit else outcomes:
                if outcome.refused:
                    progress.refusal = outcome.refused
                    return
                if outcome.is_lost and outcome.task.salt:
                    continue  # a neighbour only adds to a rate
                entry = record_run(journal, spec, outcome)
                self._unrecorded.discard(outcome.task.folder)
                progress.add(entry)
                for reporter in self._reporters:
                    reporter.add(entry, outcome.printed)
                if self._first_result_at is None:
                    self._first_result_at = progress.seconds
                if entry.broke is not None and entry.broke.kind == MACHINE_FAULT:
                    self._has_machine_fault = True  # extra runs would end in the same way

    def _poll(self) -> bool:
        """Update the view when that is due, and return whether the pool must begin no more runs.

        Raises:
            RunCancelled: Even the runs under way must end, as when the user has interrupted or closed the output.
        """
        progress, now = self._progress, self._progress.seconds
        if now >= self._next_show:
            self._next_show = now + SHOW_SECONDS
            self._show()
            if now >= self._next_write:
                self._next_write = now + WRITE_SECONDS
                progress.write_run()
        if is_silenced(sys.stdout):
            progress.interrupt()
        if progress.was_interrupted:
            raise RunCancelled
        until, first = self._until, self._first_result_at
        has_failed = until.failure and (
            progress.findings.fail_command
            or bool(progress.side_failure)
            or any(tally.all.failed for tally in progress.tallies)
        )
        is_late = until.seconds is not None and until.seconds <= (0.0 if first is None else now - first)
        cannot_pass = has_failed or bool(progress.troubles) or self._has_machine_fault
        progress.is_stopping = cannot_pass or is_late
        # A test in real time may take minutes. Before a pass it must end all the same: it may be the one that hangs.
        if cannot_pass and progress.spec.is_gotest:
            raise RunCancelled
        return progress.is_stopping

    def _show(self) -> None:
        for reporter in self._reporters:
            reporter.show(self._progress)
        pass_on_causes(self._progress, self._reporters)
