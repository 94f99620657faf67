"""The kill matrix: which column convicts which mutant, after how many seeds, by which test, for which reason."""

from collections.abc import Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import msgspec

from raftkit.commands.zoo.columns import COLUMNS, Column
from raftkit.commands.zoo.mutants import Detection, Mutant, ZooError
from raftkit.commands.zoo.run_journal import MutantTestRun
from raftkit.model import SECOND, Verdict

SCHEMA_VERSION = 2


@dataclass(frozen=True, slots=True, kw_only=True)
class Cell:
    """One mutant in one column.

    Attributes:
        kill: The first run that convicts; None when none did.
        seeds: How many seeds that took, or were tried.
        runs: How many runs.
        cpu_seconds: Processor time of all of them.
        lab_seconds: Virtual time of all of them.
        errors: Runs that ended in an error of raftkit or of the machine.
    """

    kill: MutantTestRun | None
    seeds: int
    runs: int
    cpu_seconds: float
    lab_seconds: float
    errors: int = 0

    @property
    def caught(self) -> Detection | None:
        """The result in the form of a mutant's header."""
        return None if self.kill is None else Detection(self.seeds, self.kill.test)


def cell(runs: Sequence[MutantTestRun]) -> Cell:
    """Summarise the runs of one mutant in one column, given in order."""
    return Cell(
        kill=runs[-1] if runs and runs[-1].convicts else None,
        seeds=len({run.seed for run in runs}),
        runs=len(runs),
        cpu_seconds=sum(run.cpu_seconds for run in runs),
        lab_seconds=sum(run.lab_seconds for run in runs),
        errors=sum(run.verdict is Verdict.ERROR for run in runs),
    )


@dataclass(slots=True, kw_only=True)
class KillMatrix:
    """The results of all mutants in all columns.

    Attributes:
        mutants: Its rows.
        columns: Its columns, from the left.
        control: A sound implementation that runs the same tests, or None. A test that it fails proves
            nothing.
        cells: What is known so far, by the names of mutant and column.
    """

    mutants: Sequence[Mutant]
    columns: Sequence[Column]
    control: Mutant | None = None
    cells: dict[tuple[str, str], Cell] = field(default_factory=dict)

    @property
    def rows(self) -> list[Mutant]:
        """All implementations that are run, the control first."""
        return [*([self.control] if self.control else []), *self.mutants]

    @property
    def is_complete(self) -> bool:
        """Whether every cell is known."""
        return not self.not_run

    @property
    def not_run(self) -> int:
        """How many cells are not known."""
        return sum(
            (row.name, column.name) not in self.cells for row in self.rows for column in self.columns_of(row)
        )

    def columns_of(self, mutant: Mutant) -> list[Column]:
        """The columns that try a mutant."""
        return [column for column in self.columns if column.fits(mutant)]

    def kill(self, mutant: Mutant, column: Column) -> MutantTestRun | None:
        """The run that convicts, if one did."""
        found = self.cells.get((mutant.name, column.name))
        return found.kill if found else None

    def killed_by(self, column: Column) -> list[Mutant]:
        """The mutants that a column convicts."""
        return [mutant for mutant in self.mutants if self.kill(mutant, column)]

    def killed_first_by(self, column: Column) -> list[Mutant]:
        """The mutants that a column convicts and no column to its left does."""
        left = self.columns[: self.columns.index(column)]
        return [
            mutant for mutant in self.killed_by(column) if not any(self.kill(mutant, other) for other in left)
        ]

    @property
    def survivors(self) -> list[Mutant]:
        """The mutants that no column convicts, after all its seeds."""
        return [
            mutant
            for mutant in self.mutants
            if self.columns_of(mutant)
            and all(
                (found := self.cells.get((mutant.name, column.name))) and found.kill is None
                for column in self.columns_of(mutant)
            )
        ]

    @property
    def without_results(self) -> list[Mutant]:
        """Mutants that ran in no column."""
        known = {name for name, _ in self.cells}
        return [mutant for mutant in self.mutants if mutant.name not in known]

    @property
    def false_alarms(self) -> list[MutantTestRun]:
        """Convictions of the control."""
        kills = (self.kill(self.control, column) for column in self.columns) if self.control else ()
        return [kill for kill in kills if kill is not None]

    @property
    def missed_expectations(self) -> list[tuple[Mutant, Column, Detection]]:
        """The cases in which a column did not convict within the seeds that the header promises."""
        return [
            (mutant, column, promised)
            for mutant in self.mutants
            for column in self.columns
            if (promised := mutant.caught.get(column.name)) is not None
            and (found := self.cells.get((mutant.name, column.name))) is not None
            and found.seeds >= promised.seeds
            and (found.kill is None or found.seeds > promised.seeds)
        ]

    @property
    def errors(self) -> int:
        """The number of runs that ended in an error of raftkit or of the machine."""
        return sum(each.errors for each in self.cells.values())

    def as_json(self) -> dict[str, Any]:
        """The matrix for programs."""
        return {
            "schema_version": SCHEMA_VERSION,
            "is_complete": self.is_complete,
            "not_run": self.not_run,
            "columns": [
                {
                    "name": column.name,
                    "title": column.title,
                    "killed": len(self.killed_by(column)),
                    "killed_first": len(self.killed_first_by(column)),
                }
                for column in self.columns
            ],
            "survivors": [mutant.name for mutant in self.survivors],
            "false_alarms": len(self.false_alarms),
            "mutants": [self._json_row(row) for row in self.rows],
        }

    def _json_row(self, row: Mutant) -> dict[str, Any]:
        cells = {
            column.name: _json_cell(self.cells[row.name, column.name])
            for column in self.columns
            if (row.name, column.name) in self.cells
        }
        return {
            "name": row.name,
            "digest": row.digest,
            "is_control": row is self.control,
            "wrong": row.wrong,
            "harm": row.harm,
            "rule": row.rule,
            "cells": cells,
        }


