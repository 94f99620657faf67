"""Late days: what a rubric takes away for each, by the dates that some course systems deliver.

Each member of a group may have their own extension or due date.
"""

from collections.abc import Iterable
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta, timezone
from fractions import Fraction

from raftkit.commands.grade.submissions.submission import Attempt

DATE = "%Y-%m-%d-%H-%M-%S"
"""Of attempts, as they are delivered: the clock of the course's system."""
UTC_DATE = f"{DATE}Z"
"""Of attempts whose system tells the time of Greenwich."""
DAY = timedelta(days=1)
_LAST_ZONE = timezone(timedelta(hours=-12))
"""What is on time on this clock is on time on any."""


@dataclass(frozen=True, slots=True, kw_only=True)
class LateRule:
    """What is taken away of the points for each day that has begun since the deadline.

    Attributes:
        deadline: On the clock of the course's system, or with its zone; None where only decisions tell who is late.
        share: For each day.
    """

    deadline: datetime | None = None
    share: Fraction = Fraction(0)

    def days(self, attempt: Attempt) -> int:
        """How many days late it is; 0 where the delivery does not tell."""
        if self.deadline is None or not self.can_tell(attempt):
            return 0
        if attempt.at.endswith("Z"):
            late = datetime.strptime(attempt.at, UTC_DATE).replace(tzinfo=UTC) - self.deadline
        else:
            late = datetime.strptime(attempt.at, DATE) - self.deadline.replace(tzinfo=None)
        return max(0, -(-late // DAY))

    def known_days(self, attempt: Attempt) -> int | None:
        """The same, but None if the date or the deadline is not known."""
        if self.deadline is None or not self.can_tell(attempt):
            return None
        return self.days(attempt)

    def days_at(self, moment: datetime) -> int:
        """How many days late a moment on the clock of the course's system is."""
        return self.days(Attempt(name="", at=moment.strftime(DATE)))

    def can_tell(self, attempt: Attempt) -> bool:
        """Whether its date can be held against the deadline: one of Greenwich needs a deadline with a zone."""
        return bool(attempt.at) and not self.needs_zone([attempt])

    def needs_zone(self, attempts: Iterable[Attempt]) -> bool:
        """Whether the deadline must say its zone for these."""
        has_none = self.deadline is not None and self.deadline.tzinfo is None
        return has_none and any(attempt.at.endswith("Z") for attempt in attempts)

    def assumes_zone(self, attempt: Attempt) -> bool:
        """Whether its late days are right only if the course system's clock has the deadline's time zone."""
        is_local = bool(attempt.at) and not attempt.at.endswith("Z")
        if self.deadline is None or self.deadline.tzinfo is None or not is_local or attempt.has_status:
            return False
        return datetime.strptime(attempt.at, DATE).replace(tzinfo=_LAST_ZONE) > self.deadline

    def taken(self, days: int) -> Fraction:
        """The share that so many days cost."""
        return min(Fraction(1), self.share * days)


NO_LATE_RULE = LateRule()
"""Late days cost nothing."""
