"""A comparison of two versions on behalf of the command line."""

from __future__ import annotations

from contextlib import ExitStack, closing
from dataclasses import dataclass
from pathlib import Path

from raftkit.commands.bisect.json_report import bisect_report
from raftkit.commands.bisect.run import Bisect
from raftkit.commands.bisect.summary import bisect_ending
from raftkit.commands.bisect.versions import VERSIONS_FOLDER, version
from raftkit.commands.stress.result_writer import ResultWriter
from raftkit.commands.stress.session import first_lines, matching_tests
from raftkit.commands.stress.watch_groups import watch_folders
from raftkit.commands.stress.worker import StressWorker
from raftkit.course.name_filter import NameFilter
from raftkit.model import Limits, RunMode
from raftkit.model.exit_codes import Exit
from raftkit.report.terminal import print_error
from raftkit.runs.batch.cores_and_signals import interrupt_on_signals
from raftkit.runs.batch.defects import GROUPS_IN_SUMMARY
from raftkit.runs.batch.live_view import open_view
from raftkit.runs.batch.loop import StopCondition, StressLoop
from raftkit.runs.batch.pool import Pool, open_pool
from raftkit.runs.batch.seeds import Seeds
from raftkit.runs.batch.session import begin, lock_run, run_folder, say, write_report
from raftkit.runs.batch.source_changes import are_same
from raftkit.runs.batch.spec import BatchSpec, StressError
from raftkit.runs.batch.subjects import name_tests
from raftkit.runs.batch.task import StressTask
from raftkit.support.files import check_writable


@dataclass(frozen=True, slots=True, kw_only=True)
class BisectOptions:
    """The parsed options."""

    old: str
    new: str
    names: list[str]
    seeds: tuple[int, ...]
    runs: int
    neighbours: int
    jobs: int | None
    dask: str
    fits: NameFilter | None
    mode: RunMode
    output: Path | None
    json: Path | None


def run_bisect(options: BisectOptions) -> int:
    """Run both, compare, and return the exit code.

    Raises:
        RaftkitError: It cannot begin.
    """
    check_writable("--json", options.json)
    with interrupt_on_signals(), ExitStack() as stack:
        with closing(open_pool(StressWorker, options.jobs, options.dask, forks=True)) as pool:
            return _run(options, pool, stack)


def _run(options: BisectOptions, pool: Pool[StressTask], stack: ExitStack) -> int:
    compared = _begin(options, pool.jobs, stack)
    if compared is None:
        print_error("no test matches")
        return Exit.NOTHING
    progress = compared.progress
    loop = StressLoop(progress, open_view(), StopCondition(), pool, ResultWriter)
    say(first_lines(progress, pool.jobs, compared.labels))
    try:
        with closing(loop):
            compared.run(loop)
    except KeyboardInterrupt:
        progress.interrupt()
    if not progress.was_interrupted:
        blamed = [kind.folder for kind in compared.compared().kinds.values() if compared.blame(kind)]
        watch_folders(progress, blamed[:GROUPS_IN_SUMMARY], options.jobs)
    write_report(progress, lambda: bisect_report(compared), options.json)
    say(bisect_ending(compared))
    return loop.exit_code(compared.verdict)


def _begin(options: BisectOptions, jobs: int, stack: ExitStack) -> Bisect | None:
    if not (tests := matching_tests(options.names, options.fits)):
        return None
    seeds = Seeds(listed=options.seeds) if options.seeds else Seeds.drawn(options.runs)
    folder = run_folder(options.output, seeds)
    if options.output:  # any other folder is new, and a comparison cannot be resumed
        lock_run(folder, stack)
    laid_out = folder / VERSIONS_FOLDER
    old, new = version(options.old, laid_out / "old", tests), version(options.new, laid_out / "new", tests)
    if are_same(old, new):
        raise StressError(f"{options.old} and {options.new} have the same code")
    spec = BatchSpec(
        versions=(old, new),
        tests=name_tests(tests),
        seeds=seeds,
        limits=Limits(),
        mode=options.mode,
    )
    return Bisect(begin(spec, folder, jobs), (options.old, options.new), options.neighbours)
