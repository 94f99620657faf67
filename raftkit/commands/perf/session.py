"""Measures the tested Raft, then the version to compare it with, and reports both.

Each version is a batch of its own, so a failure of either is stored, explained and reported as under ``stress``.
"""

import os
import shutil
from dataclasses import replace
from pathlib import Path

from raftkit.commands.bisect.session import version
from raftkit.commands.perf.batch import PerfBatch
from raftkit.commands.perf.table import PerfTable, perf_report
from raftkit.contract import locate
from raftkit.report.ending import EXITS, RunVerdict
from raftkit.report.screen.terminal import say
from raftkit.runner.repeating.tested_source import Implementation
from raftkit.runner.setup.find_test import implementation_name, scope_for
from raftkit.sessions.batch.plan.batch_tests import load_implementation, name_tests
from raftkit.sessions.batch.plan.options import BatchOptions
from raftkit.sessions.batch.plan.seeds import Seeds
from raftkit.sessions.batch.plan.spec import BatchSpec
from raftkit.sessions.batch.record.batch_folder import UnwritableFolder, refuse_used_folder, run_folder
from raftkit.sessions.batch.session import run_batch
from raftkit.sessions.build_progress import make_first_build
from raftkit.suite import Test, find_tests, suites_dir
from raftkit.support.files import AtomicFile, encode_json
from raftkit.support.output_files import JSON_REPORT, OutputFile, refuse_taken_names
from raftkit.support.paths import relative_path

USUAL_SEEDS = 10
PAGE_FILE = "perf.html"
AGAINST_FOLDER = "against"
"""Within the results: the batch of the other version, and below that its code if it comes from git."""


def run_perf(against: str | None, options: BatchOptions) -> int:
    """Measure, report, and return the exit code.

    Raises:
        RaftkitError: It cannot begin.
    """
    workloads = find_tests(options.names or ["perf"], suites_dir=suites_dir())
    seeds = options.new_seeds(USUAL_SEEDS)
    folder = run_folder(options.output, seeds)
    try:
        refuse_used_folder(folder)
        refuse_taken_names(folder, [PAGE_FILE, AGAINST_FOLDER])
    except OSError as error:
        raise UnwritableFolder(folder, error) from None

    batches = _measure(against, workloads, seeds, folder, options)
    # The verdicts are those of the batches. A slower Raft is no failure.
    verdicts = [batch.ending.verdict for batch in batches]
    verdict = next((each for each in reversed(verdicts) if each is not RunVerdict.PASSED), RunVerdict.PASSED)

    changes, page = {}, None
    if all(batch.has_figures for batch in batches):
        has_delays = any(workload.delays for workload in workloads)
        table = PerfTable(batches[0], batches[1] if against else None, has_delays)
        if any(table.figures):
            say(table.lines())
            changes, page = table.changes, _write_page(table, folder)
        else:
            say([("nothing was measured; `raftkit docs perf` says what each metric needs", "bold yellow")])
            verdict = RunVerdict.EMPTY if verdict is RunVerdict.PASSED else verdict
    if options.json:
        report = perf_report(batches, verdict, changes, page)
        OutputFile(options.json, JSON_REPORT).write(encode_json(report) + b"\n")
    return EXITS[verdict]


def _measure(
    against: str | None, workloads: list[Test], seeds: Seeds, folder: Path, options: BatchOptions
) -> list[PerfBatch]:
    """Return the batches that have run. After a failure of the tested Raft, there is nothing to compare."""
    scope = scope_for(options.mode, workloads)
    other_folder = folder / AGAINST_FOLDER

    def plan(label: str, code: Implementation) -> PerfBatch:
        make_first_build(locate(code.spec), options.mode)
        spec = BatchSpec(
            versions=(code,),
            tests=name_tests(workloads),
            seeds=seeds,
            limits=options.limits,
            mode=options.mode,
            is_perf=True,
        )
        return PerfBatch(label, spec, workloads, options)

    tested_code = load_implementation(implementation_name(options.implementation, workloads), scope)
    tested = plan(tested_code.named, tested_code)
    try:
        # A wrong revision must be refused before the first batch, and not after it.
        other = plan(against, version(against, other_folder / "code", workloads, scope)) if against else None
        run_batch(tested, replace(options, output=folder, json=None))
    except BaseException:
        if against:
            shutil.rmtree(other_folder, ignore_errors=True)  # the next attempt would take it for the user's
        raise
    if other is None:
        return [tested]
    if not tested.has_figures:
        shutil.rmtree(other_folder, ignore_errors=True)  # it has only code that has never run
        return [tested]
    if tested.progress.was_interrupted:  # just after its last run, so that batch has ended as usual
        raise KeyboardInterrupt
    other.is_for_last_failed = False
    run_batch(other, replace(options, output=other_folder, json=None))
    return [tested, other]


def _write_page(table: PerfTable, folder: Path) -> Path:
    # matplotlib imports numpy, which would start a busy thread for each core.
    os.environ.setdefault("OPENBLAS_NUM_THREADS", "1")
    from raftkit.commands.perf.page import draw_page  # matplotlib is slow to import

    page = folder / PAGE_FILE
    AtomicFile(page).write(draw_page(table).encode())
    say([(f"plots: {relative_path(str(page))}", "")])
    return page
