"""How long messages take, and which are late, come twice or get lost.

An unreliable network delays and loses messages as the lab's does. Beside that there is rough weather on every network:
Raft does not rely on the order of messages (Raft §5.5), and ordinary networks deliver a few of them late. But the lab's
tests ask for some things within two seconds and without a second try, which needs a leader that stays. So on a reliable
network a message is late by no more than the lab's unreliable one may hold it back. Where the network is unreliable,
messages are later, and some replies come after whole terms.

Which messages the weather meets follows from a stream of its own: with the same seed, everything else stays as it is.
"""

from dataclasses import replace
from random import Random

from raftkit.cluster.network._message_faults import DeliveryPlan
from raftkit.model import MS
from raftkit.simulator import random_stream

LATENCY_US = (50, 500)
"""A delivery that nothing delays, microseconds."""
STEADY_NS = 275_000
"""The same on a steady network, nanoseconds."""
UNRELIABLE_WAIT_MS = (0, 26)
REFUSAL_MS = (1, 10)
"""How soon an app learns that nothing listens at a port."""
LOSS = 0.1
"""Share of requests, and of replies, that an unreliable network loses."""
REORDER = 2 / 3
"""Share of replies that long reordering holds back."""
REORDER_MIN_MS = 200
REORDER_SPREAD_MS = 2_000
RETRY_STEP_NS = 2 * MS
"""Once a clerk has asked each server in one operation, each further request takes so much longer than the last, up to
the longest wait of an unreliable network. Otherwise a clerk that never pauses sends thousands during one election."""

# -- Rough weather

LATE = 0.05
"""Share of requests and of replies that are late."""
TWICE = 0.03
"""Share of requests that arrive a second time."""
VERY_LATE = 0.03
"""Share of replies that an unreliable network holds back for long."""
SHORTEST_MS = 0.5
CALM_MS = 26.0
"""The longest delay while the network is reliable: what the lab's unreliable one may take for any message."""
ROUGH_MS = 200.0
"""The longest delay, and how long after a request its copy comes at the latest."""
VERY_LATE_MS = (100.0, 2_000.0)


def latency_ns(random: Random, *, steady: bool) -> int:
    """Draw how long a message takes that nothing delays."""
    if steady:
        return STEADY_NS
    low, high = LATENCY_US
    return int(low * 1_000 + random.random() * (high - low) * 1_000)


class Weather:
    """Draws what becomes of messages, on top of what rules and the lab's own network do to them.

    Attributes:
        has_struck: Whether it has delayed or repeated a message.
    """

    def __init__(self, seed: str) -> None:
        self._random = random_stream(f"{seed}/weather")
        self.has_struck = False

    def request(self, fate: DeliveryPlan, *, unreliable: bool) -> DeliveryPlan:
        """The fate of a request."""
        if self._random.random() < TWICE:
            fate = replace(
                fate, duplicates_ns=(*fate.duplicates_ns, self._delay(SHORTEST_MS, ROUGH_MS)), why=_why(fate)
            )
        return self._perhaps_late(fate, unreliable=unreliable)

    def reply(self, fate: DeliveryPlan, *, unreliable: bool) -> DeliveryPlan:
        """The fate of a reply."""
        if unreliable and self._random.random() < VERY_LATE:
            return replace(fate, delay_ns=fate.delay_ns + self._delay(*VERY_LATE_MS), why=_why(fate))
        return self._perhaps_late(fate, unreliable=unreliable)

    def _perhaps_late(self, fate: DeliveryPlan, *, unreliable: bool) -> DeliveryPlan:
        if self._random.random() >= LATE:
            return fate
        late_ns = self._delay(SHORTEST_MS, ROUGH_MS if unreliable else CALM_MS)
        return replace(fate, delay_ns=fate.delay_ns + late_ns, why=_why(fate))

    def _delay(self, shortest_ms: float, longest_ms: float) -> int:
        """A time between two others, each doubling as likely as the next."""
        self.has_struck = True
        return int(shortest_ms * (longest_ms / shortest_ms) ** self._random.random() * MS)


def _why(fate: DeliveryPlan) -> str:
    return fate.why or "random delay"
