"""Which failures and findings are made again to find their lines. ``raftkit why`` does that for the others.

One bug fails many tests, and finding its line once is enough. So failures that look alike form a group, and the first
quick one of each gets an instrumented rerun. The choice follows from the caller's order, and not from which worker has
ended first.
"""

from collections.abc import Callable, Hashable, Iterable, Iterator
from dataclasses import dataclass
from typing import Generic, TypeVar

from raftkit.runner.explaining.rerun_limits import LONG_RERUN_SECONDS, RERUN_SECONDS

MOST_TRIES = 3
"""Of one group. A run may hide the line that the next one shows, but some bugs have no line in any run."""
MOST_FINDINGS = 6
"""A lab with more kinds of finding has enough to fix."""
MOST_KINDS_AT_ONCE = 6
"""The same for the failures that are explained while a batch goes on. The others wait for its end."""
LONGEST_SECONDS = 2 * LONG_RERUN_SECONDS
"""For what says little without its second run: a finding, a hang, or a tester's complaint about a service."""
RERUNNING = "rerunning failed tests to find the causes"
"""The live line meanwhile."""

Run = TypeVar("Run")


@dataclass(frozen=True, slots=True, kw_only=True)
class FailureToExplain(Generic[Run]):
    """What the choice needs to know of a failure.

    Attributes:
        run: Whatever the caller needs to make it again.
        symptom: Equal for failures that look alike.
        seconds: The processor time that its second run is expected to take.
        first_seconds: That of its first run. Whoever has waited for that will wait as long again.
        most_seconds: What it may take if its group has no quick failure.
    """

    run: Run
    symptom: Hashable
    seconds: float
    first_seconds: float = 0.0
    most_seconds: float = LONG_RERUN_SECONDS

    @property
    def is_quick(self) -> bool:
        return self.seconds < max(RERUN_SECONDS, self.first_seconds)


def choose_explained(
    failures: Iterable[FailureToExplain[Run]],
    is_enough: Callable[[Run], bool] = lambda run: True,
    *,
    most_long: int | None = 1,
) -> Iterator[tuple[list[Run], float]]:
    """Yield rounds of runs that can be made at the same time, with the processor time that each may take.

    The last round is for groups that have only long failures: a finished lab often fails only in its longest test.

    Args:
        is_enough: Says of a run of the round before whether its group needs no further try.
        most_long: How many such groups get a run, the quickest first; None for all.
    """
    groups: dict[Hashable, list[FailureToExplain[Run]]] = {}
    for failure in failures:
        groups.setdefault(failure.symptom, []).append(failure)

    waiting = [[each.run for each in group if each.is_quick] for group in groups.values()]
    for tries in range(MOST_TRIES):
        if waiting := [runs for runs in waiting if len(runs) > tries]:
            yield [runs[tries] for runs in waiting], RERUN_SECONDS
        waiting = [runs for runs in waiting if not is_enough(runs[tries])]

    quickest = [
        min(group, key=lambda each: each.seconds)
        for group in groups.values()
        if not any(each.is_quick for each in group)
    ]
    affordable = [each for each in quickest if each.seconds < each.most_seconds]
    if chosen := sorted(affordable, key=lambda each: each.seconds)[:most_long]:
        yield [each.run for each in chosen], max(each.most_seconds for each in chosen)


def seconds_for_finding(number: int) -> float:
    """Return what the search for a finding's line may take. Findings are numbered from 0 as they come."""
    return LONGEST_SECONDS if number < MOST_FINDINGS else 0.0
