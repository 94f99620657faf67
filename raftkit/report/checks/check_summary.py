"""What the checked runs of a command have shown, as all reports take it."""

from dataclasses import dataclass, field

from raftkit.model import CHAOS, SAVES
from raftkit.model.harshness import Harshness
from raftkit.report.checks.check_extent import CheckExtent
from raftkit.report.reported_result import ReportedResult


@dataclass(frozen=True, slots=True)
class ReportedFinding:
    """One defect, and the run that shows it. Its ``folder`` may not be written yet.

    ``count`` runs had it, ``among`` those that could show it: a run without fields cannot show a wrong step.
    ``condition`` is the harsh condition of the run that shows it, if it had one.
    """

    record: ReportedResult
    folder: str
    condition: Harshness | None
    count: int
    is_gotest: bool = True
    among: int = 0

    @property
    def has_slow_places(self) -> bool:
        return self.condition in (Harshness.SLOW_PLACES, Harshness.CRASHES)

    @property
    def needs_crash(self) -> bool:
        """Whether a hunt has found it by a crash after a save."""
        return self.is_gotest and self.record.result.part == SAVES

    @property
    def is_from_suite(self) -> bool:
        """Whether ``gotest`` has found it with one of raftkit's own tests, and not with one of the lab's."""
        return self.is_gotest and self.record.result.part in (SAVES, CHAOS)


@dataclass(frozen=True, slots=True, kw_only=True)
class CheckSummary:
    """The findings, the one to start with first, and how much was checked."""

    findings: list[ReportedFinding] = field(default_factory=list)
    extent: CheckExtent = field(default_factory=CheckExtent)

    @property
    def runs(self) -> int:
        """How many runs were really checked."""
        return self.extent.runs


NO_CHECKS = CheckSummary()
