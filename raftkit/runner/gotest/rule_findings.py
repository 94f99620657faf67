"""What the oracles and the invariants say about one run of a lab's own test."""

from dataclasses import dataclass, replace
from typing import Self

from raftkit.model import CHECK_NOT_STARTED, DroppedViolation, Failure


@dataclass(frozen=True, slots=True, kw_only=True)
class RuleCheck:
    """What the trace of a run shows.

    Attributes:
        violations: One of each kind that the fields show, the confirmed ones first. They have no line yet.
        rules: How many invariants have judged it.
        events: How many events were read.
        has_messages: Whether the oracles could read its messages.
        blind_spot: Why not all rules were checked; mostly empty.
        skipped_checks: The checks that could not judge all of the run.
        suspicions: Those of them that were skipped at an apparent violation.
        could_not_start: Whether the program with taps has ended before its first message, unlike the one without.
        stall: What was overdue at the end, if that was sought.
        late_pauses_ns: When that time began, if it had pauses.
    """

    broken_rule: Failure | None = None
    violations: tuple[Failure, ...] = ()
    rules: int = 0
    events: int = 0
    has_messages: bool = False
    blind_spot: str = ""
    skipped_checks: frozenset[str] = frozenset()
    suspicions: frozenset[DroppedViolation] = frozenset()
    could_not_start: bool = False
    stall: str = ""
    late_pauses_ns: int | None = None

    def find_step(self, variant: str) -> Failure | None:
        """Return the violation of a kind."""
        return next((step for step in self.violations if step.variant == variant), None)

    def not_started(self, why: str) -> Self:
        """Return the check of a run that an error of raftkit has ended at once."""
        return replace(self, could_not_start=True, blind_spot=f"{CHECK_NOT_STARTED}: {why}")
