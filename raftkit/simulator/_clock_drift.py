"""Clocks that run too fast or too slow, each for one group of tasks.

A group's clock shows how much time has passed *for it*, and what a task of it waits for is measured by
that clock: one that is 10 % fast shows 11 s after 10, and a sleep of one second takes 909 ms. A clock
never goes back.
"""

import msgspec

TRUE_RATE = 1_000_000
"""Microseconds that a true clock shows after a second."""


class DriftingClock(msgspec.Struct):
    """It showed ``shown_ns`` when it was ``since_ns``, and has run at ``rate`` since."""

    shown_ns: int
    since_ns: int
    rate: int

    def at(self, now_ns: int) -> int:
        """What it shows at a moment."""
        return self.shown_ns + (now_ns - self.since_ns) * self.rate // TRUE_RATE

    def true_ns(self, span_ns: int) -> int:
        """How long it takes until it has moved on by a span."""
        return -(-span_ns * TRUE_RATE // self.rate)