def _json_cell(each: Cell) -> dict[str, Any]:
    kill = each.kill
    if kill is None:
        return {"killed": False, "seeds": each.seeds}
    return {
        "killed": True,
        "seeds": each.seeds,
        "runs": each.runs,
        "cpu_seconds": round(each.cpu_seconds, 3),
        "lab_seconds": round(each.lab_seconds, 3),
        "test": kill.test,
        "verdict": kill.verdict.value,
        "kind": kill.kind,
        "summary": kill.summary,
    }


# -- Reading an earlier kill matrix, for --update


class _Cell(msgspec.Struct, frozen=True):
    killed: bool
    seeds: int
    runs: int = 0
    cpu_seconds: float = 0.0
    lab_seconds: float = 0.0
    test: str = ""
    verdict: Verdict = Verdict.PASSED
    kind: str = ""
    summary: str = ""


class _Row(msgspec.Struct, frozen=True):
    name: str
    digest: str
    cells: dict[str, _Cell]


class _Matrix(msgspec.Struct, frozen=True):
    schema_version: int
    mutants: list[_Row]


def read_known(path: Path, rows: Sequence[Mutant]) -> dict[tuple[str, str], Cell]:
    """Read the cells of unchanged mutants from a file, by mutant and column; empty if the file is missing or empty.

    Raises:
        ZooError: It is no matrix that ``raftkit zoo`` has written, or cannot be read.
    """
    try:
        if path.stat().st_size == 0:
            return {}
        matrix = msgspec.json.decode(path.read_bytes(), type=_Matrix)
    except FileNotFoundError:
        return {}
    except (OSError, msgspec.MsgspecError, UnicodeDecodeError) as error:
        raise ZooError(f"{path} is not a matrix of raftkit zoo: {error}") from None
    if matrix.schema_version != SCHEMA_VERSION:
        raise ZooError(
            f"{path} was written by another version of raftkit zoo: run `raftkit zoo` again with a new file"
        )
    digests = {row.name: row.digest for row in rows}
    return {
        (row.name, column): _cell(row, column, cell)
        for row in matrix.mutants
        if digests.get(row.name) == row.digest
        for column, cell in row.cells.items()
        if column in COLUMNS
    }


def _cell(row: _Row, column: str, cell: _Cell) -> Cell:
    kill = MutantTestRun(
        mutant=row.name,
        column=column,
        mutant_digest=row.digest,
        judge_digest="",
        seed=cell.seeds,
        test=cell.test,
        verdict=cell.verdict,
        kind=cell.kind,
        summary=cell.summary,
        lab_ns=round(cell.lab_seconds * SECOND),
    )
    return Cell(
        kill=kill if cell.killed else None,
        seeds=cell.seeds,
        runs=cell.runs,
        cpu_seconds=cell.cpu_seconds,
        lab_seconds=cell.lab_seconds,
    )
