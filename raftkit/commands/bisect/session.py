"""A comparison of two versions on behalf of the command line.

A version is a path, or a file as a git revision has it: ``HEAD~3:raft.py``.
"""

import io
import posixpath
import shutil
import subprocess
import tarfile
from collections.abc import Sequence
from contextlib import ExitStack, closing, suppress
from dataclasses import replace
from pathlib import Path

from raftkit.commands.bisect.run import Bisect
from raftkit.commands.bisect.summary import bisect_ending, bisect_report
from raftkit.commands.stress.command import USUAL_RUNS, first_lines, matching_tests, rerun_folders
from raftkit.contract import locate
from raftkit.errors import ContractError
from raftkit.model import Limits, RunMode
from raftkit.report.ending import EXITS
from raftkit.report.screen.terminal import print_error, say
from raftkit.runner.repeating.one_version import VersionGuard
from raftkit.runner.repeating.tested_source import TRUSTED, Implementation, SourceScope
from raftkit.runner.setup.find_test import implementation_name, scope_for
from raftkit.sessions.after_verdict import SEARCH_FOR_CAUSES, after_verdict
from raftkit.sessions.batch.loop import BatchLoop
from raftkit.sessions.batch.plan.batch_tests import load_implementation, name_tests
from raftkit.sessions.batch.plan.options import BatchOptions, StopCondition
from raftkit.sessions.batch.plan.spec import BatchError, BatchSpec
from raftkit.sessions.batch.record.batch_folder import (
    begin,
    lock_run,
    refuse_used_folder,
    refuse_users_folder,
    run_folder,
)
from raftkit.sessions.batch.tally.failure_groups import GROUPS_IN_SUMMARY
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
from raftkit.support.output_files import JSON_REPORT, OutputFile
from raftkit.support.paths import relative_path

VERSIONS_FOLDER = "versions"
GIT_SECONDS = 60.0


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


def version(
    named: str, folder: Path, tests: Sequence[Test] = (), scope: SourceScope = TRUSTED
) -> Implementation:
    """Find a version for these tests; one of a git revision is laid out in ``folder``, with the modules beside it.

    Raises:
        ContractError: There is no such implementation.
        BatchError: There is no such revision, or git cannot be run.
    """
    revision, colon, path = named.partition(":")
    try:
        return load_implementation(implementation_name(named, tests), scope)
    except ContractError:
        if not colon or not revision or not path:
            raise
    inside = _path_inside(revision, path)
    _lay_out(revision, inside, folder)
    found = load_implementation(implementation_name(str(folder / inside), tests), scope)
    return replace(found, named=relative_path(str(folder / inside)))


def _path_inside(revision: str, path: str) -> str:
    """The path from the repository's root: as it stands here, or as it stands there."""
    prefix = _git("rev-parse", "--show-prefix").decode().strip()
    tries = dict.fromkeys(posixpath.normpath(text) for text in (prefix + path, path))
    if not _is_there(f"{revision}^{{tree}}"):
        raise BatchError(f"git does not know the revision {revision}")
    for text in tries:
        if _is_there(f"{revision}:{text}"):
            return text
    raise BatchError(f"revision {revision} has no {' or '.join(tries)}")


def _is_there(name: str) -> bool:
    try:
        _git("cat-file", "-e", name)
    except BatchError:
        return False
    return True


def _lay_out(revision: str, inside: str, folder: Path) -> None:
    """Write the Python files of a revision. A Go lab gets all files: it may embed any, and use other modules."""
    root = _git("rev-parse", "--show-toplevel").decode().strip()
    is_lab = b".go\0" in _git("-C", root, "ls-tree", "-rz", "--name-only", revision, "--", inside)
    data = _git("-C", root, "archive", "--format=tar", revision, *([] if is_lab else ["*.py"]))
    folder.mkdir(parents=True, exist_ok=True)
    with tarfile.open(fileobj=io.BytesIO(data)) as archive:
        for member in archive:
            with suppress(tarfile.FilterError):  # a link out of the repository has no old version
                archive.extract(member, folder, filter="data")


def _git(*arguments: str) -> bytes:
    try:
        done = subprocess.run(
            ["git", *arguments],
            capture_output=True,
            check=True,
            timeout=GIT_SECONDS,
            stdin=subprocess.DEVNULL,
        )
    except (OSError, subprocess.TimeoutExpired) as error:
        raise BatchError(f"git cannot be run: {error}") from None
    except subprocess.CalledProcessError as error:
        raise BatchError(f"git says: {error.stderr.decode(errors='replace').strip()}") from None
    return done.stdout
