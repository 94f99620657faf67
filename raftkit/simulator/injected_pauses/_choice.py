"""Decides which places are slow, and how long each pause is. ``worlds/go/source/slow`` has the same rules for Go.

As in FoundationDB's BUGGIFY, each run switches some places on. If all were slow, threads would keep their order, and
no leader would last. As in Fray, only operations that synchronize are places: without data races, a pause anywhere else
has the effect of one at the next such operation. Unlike both, the choice depends on the thread's situation.

A place is known by the order of first visits, so a new comment or print changes nothing.
"""

from dataclasses import dataclass, field
from enum import Enum
from random import Random

import msgspec

from raftkit.model import MS
from raftkit.simulator._chance import random_stream

FEW_PAUSES = 12
"""With more, all rest longer. A Raft that locks in each getter has dozens of gaps, and would never commit anything."""


class _Rule(msgspec.Struct, frozen=True):
    """How places are treated.

    Attributes:
        longest_ms: Each pause site draws one of these as the bound of its pauses. A message can overtake a thread
            within 30 ms and a heartbeat within 200 ms, but an election needs more.
        most_rest: After a pause, the place lets that server pass for up to so many times as long. So a rare place is
            slow at every second visit, and a busy one cannot stall its server.
    """

    percent_slow: int
    longest_ms: tuple[int, ...]
    most_rest: int


class Situation(Enum):
    """How a thread comes to a site. Each situation makes a place of its own."""

    IN_GAP = _Rule(70, (50, 400, 900, 900), 1)
    """It has just released a lock, or is about to start. Its author probably thinks that no time passes here."""
    UNLOCKED = _Rule(12, (10, 30, 200, 600), 4)
    """Mostly it has just waited, as for a reply. Late messages test much of that already."""
    LOCKED = _Rule(25, (2, 10, 20, 40), 20)
    """The whole server waits with it. A short pause is enough to show two locks that are taken in the wrong order."""


@dataclass(slots=True)
class CodePlace:
    """A site in one situation. ``longest_ns`` is 0 unless it is slow."""

    number: int
    longest_ns: int
    most_rest: int
    random: Random
    rests_until_ns: dict[object, int] = field(default_factory=dict)

    @classmethod
    def draw(cls, seed: int, number: int, situation: Situation) -> "CodePlace":
        """Return the place that a run visits as its ``number``-th."""
        random, rule = random_stream(f"{seed}/place/{number}"), situation.value
        is_slow = random.randrange(100) < rule.percent_slow
        return cls(number, random.choice(rule.longest_ms) * MS if is_slow else 0, rule.most_rest, random)

    def pause_ns(self, server: object, now_ns: int, slow_places: int) -> int:
        """Draw the pause of one visit; 0 for none. ``slow_places`` counts those of the run so far."""
        if not self.longest_ns or now_ns < self.rests_until_ns.get(server, 0) or self.random.getrandbits(1):
            return 0
        pause_ns = self.random.randint(1, self.longest_ns)
        most_rest = self.most_rest + max(slow_places - FEW_PAUSES, 0)
        self.rests_until_ns[server] = now_ns + pause_ns + self.random.randrange(pause_ns * most_rest)
        return pause_ns


class HeldCalls:
    """The one place of all calls, just before their arguments are encoded. Only some runs have it.

    A request that shares a list with the log then leaves with other entries than it was made with.
    """

    PLACE = 0
    ONE_IN = 10
    """Most calls still leave at once, so that a leader lasts."""
    LONGEST_NS = 900 * MS

    def __init__(self, seed: int) -> None:
        self._random = random_stream(f"{seed}/held calls")

    def pause_ns(self) -> int:
        """Draw the pause of one call; 0 for none."""
        if self._random.randrange(self.ONE_IN):
            return 0
        return self._random.randint(1, self.LONGEST_NS)
