"""All that chance decides in a run comes from streams of random numbers, and each stream follows from its name.

A *continuation* is a run that is the same as another up to some moment. There, every stream gets other numbers: those
that exist, and those that begin later. Only such a run keeps a list of its streams; an ordinary run pays nothing.
"""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from random import Random
from weakref import WeakValueDictionary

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
