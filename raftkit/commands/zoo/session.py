"""The session of ``raftkit zoo``: its options, its output and its exit code."""

from __future__ import annotations

import hashlib
from collections.abc import Sequence
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path

from raftkit.commands.zoo.columns import COLUMNS, SERVICE_COLUMN, Column, columns_named
from raftkit.commands.zoo.markdown import cell_line, names, page, problem_lines, summary, table
from raftkit.commands.zoo.matrix import Cell, KillMatrix, read_known
from raftkit.commands.zoo.mutant_run import MutantRun, guard_of
from raftkit.commands.zoo.mutants import Mutant, ZooError, read_mutants, with_header
from raftkit.commands.zoo.run_journal import RunJournal
from raftkit.contract import defines_raft, defines_service
from raftkit.model import Limits
from raftkit.report.screen.terminal import Screen, open_screen
from raftkit.runner.child.client import RunnerClient
from raftkit.sessions.batch.record.batch_folder import lock_folder
from raftkit.sessions.batch.workers.cores_and_signals import cores, interrupt_on_signals
from raftkit.sessions.batch.workers.pool import LocalPool
from raftkit.support.exit_codes import Exit
from raftkit.support.files import AtomicFile
from raftkit.support.output_files import ZOO_MATRIX, ZOO_PAGE, OutputFile
from raftkit.support.paths import impls_dir
from raftkit.support.text import pluralize


@dataclass(frozen=True, slots=True, kw_only=True)
class ZooOptions:
    """The parsed options of ``raftkit zoo``; None or empty if left out."""

    names: list[str]
    seeds: int
    columns: list[str]
    mutants: Path | None
    jobs: int | None
    out: Path | None
    json: Path | None
    update: Path | None
    headers: bool
    resume: bool
    folder: Path


def run_zoo(options: ZooOptions) -> int:
    """Run the tests of each column on each mutant, report the kill matrix, and return the exit code.

    Raises:
        RaftkitError: There is no such mutant or column, or an output cannot be written.
    """
    folder = options.mutants or impls_dir() / "mutants"
    mutants = read_mutants(folder, options.names)
    is_service = any(defines_service(mutant.path) and not defines_raft(mutant.path) for mutant in mutants)
    if is_service and (options.columns or options.update or options.headers):
        raise ZooError(f"{folder} has key/value services\n  try: leave out --columns, --update and --headers")
    columns = (SERVICE_COLUMN,) if is_service else columns_named(options.columns)
    if not options.columns:
        columns = tuple(column for column in columns if any(map(column.fits, mutants)))
    control = _control("kv/kv.py" if is_service else "reference/raft.py")
    mutant_runs = [
        MutantRun(mutant=row, column=column, seeds=options.seeds, limits=Limits())
        for row in (*(() if options.names else (control,)), *mutants)
        for column in sorted(columns, key=lambda column: bool(column.follows))
        if column.fits(row)
    ]
    if options.update is None:
        matrix = KillMatrix(mutants=mutants, columns=columns, control=None if options.names else control)
    else:
        matrix = _matrix_of_before(options.update, read_mutants(folder), columns, control)
    screen = open_screen()
    with interrupt_on_signals(), guard_of(mutant_runs), ExitStack() as stack:
        try:
            _run_all(options, mutant_runs, matrix, screen, stack)
        except KeyboardInterrupt:
            return _finish(options, matrix, screen, Exit.INTERRUPTED)
    return _finish(options, matrix, screen, _verdict(matrix))


def _control(name: str) -> Mutant:
    """Return the reference as the control: a test that it fails proves nothing about a mutant."""
    file = impls_dir() / name
    digest = hashlib.sha256(file.read_bytes()).hexdigest()
    return Mutant(path=file.parent, caught={}, digest=digest, is_control=True)


def _matrix_of_before(
    path: Path, mutants: list[Mutant], columns: Sequence[Column], control: Mutant
) -> KillMatrix:
    """Read an earlier matrix, and add the columns that are asked for now."""
    known = read_known(path, [control, *mutants])
    names = {column.name for column in columns} | {column for _, column in known}
    all_columns = columns_named([name for name in COLUMNS if name in names])
    return KillMatrix(mutants=mutants, columns=all_columns, control=control, cells=known)


