"""How close the passing runs of a gotest batch have come to the tester's deadline for an agreement."""

import re
from typing import NamedTuple, Self

from raftkit.model import SECOND, Failure

NEAR = 0.75
"""Of the deadline. Labs that never missed it took up to 7.1 of 10 s, and labs that seldom did, 8.3 s and more."""


class SlowAgreement(NamedTuple):
    """The slowest call of ``one()`` in a run. It can pass the deadline: the tester lets the last attempt end."""

    took_ns: int
    deadline_seconds: int

    @classmethod
    def if_near(cls, note: str) -> Self | None:
        """Read a note of ``source/timing/facts.go``; None unless it is near the deadline."""
        if not re.fullmatch(r"[0-9]{1,18} [0-9]{1,4}", note):
            return None
        took_ns, deadline_seconds = map(int, note.split())
        return cls(took_ns, deadline_seconds) if took_ns > NEAR * deadline_seconds * SECOND else None

    def __str__(self) -> str:
        return f"the slowest agreement took {self.took_ns / SECOND:.1f} of {self.deadline_seconds} s"


class ExplainedMiss(NamedTuple):
    """A run with a slow agreement, and how it fails when the tester gives up after ``deadline_ns``."""

    test: str
    seed: int
    agreement: SlowAgreement
    deadline_ns: int
    failure: Failure
