"""The session of ``stress``, ``chaos`` and ``gotest``: plan, run, record, explain and report, in that order.

A command is a ``BatchCommand``: it lists its tests, makes one run, explains failures, and words its own lines and
JSON. ``raftkit/cli/many_runs.py`` declares the shared options.
"""

from abc import ABC, abstractmethod
from collections.abc import Callable, Generator, Iterator
from contextlib import ExitStack, closing
from pathlib import Path

from raftkit.report.screen.terminal import print_error, say
from raftkit.sessions.after_verdict import DRAWING, SEARCH_FOR_CAUSES, after_verdict
from raftkit.sessions.batch.loop import BatchLoop
from raftkit.sessions.batch.plan.options import BatchOptions, StopCondition
from raftkit.sessions.batch.plan.resume import reopen, resume
from raftkit.sessions.batch.plan.spec import BatchError, BatchSpec
from raftkit.sessions.batch.record.batch_folder import begin_locked
from raftkit.sessions.batch.record.failed_runs import FailedRunsReporter
from raftkit.sessions.batch.record.journal import Entry, earlier_runs
from raftkit.sessions.batch.record.result_writer import write_timeline
from raftkit.sessions.batch.tally.counts import Line
from raftkit.sessions.batch.tally.progress import RunProgress
from raftkit.sessions.batch.views.live_view import open_view
from raftkit.sessions.batch.views.reporters import (
    BatchReporter,
    JunitFile,
    PageReporter,
    ResultFile,
    View,
    pass_on_causes,
)
from raftkit.sessions.batch.workers.cores_and_signals import defer_interrupt, interrupt_on_signals
from raftkit.sessions.batch.workers.pool import open_pool
from raftkit.sessions.batch.workers.task import BatchTask, TaskFiles, TaskWorker
from raftkit.sessions.open_failures import FailedRuns, other_simulator_notes, repeat_notes
from raftkit.sessions.saved.history import RUN_FILE
from raftkit.support.exit_codes import Exit
from raftkit.support.files import AtomicFile
from raftkit.support.output_files import JSON_REPORT, JUNIT_REPORT, OutputFile


class BatchCommand(ABC):
    """What differs between the commands. The session calls the methods in this order.

    Attributes:
        spare_folder: Takes the results if the usual folder cannot be written. Without one, the batch is refused then.
        repeat: The open failures that the plan repeats, for ``--last-failed`` or ``--watch``.
        is_for_last_failed: Whether its failures are ones that the user has to fix.
    """

    name: str
    spare_folder: Path | None = None
    repeat: FailedRuns | None = None
    is_for_last_failed = True

    @abstractmethod
    def plan(self) -> BatchSpec:
        """List the tests of a new batch. A continued one has its stored spec instead."""

    @abstractmethod
    def worker(self, spec: BatchSpec, stack: ExitStack) -> Callable[..., TaskWorker[BatchTask]]:
        """Return what creates a worker, which makes one run at a time. ``stack`` closes what workers share."""

    @abstractmethod
    def first_lines(self, progress: RunProgress, jobs: int) -> list[Line]:
        """Say what is tested, and how."""

    def own_reporters(self, progress: RunProgress, stack: ExitStack) -> list[BatchReporter]:
        """Return the reporters that only this command has."""
        return []

    def open_view(self, progress: RunProgress) -> View:
        """Return what the terminal shows."""
        return open_view()

    @abstractmethod
    def json_file(self, path: Path, progress: RunProgress) -> ResultFile:
        """Return the file of ``--json``."""

    def files(self, spec: BatchSpec) -> TaskFiles:
        """Return what another machine needs for the runs."""
        return TaskFiles.of(spec)

    @abstractmethod
    def explain(self, progress: RunProgress, jobs: int) -> Generator[Entry]:
        """Run stored failures again on this machine. Yield each one when its cause is in its folder."""

    @abstractmethod
    def after_pass(self, progress: RunProgress) -> str:
        """Return the line with the command that tests harder, and note any warning about the pass."""

    def show_summary(self, view: View, progress: RunProgress) -> None:
        """Print the last screen."""
        view.summary(progress, self.after_pass(progress) if progress.ending.suggests_tests else "")


