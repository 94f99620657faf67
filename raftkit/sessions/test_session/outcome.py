"""Gathers the facts that decide the verdict of a whole session. ``raftkit/report/ending.py`` decides it from them.

The ending is computed anew whenever it is asked for, so a draft of the report and the last screen cannot differ by a
stale copy. It counts every verdict that has come, even one that the ledger still holds back. Until ``is_closed``, it is
*incomplete*, so a session that is killed leaves no report of a pass.
"""

from __future__ import annotations

import os
import sys
import time
from dataclasses import dataclass, field, replace
from typing import TYPE_CHECKING

from raftkit.model import SideFailure
from raftkit.report.checks.check_summary import NO_CHECKS, CheckSummary
from raftkit.report.ending import CommandEnding
from raftkit.report.excused_parts import ExcusedParts
from raftkit.report.screen.terminal import is_silenced
from raftkit.runner.repeating.one_version import SourceChanged
from raftkit.sessions.batch.tally.side_failures import reported_side_failure
from raftkit.sessions.test_session.ledger import Ledger
from raftkit.sessions.test_session.settings import Settings

if TYPE_CHECKING:
    from raftkit.sessions.batch.tally.findings import Findings

_NEEDS_ALL_CHECKS = "the session cannot pass, because the state invariants were not checked to the end"


@dataclass(kw_only=True)
class SessionOutcome:
    """The results of the runs, and everything else that decides how the session ends.

    Attributes:
        started: The time at which the session began, on the monotonic clock.
        lost_reports: A sentence for each report that could not be written. ``ReportFiles`` appends to this list.
        troubles: A sentence for each other reason why the results cannot be trusted.
        change: The first change of the code or of a suite, if one was seen.
        refusal: The reason why the implementation cannot be loaded, or an empty string.
        findings: The findings in runs that passed. None unless ``raftkit test`` has checked their fields.
        was_signalled: Whether Ctrl-C or another signal has ended the runs.
        is_closed: Whether no further result will come.
    """

    ledger: Ledger
    settings: Settings
    started: float
    lost_reports: list[str]
    troubles: list[str] = field(default_factory=list)
    change: SourceChanged | None = None
    refusal: str = ""
    findings: Findings | None = None
    was_signalled: bool = False
    is_closed: bool = False

    @property
    def ending(self) -> CommandEnding:
        """The session's verdict and counts, as they stand now."""
        side_failure = None
        if self.side_failure:
            side_failure = reported_side_failure(
                self.side_failure, self.settings.implementation, self.settings.mode
            )
        ending_of_runs = CommandEnding.of(self.ledger.known.values(), planned=len(self.ledger.plan.runs))
        skipped_in_checks = self.findings.skipped_checks if self.findings else frozenset()
        suspected_in_checks = self.findings.suspicions if self.findings else frozenset()
        return replace(
            ending_of_runs,
            skipped_checks=ending_of_runs.skipped_checks | skipped_in_checks,
            suspicions=ending_of_runs.suspicions | suspected_in_checks,
            fails_on_finding=bool(self.findings and self.findings.fail_command),
            side_failure=side_failure,
            excused_parts=self._excused_parts(),
            troubles=self.all_troubles,
            changed_files=self.change.files if self.change else (),
            refusal=self.refusal,
            was_signalled=self.was_signalled,
            has_lost_output=is_silenced(sys.stdout),
            is_under_way=not self.is_closed,
        )

    @property
    def all_troubles(self) -> tuple[str, ...]:
        """A sentence for each reason why the session cannot pass, even if all of its runs have."""
        check_errors = self.findings.errors if self.findings else []
        return (*self.troubles, *check_errors, *self.lost_reports)

    @property
    def side_failure(self) -> SideFailure | None:
        """The first safety rule that was broken outside the tests."""
        for result in self.ledger.complete.values():
            if result.side_failure:
                return result.side_failure
        return None

    def _excused_parts(self) -> tuple[str, ...]:
        if not self.is_closed:
            return ()
        parts = ExcusedParts()
        for run, result in self.ledger.runs_and_results:
            # The runs that wait are only a sample of their parts. A seed may pick nothing but restarts for them, so
            # it proves nothing if all of them are excused.
            if not run.waits:
                parts.add(result.part, result.verdict, result.inference)
        return parts.sentences()

    @property
    def wall_seconds(self) -> float:
        """The real time since the session began."""
        return time.monotonic() - self.started

    def note_missing_checks(self) -> None:
        """Note that field checks were planned and not made. They might have failed the session."""
        if _NEEDS_ALL_CHECKS not in self.troubles:
            self.troubles.append(_NEEDS_ALL_CHECKS)

    def check_summary(self) -> CheckSummary:
        """Return the summary of the field checks."""
        if not self.findings:
            return NO_CHECKS
        return self.findings.summary(is_kept=os.access(self.settings.folder, os.W_OK))
