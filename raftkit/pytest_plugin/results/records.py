"""Adds to a run's results what screens and folders need: how to repeat each one, and where its trace is."""

from __future__ import annotations

import os
from collections.abc import Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING

from raftkit.model import Result, Verdict
from raftkit.pytest_plugin.results.ledger import Ledger
from raftkit.pytest_plugin.settings import Settings
from raftkit.report.reported_result import ReportedResult, repeat_command
from raftkit.runner.repeating.recipe import Recipe, recipe
from raftkit.runner.repeating.tested_source import Implementation
from raftkit.runner.setup.subject import tested_by
from raftkit.runs.course_tests import gotest_command
from raftkit.runs.options import run_options
from raftkit.runs.past.test_names import test_name
from raftkit.runs.past.untraced import UntracedRun, UntracedRuns
from raftkit.support.paths import relative_path
from raftkit.support.run_names import current_folder, run_argument

if TYPE_CHECKING:
    from raftkit.report.defects import Defect


class ResultRecords:
    """Describes the results of a ledger.

    Attributes:
        folder: The run's folder.
        tested: The source as it was when the run began.
        examined_instead: For a failure that was not examined, the folder of the one that was examined in its place.
    """

    def __init__(self, ledger: Ledger, settings: Settings, folder: Path, tested: Implementation) -> None:
        self._ledger = ledger
        self._settings = settings
        self.folder = folder
        self.tested = tested
        self.examined_instead: dict[int, str] = {}

    def record(self, order: int, result: Result) -> ReportedResult:
        """Describe the result at a place in suite order."""
        ledger = self._ledger
        record = record_of(
            self._settings,
            self.folder,
            result,
            ledger.suites[order],
            ledger.folders[order],
            ledger.overview.names,
        )
        if not has_folder(result):
            return record
        from raftkit.report.failure.needs import load_needs  # only failures need it

        needs = load_needs(self.folder / record.folder)
        return replace(record, like=self.examined_instead.get(order, ""), needs=needs)

    def recipe(self, order: int, result: Result) -> Recipe:
        """Return what ``raftkit replay`` needs to repeat the result."""
        suite = self._ledger.suites[order]
        implementation = tested_by(self.tested, suite, result.id)
        return recipe(implementation, suite, result.seed, self._settings.limits, self._settings.mode)

    def failures(self) -> list[ReportedResult]:
        """Describe the settled results of the tests that did not pass, in suite order."""
        return self._failures_among(self._ledger.settled)

    def defects(self) -> list[Defect]:
        """Return the defects of all known failures, the one to start with first."""
        failures = self._failures_among(self._ledger.known)
        if not failures:
            return []
        from raftkit.report.defects import find_defects  # only failures need it

        return find_defects(failures)

    def _failures_among(self, results: Mapping[int, Result]) -> list[ReportedResult]:
        return [self.record(order, result) for order, result in sorted(results.items()) if has_folder(result)]

    def untraced(self) -> UntracedRuns:
        """Return what repeats the tests that have left no folder."""
        runs = [
            UntracedRun(
                name=self._ledger.folders[order],
                test=result.id,
                part=result.part,
                suite=os.path.abspath(self._ledger.suites[order]),
                seed=result.seed,
                verdict=result.verdict,
                lab_ns=result.lab_ns,
            )
            for order, result in self._ledger.settled.items()
            if result.verdict.is_fine
        ]
        return UntracedRuns(
            started_in=current_folder(),
            implementation=self.tested,
            limits=self._settings.limits,
            mode=self._settings.mode,
            runs=runs,
        )


def has_folder(result: Result) -> bool:
    """Whether a result gets a folder of its own: it has run, and has not passed."""
    return not (result.verdict.is_fine or result.verdict is Verdict.NOT_RUN)


def record_of(
    settings: Settings,
    run_folder: Path,
    result: Result,
    suite: str,
    folder: str,
    all_names: Sequence[str] = (),
) -> ReportedResult:
    """Add to a result how to repeat it, and where its trace is. ``all_names`` name all tests of its run."""
    names: Sequence[str] = [test_name(suite, result.id)]
    if result.is_over_total_limit and all_names:
        names = all_names  # one test alone does not cross the total limit
    options = run_options(settings.limits, settings.mode)
    if settings.check_determinism:
        options.append("--check-determinism")
    kind = result.failure.kind if result.failure else ""
    is_kept = not result.verdict.is_fine and os.access(run_folder, os.W_OK)
    return ReportedResult(
        result=result,
        repeat=repeat_command(names, settings.implementation, result.seed, options),
        trace=relative_path(result.trace_file) if result.trace_file else "",
        folder=folder,
        argument=run_argument(run_folder, folder) if is_kept else None,
        implementation=settings.spec,
        gotest=gotest_command(kind, result.id, settings.spec, settings.implementation),
    )