def run_batch(command: BatchCommand, options: BatchOptions) -> int:
    """Run a batch, and return the exit code.

    Raises:
        RaftkitError: It cannot begin: there is no such test, implementation, run or cluster, or nowhere to write.
    """
    with interrupt_on_signals(), ExitStack() as stack:
        stored, spec = reopen(command.name, options, stack) if options.resume else (None, command.plan())
        if not spec.tests:
            print_error("no test matches")
            return Exit.NOTHING
        guard = stack.enter_context(spec.guard())
        # The pool comes before the folder, so that a wrong address of a cluster leaves no empty batch behind.
        pool = open_pool(command.worker(spec, stack), options.jobs, options.dask, forks=not spec.is_gotest)
        stack.callback(pool.close)
        if stored:
            progress = resume(spec, stored, pool.jobs)
        else:
            progress = begin_locked(spec, options.output, command.spare_folder, pool.jobs, stack)
        progress.is_verbose, progress.is_quiet = options.verbose, options.quiet
        if not options.quiet:
            say([*command.first_lines(progress, pool.jobs), *_how_it_ends(spec, options.until)])
        if command.repeat:
            say((note, "yellow") for note in other_simulator_notes("gotest", command.repeat))
        if command.repeat and options.last_failed:
            say((note, "yellow") for note in repeat_notes("gotest", command.repeat))

        view, reporters = _open_reporters(command, options, progress, stack)
        with closing(view), BatchLoop(progress, pool, command.files(spec), reporters, options.until) as loop:
            loop.run()
        explained = _explain(command, progress, options.local_jobs, reporters)

        with defer_interrupt(lambda: None):  # the batch is over, so Ctrl-C could only cost its reports
            progress.note_late_change(guard.find_change())
            for reporter in reporters:
                reporter.finish(progress)
            pass_on_causes(progress, reporters)  # a search may have ended just before Ctrl-C
            with progress.reports.around_last_screen():
                if progress.refusal:
                    if progress.ending.has_failure or progress.findings.first_runs:
                        view.summary(progress, "")
                    raise BatchError(progress.refusal)
                command.show_summary(view, progress)
            for reporter in reporters:
                reporter.tell_verdict(progress)
        if progress.was_interrupted and spec.is_gotest:
            # Its traces are long, and `raftkit timeline` draws them on request.
            return progress.ending.exit_code
        with after_verdict(DRAWING, lambda text: print_error(f"warning: {text}")):
            for folder in dict.fromkeys(entry.folder for entry in (*progress.first_failures, *explained)):
                write_timeline(progress.folder / folder)
        return progress.ending.exit_code


def _open_reporters(
    command: BatchCommand, options: BatchOptions, progress: RunProgress, stack: ExitStack
) -> tuple[View, list[BatchReporter]]:
    """Return the view, and all reporters including it. They have heard of the runs of earlier sessions."""
    reporters: list[BatchReporter] = [stack.enter_context(closing(PageReporter()))] if options.page else []
    reporters += command.own_reporters(progress, stack)
    # `raftkit test` cannot repeat a suite that a seed has drawn.
    if command.is_for_last_failed and not progress.spec.is_chaos:
        reporters.append(FailedRunsReporter(progress.spec, command.repeat))
    reporters += [view := stack.enter_context(closing(command.open_view(progress)))]
    if options.junit:
        reporters.append(junit := JunitFile(progress))
        progress.reports.add(OutputFile(options.junit, JUNIT_REPORT), junit.content)
    if options.json:
        reporters.append(json := command.json_file(options.json, progress))
        progress.reports.add(OutputFile(options.json, JSON_REPORT), json.content)
    progress.reports.add(AtomicFile(progress.folder / RUN_FILE), progress.run_report)
    for entry in earlier_runs(progress.folder, progress.spec):
        for reporter in reporters:
            reporter.add(entry)
    return view, reporters


def _how_it_ends(spec: BatchSpec, until: StopCondition) -> Iterator[Line]:
    if spec.seeds.size is None and until.seconds is None:
        end = "a test fails" if until.failure else "Ctrl-C"
        yield f"trying new seeds until {end}; to stop earlier, add -n 100 or --for 5m", "dim"


def _explain(
    command: BatchCommand, progress: RunProgress, jobs: int, reporters: list[BatchReporter]
) -> list[Entry]:
    """Add causes to the failures, and return those failures. All verdicts are stored first, so none can be lost."""
    explained = []
    has_work = progress.first_failures or progress.findings.first_runs or progress.near_miss_to_explain
    progress.lacks_causes = bool(has_work)
    if has_work and not (progress.was_interrupted or progress.refusal or progress.change):
        progress.write_run()
        with (
            after_verdict(SEARCH_FOR_CAUSES, progress.warn),
            closing(command.explain(progress, jobs)) as entries,
        ):
            for reporter in reporters:
                reporter.begin_explaining(progress)
            for entry in entries:
                explained.append(entry)
                progress.explained.append(entry)
                pass_on_causes(progress, reporters)
            progress.lacks_causes = False
    return explained
