"""How a run stands as a whole: its verdict, and whether the command has more to do."""

from __future__ import annotations

import os
import sys
import time
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import TYPE_CHECKING

from raftkit.model import SideFailure
from raftkit.pytest_plugin.results.ledger import Ledger
from raftkit.pytest_plugin.settings import FieldChecks, Settings
from raftkit.report.checks.check_summary import NO_CHECKS, CheckSummary
from raftkit.report.ending import CommandEnding, RunVerdict
from raftkit.report.excused_parts import ExcusedParts
from raftkit.report.screen.terminal import is_silenced
from raftkit.runs.batch.tally.side_failures import reported_side_failure

if TYPE_CHECKING:
    from raftkit.runs.batch.tally.findings import Findings


@dataclass(kw_only=True)
class SessionOutcome:
    """The results, and all else that decides how the run ends.

    Attributes:
        folder: The run's folder.
        started: When the run began, on the monotonic clock.
        lost_reports: A sentence for each report that could not be written. Their writer keeps this list.
        troubles: A sentence for each other reason why the results cannot be trusted.
        refusal: Why the implementation cannot be plugged in; empty when it can, as far as we know.
        findings: What the checks of passing runs have shown, if there were any.
        is_closed: Whether no further result will come.
    """

    ledger: Ledger
    settings: Settings
    folder: Path
    started: float
    lost_reports: list[str]
    troubles: list[str] = field(default_factory=list)
    refusal: str = ""
    findings: Findings | None = None
    was_signalled: bool = False
    is_closed: bool = False

    @property
    def ending(self) -> CommandEnding:
        """How the run stands."""
        side_failure = None
        if self.side_failure:
            side_failure = reported_side_failure(
                self.side_failure, self.settings.implementation, self.settings.mode
            )
        has_finding = bool(self.findings and self.findings.first_runs)
        planned_runs = sum(self.ledger.overview.planned.values())
        return replace(
            CommandEnding.of(self.ledger.known.values(), planned_runs),
            fails_on_finding=self.settings.mode.fail_on_remarks and has_finding,
            side_failure=side_failure,
            excused_parts=self._excused_parts(),
            troubles=(*self.troubles, *self.check_errors, *self.lost_reports),
            refusal=self.refusal,
            was_signalled=self.was_signalled,
            has_lost_output=is_silenced(sys.stdout),
            is_under_way=not self.is_closed,
        )

    @property
    def side_failure(self) -> SideFailure | None:
        """The first safety rule that was broken outside the tests."""
        return next((result.side_failure for result in self.ledger.results if result.side_failure), None)

    def _excused_parts(self) -> tuple[str, ...]:
        if not self.is_closed:
            return ()
        parts = ExcusedParts()
        for result in self.ledger.results:
            # What raftkit adds to the lab's tests is only a sample, and a seed may draw nothing but restarts for it.
            if not self.settings.waits(result.part, result.id):
                parts.add(result.part, result.verdict, result.inference)
        return parts.sentences()

    @property
    def wall_seconds(self) -> float:
        """The real time since the run began."""
        return time.monotonic() - self.started

    @property
    def is_worth_examining(self) -> bool:
        """Whether a test has failed, and the user has not asked to stop."""
        return self.ending.verdict is RunVerdict.FAILED and not self.was_signalled

    @property
    def is_worth_checking(self) -> bool:
        """Whether the command checks runs that pass, and has come to its end without trouble."""
        is_stopped = self.was_signalled or self.refusal or self.troubles or is_silenced(sys.stdout)
        return self.settings.field_checks is not FieldChecks.NONE and not is_stopped

    @property
    def check_errors(self) -> list[str]:
        """Why a check that the user has asked for could not be made."""
        return self.findings.errors if self.findings else []

    def check_summary(self) -> CheckSummary:
        """Return what the checked runs have shown."""
        if not self.findings:
            return NO_CHECKS
        return self.findings.summary(is_kept=os.access(self.folder, os.W_OK))
