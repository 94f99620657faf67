"""The kill matrix in words and lines, for the console and for the page."""

from collections.abc import Iterable, Sequence

from raftkit.commands.zoo.columns import Column
from raftkit.commands.zoo.matrix import Cell, KillMatrix
from raftkit.commands.zoo.mutants import Mutant
from raftkit.support.text import pluralize, sanitize_line

NAME_WIDTH, CELL_WIDTH = 38, 30


def short_cell(cell: Cell | None) -> str:
    """Abbreviate a cell: ``3 seeds, VotedTwice``; ``- (20)`` if 20 seeds passed; ``?`` if it is unknown."""
    if cell is None:
        return "?"
    if cell.kill is None:
        return f"- ({cell.seeds})"
    return f"{pluralize(cell.seeds, 'seed')}, {sanitize_line(cell.kill.kind) or cell.kill.verdict.value}"


def cell_line(mutant: Mutant, column: Column, cell: Cell) -> str:
    """Format the result of one mutant in one column as a line."""
    spent = (
        f"{pluralize(cell.runs, 'run')}, {cell.cpu_seconds:.1f} s of CPU, {cell.lab_seconds:.0f} s virtual"
    )
    head = f"{mutant.name:<{NAME_WIDTH}} {column.name:<8}"
    if cell.kill is None:
        return f"{head} no test failed with {pluralize(cell.seeds, 'seed')}   {spent}"
    kill = cell.kill
    by = f"{kill.test} {sanitize_line(kill.kind) or kill.verdict.value}"
    return f"{head} seed {kill.seed:<3} {by}   {spent}"


def table(matrix: KillMatrix, only: Sequence[str] = ()) -> list[str]:
    """The matrix, a line a mutant: all, or those that are named."""
    head = f"{'mutant':<{NAME_WIDTH}} " + " ".join(
        f"{column.name:<{CELL_WIDTH}}" for column in matrix.columns
    )
    lines = [head.rstrip()]
    for row in matrix.rows:
        if only and row.name not in only:
            continue
        cells = (
            short_cell(matrix.cells.get((row.name, column.name))) if column.fits(row) else ""
            for column in matrix.columns
        )
        name = f"{row.name} (control)" if row is matrix.control else row.name
        lines.append(f"{name:<{NAME_WIDTH}} " + " ".join(f"{cell:<{CELL_WIDTH}}" for cell in cells))
    return [line.rstrip() for line in lines]


def summary(matrix: KillMatrix) -> list[str]:
    """Summarise the matrix in sentences."""
    lines = []
    for place, column in enumerate(matrix.columns):
        tried = sum((mutant.name, column.name) in matrix.cells for mutant in matrix.mutants)
        killed, first = matrix.killed_by(column), matrix.killed_first_by(column)
        only = (
            f", including {len(first)} that no earlier column finds: {names(first)}"
            if place and first
            else ""
        )
        lines.append(f"{column.name} finds {len(killed)} of {pluralize(tried, 'bug')}{only}")
    if matrix.is_complete or matrix.survivors:
        lines.append(f"bugs not found: {names(matrix.survivors)}")
    return lines


def problem_lines(matrix: KillMatrix) -> list[str]:
    """List the problems: a convicted control, a header that does not hold, runs that ended in an error."""
    lines = [
        f"the control, a correct Raft, failed: {run.column} seed {run.seed} {run.test}: "
        f"{sanitize_line(f'{run.kind}: {run.summary}')}"
        for run in matrix.false_alarms
    ]
    for mutant, column, promised in matrix.missed_expectations:
        found = short_cell(matrix.cells[mutant.name, column.name])
        lines.append(f"{mutant.path}: expected `{column.name} {promised}`, found: {found}")
    if matrix.errors:
        lines.append(
            f"{pluralize(matrix.errors, 'run')} could not be checked, because raftkit or the machine failed"
        )
    return lines


def names(mutants: Iterable[Mutant]) -> str:
    """Mutants by name; ``none`` without any."""
    return ", ".join(mutant.name for mutant in mutants) or "none"
