"""The kill matrix in words and lines: for the console, and as a page in Markdown such as impls/mutants/zoo.md."""

import os
from collections.abc import Iterable, Sequence
from pathlib import Path

from raftkit.commands.zoo.columns import Column
from raftkit.commands.zoo.matrix import Cell, KillMatrix
from raftkit.commands.zoo.mutants import HARMS, Mutant
from raftkit.support.text import pluralize, sanitize_line

HEAD = """\
# The zoo

Every file of {folder} is a correct Raft with *one* bug that people really write. `raftkit zoo` runs suites on each
of them until a test fails. This shows which bugs the lab's own checks find, and which need raftkit's oracles or
harder scenarios. The command also writes this page:

```sh
raftkit zoo
raftkit zoo votes_twice keeps_a_tail
raftkit zoo --columns lab -n 5 -j 2
raftkit zoo --mutants my_zoo --out zoo.md
raftkit zoo --resume
raftkit zoo my_mutant --update zoo.json --out zoo.md
```

Without names, all mutants get 20 seeds for each column, which takes an hour or more. `--resume` continues after
Ctrl-C, or with more seeds or mutants. `--update` adds a mutant, and keeps the other results.

Each column of the table is a way to test. All its tests run with seed 1, then with seed 2, and so on. The first test
that fails ends the search. A correct Raft, the *control*, runs in the same way, and must pass. `– (20)` means that no
test failed with twenty seeds, and `?` that no test ran. Each file's header says which seed should find the bug. If
the bug is not found by that seed, the exit code is 1. `tests/commands/zoo` checks the fastest column of each file.

## A mutant of your own

Write a file beside the others. It imports the reference, and changes one thing. If you use a folder of your own, first
copy `impls/reference/raft.py` to it, as `reference.py`. For a bug in reads or membership changes, import `complete`
instead, and use `--columns library`; once that column has found the bug, the other columns skip the mutant.

```text
'''A sentence that says what is wrong.

Written by somebody who ...
'''
# breaks: safety | Raft §5.2, Figure 2: one vote in a term

from reference import Raft as Reference
```

The first word after `breaks:` must be one of {harms}.
`raftkit zoo NAME --headers` runs the tests, and writes the result below the line `# breaks:`:

```text
# caught: lab 3 TestManyElections2A | oracles 1 TestManyElections2A
```

Here, `TestManyElections2A` fails with the third seed in the column *lab*, and with the first seed in *oracles*. `-`
means that no test failed. If all columns have `-`, add a line that says what would find the bug: `# missed: ...`.
"""
NAME_WIDTH, CELL_WIDTH = 38, 30


def page(matrix: KillMatrix, path: Path) -> str:
    """Return the page; its links are relative to ``path``, where it will be written."""
    mutants = matrix.mutants[0].path.parent if matrix.mutants else path.absolute().parent
    folder = os.path.relpath(mutants, path.absolute().parent)
    head = HEAD.format(folder=f"[{mutants.name}]({folder})", harms=", ".join(f"`{harm}`" for harm in HARMS))
    columns = "".join(f"* *{column.name}*: {column.title}\n" for column in matrix.columns)
    result = "".join(f"* {line}\n" for line in summary(matrix))
    sections = [
        "## The result\n",
        columns,
        result,
        *_survivors(matrix),
        "## The matrix\n",
        _table(matrix, folder),
    ]
    return "\n".join([head, *sections])


def _survivors(matrix: KillMatrix) -> list[str]:
    """Return the section on the surviving mutants whose headers say what would convict them."""
    told = [
        f"* *{_text(mutant.name)}*: {_text(mutant.missed)}\n" for mutant in matrix.survivors if mutant.missed
    ]
    return ["## Bugs not found\n", "".join(told)] if told else []


def _table(matrix: KillMatrix, folder: str) -> str:
    heads = ["mutant", "what is wrong", "what that breaks", *(column.name for column in matrix.columns)]
    lines = [_line(heads), _line(["---"] * len(heads))]
    for row in matrix.rows:
        cells = [
            _cell(matrix.cells.get((row.name, column.name))) if column.fits(row) else ""
            for column in matrix.columns
        ]
        lines.append(_line([*_about(row, folder, is_control=row is matrix.control), *cells]))
    return "\n".join(lines) + "\n"


def _about(row: Mutant, folder: str, *, is_control: bool) -> list[str]:
    if is_control:
        return [_text(row.name), "*nothing: the control*", ""]
    return [
        f"[{_text(row.name)}]({folder}/{row.path.name})",
        _text(row.wrong),
        _text(f"{row.harm}: {row.rule}") if row.harm else "",
    ]


def _cell(cell: Cell | None) -> str:
    if cell is None:
        return "?"
    if cell.kill is None:
        return f"– ({cell.seeds})"
    kill = cell.kill
    by = _text(f"{kill.test}, {kill.kind or kill.verdict.value}")
    return f"{pluralize(cell.seeds, 'seed')}: {by}; {cell.cpu_seconds:.1f} s"


def _line(cells: list[str]) -> str:
    return "| " + " | ".join(cells) + " |"


def _text(text: str) -> str:
    """Escape text from a file or a run for a Markdown table."""
    return (
        " ".join(text.split())
        .replace("&", "&amp;")
        .replace("<", "&lt;")
        .replace("|", "\\|")
        .replace("[", "\\[")
    )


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
