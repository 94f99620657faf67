"""Which failures of a run are made again to find their lines.

One bug fails many tests, and finding its line once is enough. So failures that look alike form a group, and the first
of each is watched. The choice follows from the order of the tests, and not from which worker has ended first.
"""

from collections.abc import Callable, Hashable, Iterable, Iterator, Sequence
from typing import TypeVar

MOST_TRIES = 3
"""Of one group. A run may hide the line that the next one shows, but some bugs have no line in any run."""
WATCHING = "running failed tests again, to find their causes"
"""The live line meanwhile."""

Item = TypeVar("Item")


def grouped(failures: Iterable[Item], symptom: Callable[[Item], Hashable]) -> list[list[Item]]:
    """Return the failures with equal symptoms, in the order in which they have come."""
    groups: dict[Hashable, list[Item]] = {}
    for failure in failures:
        groups.setdefault(symptom(failure), []).append(failure)
    return list(groups.values())


def in_rounds(groups: Iterable[Sequence[Item]], is_enough: Callable[[Item], bool]) -> Iterator[list[Item]]:
    """Yield failures that can be watched at the same time: the first of each group, and then further tries.

    Args:
        is_enough: Says of a failure that has just been watched whether its group needs no further try.
    """
    waiting = list(groups)
    for tries in range(MOST_TRIES):
        waiting = [group for group in waiting if len(group) > tries]
        if waiting:
            yield [group[tries] for group in waiting]
        waiting = [group for group in waiting if not is_enough(group[tries])]
