"""The conditions under which a test of a suite runs, where they differ from those that its seed draws."""

from dataclasses import dataclass
from enum import StrEnum

from raftkit.model.injected_pauses import LastPause


class PauseChoice(StrEnum):
    """Whether a run pauses threads; see ``setup/slow_runs.py``."""

    AS_DRAWN = "as drawn"
    NONE = "none"


@dataclass(frozen=True, slots=True, kw_only=True)
class Conditions:
    """By default, the seed decides everything.

    Attributes:
        pauses: A ``LastPause`` keeps the drawn pauses only up to that one, to find the pause that mattered.
        network_salt: Another number gives the messages other fates, and changes nothing else. Such a run is called a
            neighbour of the seed.
        most_events: The number of events, without log lines, at which the run is given up; 0 for no limit.
        is_trial: Whether no side run learns the names in its messages, and nothing explains its failure.
        has_no_lessons: Whether no side run learns those names, because that run has exceeded the limits.
    """

    pauses: PauseChoice | LastPause = PauseChoice.AS_DRAWN
    network_salt: int = 0
    most_events: int = 0
    is_trial: bool = False
    has_no_lessons: bool = False
