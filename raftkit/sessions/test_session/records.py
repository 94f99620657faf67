"""Turns results into *records*: results together with the command that repeats them, and the place of their trace."""

from __future__ import annotations

import os
from collections.abc import Mapping
from dataclasses import replace
from typing import TYPE_CHECKING

from raftkit.model import Result, Verdict
from raftkit.report.reported_result import ReportedResult, repeat_command
from raftkit.runner.repeating.recipe import Recipe, recipe
from raftkit.runner.repeating.tested_source import Implementation
from raftkit.sessions.course_tests import gotest_command
from raftkit.sessions.options import run_options
from raftkit.sessions.saved.test_names import test_name
from raftkit.sessions.saved.untraced import UntracedRun, UntracedRuns
from raftkit.sessions.test_session.ledger import Ledger
from raftkit.sessions.test_session.plan import SessionPlan, Settings
from raftkit.support.paths import relative_path
from raftkit.support.run_names import current_folder, run_argument

if TYPE_CHECKING:
    from raftkit.report.defects import Defect


class ResultRecords:
    """Makes the records of a ledger's results.

    Attributes:
        tested: The implementation's source, as it was when the session began.
        instrumented_instead: For the position of a failure that had no instrumented rerun, the folder of a similar
            failure that had one.
    """

    def __init__(self, ledger: Ledger, settings: Settings, tested: Implementation) -> None:
        self._ledger = ledger
        self._settings = settings
        self.tested = tested
        self.instrumented_instead: dict[int, str] = {}

    def record(self, position: int, result: Result) -> ReportedResult:
        """Return the record of a result, with all that was found out about it after pytest had ended."""
        record = basic_record(self._settings, self._ledger.plan, position, result)
        if not has_folder(result):
            return record
        from raftkit.report.failure.needs import load_needs  # only failures need it

        needs = load_needs(self._settings.folder / record.folder)
        return replace(record, like=self.instrumented_instead.get(position, ""), needs=needs)

    def recipe(self, position: int) -> Recipe:
        """Return the recipe with which ``raftkit replay`` repeats a run."""
        run = self._ledger.plan.runs[position]
        return recipe(self.tested, run.suite, run.seed, self._settings.limits, self._settings.mode)

    def failures(self) -> list[ReportedResult]:
        """Return the records of the complete runs that did not pass, in order."""
        return self._failures_among(self._ledger.complete)

    def defects(self) -> list[Defect]:
        """Group all known failures into defects. The one to fix first comes first."""
        failures = self._failures_among(self._ledger.known)
        if not failures:
            return []
        from raftkit.report.defects import find_defects  # only failures need it

        return find_defects(failures)

    def _failures_among(self, results: Mapping[int, Result]) -> list[ReportedResult]:
        return [self.record(position, result) for position, result in results.items() if has_folder(result)]

    def untraced(self) -> UntracedRuns:
        """Return the list from which ``raftkit logs`` and others repeat the runs that passed, and so left no trace."""
        plan = self._ledger.plan
        runs = []
        for position, result in self._ledger.complete.items():
            if not result.verdict.is_fine:
                continue
            run = UntracedRun(
                name=plan.folders[position],
                test=result.id,
                part=result.part,
                suite=plan.runs[position].suite,
                seed=result.seed,
                verdict=result.verdict,
                lab_ns=result.lab_ns,
            )
            runs.append(run)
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


def basic_record(settings: Settings, plan: SessionPlan, position: int, result: Result) -> ReportedResult:
    """Return the record of a result, as far as a worker can know it."""
    if result.is_over_total_limit:
        test_names = plan.test_names  # one test alone does not reach the total limit
    else:
        test_names = [test_name(plan.runs[position].suite, result.id)]

    options = run_options(settings.limits, settings.mode)
    if settings.check_determinism:
        options.append("--check-determinism")

    folder = plan.folders[position]
    is_stored = not result.verdict.is_fine and os.access(settings.folder, os.W_OK)
    failure_kind = result.failure.kind if result.failure else ""
    return ReportedResult(
        result=result,
        repeat=repeat_command(test_names, settings.implementation, result.seed, options),
        trace=relative_path(result.trace_file) if result.trace_file else "",
        folder=folder,
        argument=run_argument(settings.folder, folder) if is_stored else None,
        implementation=settings.spec,
        gotest=gotest_command(failure_kind, result.id, settings.spec, settings.implementation),
    )
