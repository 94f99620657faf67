"""Code takes time: threads begin late, wake up late, and are held up before a lock or a save.

On a real machine a thread that was started may run after a message that arrives later, and one that has
looked at something may go on when that is no longer true. Here computing costs nothing, so such races would
never happen. Pauses make them happen: mostly there is none, at times one of a few milliseconds, rarely one of tens.
All of them follow from the seed.

That some threads are late and others are not is what counts: if each were late, they would keep their order.
"""

from collections.abc import Callable
from math import log

from raftkit.simulator._random_streams import on_chance_change, random_stream

MS = 1_000_000
LATE_STARTS = 0.3
"""Share of new threads that begin late."""
LATE_WAKES = 0.03
"""Share of waiting threads that go on late, once what they wait for has come."""
SLOW_LOCKS = 0.03
"""Share of locks that are taken late."""
SLOW_SAVES = 0.2
"""Share of saves that take time."""
SHORTEST_MS = 0.1
DOUBLINGS = 6
"""An ordinary pause takes the shortest time, doubled up to so many times: 6.4 ms."""
LONG = 0.02
"""Share of pauses that are long."""
LONG_MS = (20.0, 80.0)


class Pauses:
    """Draws how long threads of one kernel are held up."""

    def __init__(self, seed: str) -> None:
        self._random = random_stream(f"{seed}/pauses")
        self.at_start = self._of(LATE_STARTS)
        self.at_wake = self._of(LATE_WAKES)
        self.at_lock = self._at_any_lock = self._of(SLOW_LOCKS)
        self.at_save = self._of(SLOW_SAVES)

    def delay_next_lock(self, ns: int, is_meant: Callable[[], bool]) -> None:
        """Let the next lock be taken ``ns`` late, if ``is_meant`` then holds for the running thread."""

        def draw_once() -> int:
            self.at_lock = self._at_any_lock
            return ns if is_meant() else self.at_lock()

        self.at_lock = draw_once

    def _of(self, share: float) -> Callable[[], int]:
        """Return what draws one kind of pause, in nanoseconds; 0 for none.

        How many go by without one is drawn once for all of them: nearly every call only counts.
        """
        random = self._random
        scale = 1 / log(1 - share)
        left = int(log(1 - random.random()) * scale)

        def draw() -> int:
            nonlocal left
            if left:
                left -= 1
                return 0
            left = int(log(1 - random.random()) * scale)
            if random.random() < LONG:
                return int(random.uniform(*LONG_MS) * MS)
            return int(SHORTEST_MS * 2 ** random.uniform(0, DOUBLINGS) * MS)

        def redraw() -> None:
            nonlocal left
            left = int(log(1 - random.random()) * scale)

        on_chance_change(redraw)
        return draw


class Wait:
    """Words for what a task is parked on when no object stands for it."""

    __slots__ = ("text",)

    def __init__(self, text: str) -> None:
        self.text = text

    def __str__(self) -> str:
        return self.text


class PausedTurn(Wait):
    """What a thread is parked on that could run, but was stopped for a moment."""


HELD_UP = PausedTurn("its turn: it was delayed for a moment")
"""What a thread is parked on meanwhile."""
