"""Random streams under control: numbers that are chosen, streams that stop being random, and continuations.

A chosen number lies at a certain place of its range: the lowest for the server that is to time out
first, the highest for the last. So the order of the timeouts is known. Several servers may have the
lowest number for their first timeout, and time out together. That holds up to a moment; then chance is
back, since a Raft may need it to get out of a split vote (Raft §5.2).
"""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from random import Random
from weakref import WeakValueDictionary

import msgspec

from raftkit.model import MS

WIDEST = 1 << 30
"""An integer from a wider range is not a timeout but an id, and ids must differ."""
MOST_AT_ONCE = 8
"""A server that draws more often in one moment is waiting for a different number, so it gets random ones."""
FIRST_DRAW_NS = 10 * MS
"""A server draws its first timeout within this time from the begin of a run."""
BELOW_ONE = 1 - 2**-53
"""The highest number that ``random()`` returns."""


class DrawPlaces(msgspec.Struct, frozen=True, kw_only=True):
    """Where in their ranges a server's numbers lie, from 0 for the lowest to 1 for the highest.

    Attributes:
        first: The place of those that it draws as the run begins.
        usual: The place of the others.
        by_ms: Exceptions, by the millisecond in which the number is drawn.
        until_ns: The moment from which on chance decides.
    """

    first: float
    usual: float
    by_ms: dict[int, float]
    until_ns: int


class ChosenDraws:
    """Says where the next number lies.

    Args:
        places: Where the numbers lie.
        tell: Is called once in each moment in which numbers are chosen.
    """

    def __init__(self, places: DrawPlaces, *, now: Callable[[], int], tell: Callable[[], None]) -> None:
        self._places = places
        self._now = now
        self._tell = tell
        self._drawn_ns = -1
        self._drawn = 0

    def next(self) -> float | None:
        """The place of the next number, below 1; None when chance decides."""
        now_ns, places = self._now(), self._places
        if now_ns != self._drawn_ns:
            self._drawn_ns, self._drawn = now_ns, 0
        self._drawn += 1
        if now_ns >= places.until_ns or self._drawn > MOST_AT_ONCE:
            return None
        if self._drawn == 1:
            self._tell()
        usual = places.first if now_ns < FIRST_DRAW_NS else places.usual
        return min(places.by_ms.get(now_ns // MS, usual), BELOW_ONE)


def with_chosen_draws(base: type[Random], draws: ChosenDraws) -> type[Random]:
    """Return a class like ``base`` whose numbers are chosen.

    ``random`` and ``_randbelow`` are all that the methods of Python's own class draw timeouts by; bits and bytes stay
    random.
    """

    class Chosen(base):  # type: ignore[misc, valid-type]
        def random(self) -> float:
            place = draws.next()
            return super().random() if place is None else place

        def _randbelow(self, n: int) -> int:
            place = None if n > WIDEST else draws.next()
            return super()._randbelow(n) if place is None else int(place * n)

    Chosen.__name__ = base.__name__
    return Chosen


class BoundedRandom(Random):
    """A stream of which the first draws are the seed's; every later one is 0, the first of whatever is chosen from.

    Args:
        most: How many draws are the seed's.
    """

    def __init__(self, seed: str, most: int) -> None:
        super().__init__(seed)
        follow_seed(self)
        self._left = most

    def random(self) -> float:
        """Draw, or return 0."""
        if self._left <= 0:
            return 0.0
        self._left -= 1
        return super().random()


# All that chance decides in a run comes from streams of random numbers, and each stream follows from its name.
#
# A *continuation* is a run that is the same as another up to some moment. There, every stream gets other numbers: those
# that exist, and those that begin later. Only such a run keeps a list of its streams; an ordinary run pays nothing.

BITS = 128
"""Enough to tell any two streams apart."""


class RunStreams:
    """The streams of one run."""

    def __init__(self) -> None:
        self.streams: WeakValueDictionary[int, Random] = WeakValueDictionary()
        self.redraws: list[Callable[[], None]] = []
        self._number: int | None = None

    def add(self, stream: Random) -> None:
        """Take in a stream that follows from the seed."""
        self.streams[id(stream)] = stream
        self._reseed(stream)

    def change(self, number: int) -> None:
        """Give all streams other numbers from now on; another ``number``, other ones again."""
        self._number = number
        for stream in list(self.streams.values()):
            self._reseed(stream)
        for redraw in self.redraws:
            redraw()

    def _reseed(self, stream: Random) -> None:
        # By Python's own methods: an implementation may have replaced them in a class of its own.
        if self._number is not None:
            Random.seed(stream, f"{Random.getrandbits(stream, BITS)}~{self._number}")


_chance: RunStreams | None = None
"""Of the run under way, if that is a continuation."""


@contextmanager
def changeable_chance() -> Iterator[RunStreams]:
    """Collect the streams that begin meanwhile, so that they can be changed."""
    global _chance
    _chance = RunStreams()
    try:
        yield _chance
    finally:
        _chance = None


def random_stream(name: str) -> Random:
    """Return a stream that follows from its name."""
    stream = Random(name)
    follow_seed(stream)
    return stream


def follow_seed(stream: Random) -> None:
    """Note that a stream follows from the seed of the run."""
    if _chance is not None:
        _chance.add(stream)


def leave_seed(stream: Random) -> None:
    """Note that a stream gives the same numbers in every run: an implementation has chosen its seed."""
    if _chance is not None:
        _chance.streams.pop(id(stream), None)


def on_chance_change(redraw: Callable[[], None]) -> None:
    """Let a number that was drawn ahead of its use be drawn again when the streams change."""
    if _chance is not None:
        _chance.redraws.append(redraw)