def _run_all(
    options: ZooOptions, mutant_runs: list[MutantRun], matrix: KillMatrix, screen: Screen, stack: ExitStack
) -> None:
    try:
        lock_folder(options.folder, stack, "`raftkit zoo`")
        journal = RunJournal(options.folder, goes_on=options.resume)
    except OSError as error:
        raise ZooError(f"{options.folder} cannot be written: {error.strerror}\n  try: -o DIR") from None
    known = f", {pluralize(journal.size, 'run')} done already" if journal.size else ""
    mutants = len(
        {mutant_run.mutant.name for mutant_run in mutant_runs if mutant_run.mutant is not matrix.control}
    )
    screen.line(f"raftkit zoo: {pluralize(mutants, 'mutant')}, seeds 1..{options.seeds}{known}", "bold")
    done = 0

    def run(child: RunnerClient, mutant_run: MutantRun) -> tuple[MutantRun, Cell]:
        return mutant_run, mutant_run.run(child, journal)

    pool = LocalPool(options.jobs or cores(), RunnerClient)
    screen.live(lambda: f"{done} of {len(mutant_runs)} searches, {journal.size:,} runs")
    try:
        for mutant_run, cell in pool.each(mutant_runs, run):
            done += 1
            matrix.cells[mutant_run.mutant.name, mutant_run.column.name] = cell
            screen.line(cell_line(mutant_run.mutant, mutant_run.column, cell), "" if cell.kill else "yellow")
            if screen.is_broken:  # the output's reader is gone: stop as for Ctrl-C
                raise KeyboardInterrupt
    finally:
        pool.close()
        screen.close()
        journal.close()
        screen.line(f"{journal.cpu_seconds:,.0f} s of CPU")


def _verdict(matrix: KillMatrix) -> Exit:
    if matrix.false_alarms or matrix.missed_expectations:
        return Exit.FAILED
    return Exit.FAULT if matrix.errors else Exit.PASSED


def _finish(options: ZooOptions, matrix: KillMatrix, screen: Screen, code: Exit) -> int:
    """Print and write the results; an interrupted session changes neither the page nor the headers."""
    for line in ["", *table(matrix, options.names), "", *summary(matrix)]:
        screen.line(line)
    for line in problem_lines(matrix):
        screen.line(line, "bold red")
    if options.update is not None and matrix.without_results:
        screen.line(
            f"no results for mutants that are new or have changed: {names(matrix.without_results)}", "yellow"
        )
    if code is Exit.INTERRUPTED:
        screen.line(f"{matrix.not_run} of the searches did not finish", "yellow")
        screen.line("interrupted; to continue, use the same command with --resume", "yellow")
    is_written = True
    try:
        for path in (options.json, options.update):
            if path is not None:
                OutputFile(path, ZOO_MATRIX).write_value(matrix.as_json())
        if code is not Exit.INTERRUPTED and options.out is not None:
            OutputFile(options.out, ZOO_PAGE).write(ZOO_PAGE.sign(page(matrix, options.out).encode()))
        if code is not Exit.INTERRUPTED and options.headers:
            _write_headers(matrix, options.names)
    except OSError as error:
        is_written = False
        screen.line(f"warning: {error.filename} could not be written: {error.strerror}", "yellow")
    return code if is_written or code is not Exit.PASSED else Exit.FAULT


def _write_headers(matrix: KillMatrix, names: Sequence[str]) -> None:
    """Write the results into the mutants' headers: of all mutants, or of the named ones."""
    for mutant in matrix.mutants:
        if names and mutant.name not in names:
            continue
        text = mutant.path.read_text(encoding="utf-8")
        cells = {column.name: matrix.cells.get((mutant.name, column.name)) for column in matrix.columns}
        caught = {name: cell.caught for name, cell in cells.items() if cell is not None}
        if (changed := with_header(text, caught, [*COLUMNS])) != text:
            AtomicFile(mutant.path).write(changed.encode())  # a full disk must not cut off the source
