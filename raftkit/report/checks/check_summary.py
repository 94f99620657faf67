"""What the checked runs of a command have shown, as all reports take it."""

from collections import Counter
from collections.abc import Iterable
from dataclasses import dataclass, field

from raftkit.model import CHAOS, SAVES
from raftkit.model.harshness import Harshness
from raftkit.report.checks.check_extent import CheckExtent
from raftkit.report.reported_result import ReportedResult
from raftkit.support.text import pluralize

VIOLATION, UNCONFIRMED = "safety violation", "unconfirmed finding"


def finding_word(is_confirmed: bool) -> str:
    """Return what all reports call a finding in a run that passed."""
    return VIOLATION if is_confirmed else UNCONFIRMED


def finding_counts(words: Iterable[str]) -> list[str]:
    """Return ``["1 safety violation", "2 unconfirmed findings"]``, given the word for each finding."""
    return [pluralize(count, word) for word, count in Counter(words).items()]


@dataclass(frozen=True, slots=True)
class ReportedFinding:
    """One defect, and the run that shows it. Its ``folder`` may not be written yet.

    ``count`` runs had it, ``among`` those that could show it: a run without fields cannot show a violation.
    ``condition`` is the harsh condition of the run that shows it, if it had one. A finding that ``is_confirmed`` is a
    safety violation, and ``fails_command``. With ``--fail-on-warnings``, every finding does.
    """

    record: ReportedResult
    folder: str
    condition: Harshness | None
    count: int
    is_gotest: bool = True
    among: int = 0
    is_confirmed: bool = False
    fails_command: bool = False

    @property
    def label(self) -> str:
        return finding_word(self.is_confirmed)

    @property
    def has_injected_pauses(self) -> bool:
        return self.condition in (Harshness.INJECTED_PAUSES, Harshness.CRASHES)

    @property
    def needs_crash(self) -> bool:
        """Whether a gotest batch has found it by a crash after a save."""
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

    @property
    def count_texts(self) -> list[str]:
        """What a last line says of the findings."""
        return finding_counts(finding.label for finding in self.findings)


NO_CHECKS = CheckSummary()
