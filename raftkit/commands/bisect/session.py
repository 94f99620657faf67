"""A comparison of two versions on behalf of the command line."""

import shutil
from contextlib import ExitStack, closing
from pathlib import Path

from raftkit.commands.bisect.json_report import bisect_report
from raftkit.commands.bisect.run import Bisect
from raftkit.commands.bisect.summary import bisect_ending
from raftkit.commands.bisect.versions import VERSIONS_FOLDER, version
from raftkit.commands.stress.command import USUAL_RUNS, first_lines, matching_tests, rerun_folders
from raftkit.contract import locate
from raftkit.model import Limits, RunMode
from raftkit.report.ending import EXITS
from raftkit.report.screen.terminal import print_error, say
from raftkit.runner.repeating.one_version import VersionGuard
from raftkit.runner.repeating.tested_source import Implementation
from raftkit.runner.setup.subject import scope_for
from raftkit.sessions.after_verdict import SEARCH_FOR_CAUSES, after_verdict
from raftkit.sessions.batch.loop import BatchLoop
from raftkit.sessions.batch.plan.batch_tests import name_tests
from raftkit.sessions.batch.plan.options import BatchOptions, StopCondition
from raftkit.sessions.batch.plan.spec import BatchError, BatchSpec
from raftkit.sessions.batch.record.batch_folder import (
    begin,
    lock_run,
    refuse_used_folder,
    refuse_users_folder,
    run_folder,
)
from raftkit.sessions.batch.tally.defects import GROUPS_IN_SUMMARY
from raftkit.sessions.batch.views.live_view import open_view
from raftkit.sessions.batch.views.reporters import JsonSummary
from raftkit.sessions.batch.workers.cores_and_signals import cores, interrupt_on_signals
from raftkit.sessions.batch.workers.pool import Pool, open_pool
from raftkit.sessions.batch.workers.suite_worker import SuiteWorker
from raftkit.sessions.batch.workers.task import BatchTask, TaskFiles
from raftkit.sessions.build_progress import make_first_build
from raftkit.sessions.saved.history import RUN_FILE
from raftkit.suite import Test
from raftkit.support.exit_codes import Exit
from raftkit.support.files import AtomicFile
from raftkit.support.output_files import OutputFile
from raftkit.support.output_kinds import JSON_REPORT


def run_bisect(labels: tuple[str, str], neighbours: int, options: BatchOptions) -> int:
    """Run the old and the new version, compare them, and return the exit code.

    Raises:
        RaftkitError: It cannot begin.
    """
    if not (tests := matching_tests(options.names, options.fits)):
        print_error("no test matches")
        return Exit.NOTHING
    with interrupt_on_signals(), ExitStack() as stack:
        pool = stack.enter_context(closing(open_pool(SuiteWorker, options.jobs, options.dask, forks=True)))
        progress = begin(*_plan(labels, tests, options, stack), pool.jobs)
        guard = stack.enter_context(progress.spec.guard())
        return _run(Bisect(progress, labels, neighbours), options, pool, guard)


def _run(compared: Bisect, options: BatchOptions, pool: Pool[BatchTask], guard: VersionGuard) -> int:
    progress = compared.progress
    say(first_lines(progress, pool.jobs, compared.labels))
    with (
        closing(open_view()) as view,
        BatchLoop(progress, pool, TaskFiles.of(progress.spec), [view], StopCondition()) as loop,
    ):
        compared.run(loop)
    if progress.refusal:
        raise BatchError(progress.refusal)
    if not progress.was_interrupted:
        blamed = [kind.folder for kind in compared.compared().kinds.values() if compared.blame(kind)]
        with after_verdict(SEARCH_FOR_CAUSES, progress.warn):
            rerun_folders(progress.folder, blamed[:GROUPS_IN_SUMMARY], min(options.jobs or cores(), cores()))
    progress.note_late_change(guard.find_change())
    if options.json:
        progress.reports.add(
            OutputFile(options.json, JSON_REPORT), JsonSummary(lambda: bisect_report(compared)).content
        )
    progress.reports.add(
        AtomicFile(progress.folder / RUN_FILE), lambda: progress.run_report(verdict=compared.verdict)
    )
    progress.reports.write()
    say(bisect_ending(compared))
    return EXITS[compared.verdict]


def _lay_out_versions(
    labels: tuple[str, str], tests: list[Test], mode: RunMode, folder: Path
) -> tuple[Implementation, Implementation]:
    scope = scope_for(mode, tests)
    try:
        old = version(labels[0], folder / "old", tests, scope)
        new = version(labels[1], folder / "new", tests, scope)
        if old.has_same_code(new):
            raise BatchError(f"{labels[0]} and {labels[1]} have the same code")
        make_first_build(locate(old.spec), mode)
    except BaseException:
        # The next attempt would take these two folders for the user's.
        shutil.rmtree(folder / "old", ignore_errors=True)
        shutil.rmtree(folder / "new", ignore_errors=True)
        raise
    return old, new


def _plan(
    labels: tuple[str, str], tests: list[Test], options: BatchOptions, stack: ExitStack
) -> tuple[BatchSpec, Path]:
    seeds = options.new_seeds(USUAL_RUNS)
    folder = run_folder(options.output, seeds)
    if options.output:  # any other folder is new, and a comparison cannot be resumed
        refuse_users_folder(folder, name_tests(tests))
        lock_run(folder, stack)
        refuse_used_folder(folder)
    old, new = _lay_out_versions(labels, tests, options.mode, folder / VERSIONS_FOLDER)
    spec = BatchSpec(
        versions=(old, new),
        tests=name_tests(tests),
        seeds=seeds,
        limits=Limits(),
        mode=options.mode,
    )
    return spec, folder
