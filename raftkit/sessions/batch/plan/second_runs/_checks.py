"""Which passing runs are made again, to check them against the paper.

A mistake is common, and only its harm is rare: a candidate counts an old vote in nearly every run, and the tester
notices once in hundreds. So checks get a share of the work. Work is counted in events, and a batch decides by a run's
own events and the place of its seed. So neither the clock, ``-j``, ``--dask`` nor ``--resume`` changes the choice.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from random import Random

from raftkit.model import Clock, OracleSet, Result, RunMode
from raftkit.sessions.batch.plan.extra_runs import FirstRun, SuiteCheck
from raftkit.sessions.batch.record.checked_run import CheckedRun

EARLY_SEEDS = 10
"""A batch with fewer seeds has no checks, and each test spends its advance within so many."""
START_EVENTS = 250
"""Starting a run is as much work as this many events."""
FEW_TESTS = 3
"""Whoever names fewer tests suspects them, so they share the advance of this many."""
LATER_WORK = 0.2
"""About what the checks add to the seeds that follow the early ones."""
TEST_SHARE = 0.05
"""Of the events of the whole ``raftkit test``. A checked run costs three to four plain ones."""
CHECKED_EVERY = 25
"""In a batch, one of so many seeds is checked, and hence that share of the events."""
FIRST_CHECKED = 4
"""The place of the first such seed. Even the costliest test gets this check, but plain seeds come first."""
ADVANCE_EVENTS = 500
"""What the early seeds may check besides. That buys many runs of a cheap test, and none of a costly one."""
MOST_IN_ADVANCE = 2
"""More runs would show little that is new."""


@dataclass(frozen=True, slots=True, kw_only=True)
class StressFollowUps:
    """Whether a seed of ``stress`` or ``chaos`` is checked.

    Attributes:
        place: That of the seed among all of the batch, counted from 0.
        tests: How many tests the batch has.
        checks_each: Whether the user wants every run checked.
    """

    place: int
    tests: int
    checks_each: bool

    def after(self, first: FirstRun, made: Sequence[CheckedRun]) -> Iterator[SuiteCheck]:
        """Yield the check, if it is due."""
        if first.has_passed and self._is_due(first.events):
            yield SuiteCheck()

    def _is_due(self, events: int) -> bool:
        if self.checks_each or self.place % CHECKED_EVERY == FIRST_CHECKED:
            return True
        advance = ADVANCE_EVENTS * max(FEW_TESTS, self.tests) // self.tests
        affordable = min(advance // (events + START_EVENTS), MOST_IN_ADVANCE)
        return self.place < affordable


def has_checks(mode: RunMode) -> bool:
    """Whether passing runs of a mode may be checked."""
    return mode.clock is Clock.VIRTUAL and mode.oracles is OracleSet.ALL


def choose_checked(passed: Sequence[Result], needed_tests: Sequence[str]) -> list[Result]:
    """Return the runs of the whole ``raftkit test`` that are checked.

    Each of the needed tests gets one, whatever it costs. The seed deals out the rest of the share, so that another
    seed checks other tests.
    """
    first_runs = {result.id: result for result in reversed(passed)}
    chosen = [first_runs[test] for test in needed_tests if test in first_runs]
    others = [result for result in passed if result not in chosen]
    left = TEST_SHARE * sum(map(_work, passed)) - sum(map(_work, chosen))
    for result in sorted(others, key=lambda each: Random(f"{each.seed}/{each.id}/check").random()):
        if _work(result) <= left:
            chosen.append(result)
            left -= _work(result)
    if passed and not chosen:
        return [min(passed, key=_work)]  # a project's settings may have only a few short tests
    return chosen


def _work(result: Result) -> int:
    return result.counted_events + START_EVENTS
