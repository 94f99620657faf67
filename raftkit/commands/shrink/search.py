"""The search: cut after cut, as long as what is left still fails.

This is delta debugging. Hypothesis does not fit: it shrinks the choices of its own generators, and its
passes are internal. Here the input is a text that was not generated, the result must be the same text
with less in it, and candidates must run in parallel. The loop below is enough for that.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass
from itertools import islice
from typing import TypeAlias, TypeVar

from raftkit.commands.shrink.suite_tree import Tree
from raftkit.model import Result

B = TypeVar("B")
"""A failing candidate, with its result."""
C = TypeVar("C")
"""A candidate."""

Cut: TypeAlias = Callable[[B], Iterable[C]]
"""Proposes smaller candidates, the largest cut first."""
Trial: TypeAlias = Callable[[Iterator[tuple[int, C]]], tuple[int, B] | None]
"""Returns the first candidate that still fails, with its number."""


def minimise(
    best: B, cuts: Mapping[str, Cut[B, C]], trial: Trial[C, B], *, is_smaller: Callable[[C, B], bool]
) -> Iterator[tuple[str, B]]:
    """Yield ever smaller failing candidates, each with the name of the cut that found it.

    After a success, a cut continues at the same number, because its next proposal has moved to that
    place. The search ends after a round in which no cut has removed anything.

    Args:
        best: The smallest failing candidate so far.
        cuts: By their names, cheap and large ones first.
        trial: Says which candidates fail.
        is_smaller: Whether a candidate is worth a trial. All cuts share this measure, so the search
            ends.
    """
    while True:
        is_done = True
        for name, cut in cuts.items():
            place = 0
            while found := trial(_worth_it(best, cut, place, is_smaller)):
                place, best = found
                is_done = False
                yield name, best
        if is_done:
            return


def _worth_it(
    best: B, cut: Cut[B, C], place: int, is_smaller: Callable[[C, B], bool]
) -> Iterator[tuple[int, C]]:
    for number, candidate in islice(enumerate(cut(best)), place, None):
        if is_smaller(candidate, best):
            yield number, candidate


def chunks(count: int) -> Iterator[slice]:
    """Yield parts of a list to leave out: all of it, its halves, quarters, and so on to single items."""
    length = count
    while length:
        yield from (slice(start, min(start + length, count)) for start in range(0, count, length))
        length = (length + 1) // 2 if length > 1 else 0


# -- A failing candidate


@dataclass(frozen=True, slots=True, kw_only=True)
class Candidate:
    """A suite of one test, and a run of it that failed.

    Attributes:
        is_fair: Whether the sound implementation passes it. A vacuous run, in which a fault never had
            an effect, does not count as a pass.
    """

    tree: Tree
    seed: int
    result: Result
    is_fair: bool = True
