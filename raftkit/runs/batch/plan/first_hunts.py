"""The further runs of a hunt up to schedule 7. A hunt that an earlier release has begun goes on by these rules."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from random import Random

from raftkit.model import RunMode, schedules
from raftkit.model.harshness import SEEDS_FOR_CRASHES, Harshness
from raftkit.runs.batch.plan.further_runs import (
    CrashRun,
    FirstRun,
    FurtherRun,
    HarshRun,
    NoCrashRun,
    TappedCheck,
    other_seed,
)
from raftkit.runs.batch.plan.second_runs import EARLY_SEEDS, FEW_TESTS, CheckShare
from raftkit.runs.batch.plan.seeds import DRAWN_BOUND
from raftkit.runs.batch.record.checked_run import CheckedRun

PLAIN_CHECKS = CheckShare(every=100, first=4, advance_events=6_000, most_in_advance=4)
SLOW_CHECKS = CheckShare(every=30, first=9, advance_events=12_000, most_in_advance=40)
SHORT_RUN_EVENTS = 1_000
"""With slow places, a longer run has only its messages checked. Such runs must be many, since each has other places."""
BUSY_KILLS_EVERY = 50
CRASHES_EVERY = 200
FIRST_CRASHES = 2


@dataclass(frozen=True, slots=True, kw_only=True)
class FirstHuntFollowUps:
    """They depend only on the place of the seed, and on the events of its first run.

    Attributes:
        place: That of the seed among all of the batch, counted from 0.
        tests: How many tests the batch has.
    """

    test: str
    seed: int
    place: int
    tests: int
    mode: RunMode

    def after(self, first: FirstRun, made: Sequence[CheckedRun]) -> Iterator[FurtherRun]:
        """Yield the further runs."""
        if first.has_passed and not self.mode.checks_rules:  # or else the first run has been checked
            yield from self._checks(first.events)
        if first.has_passed and first.has_restarts:
            yield from self._busy_kills()
        if first.has_restarts:
            yield from self._crashes(first)

    def _checks(self, events: int) -> Iterator[TappedCheck]:
        mode = self.mode
        slow_checks_made = 0
        if PLAIN_CHECKS.count_runs(self.place, events, self.tests):
            yield TappedCheck(self.seed, mode.harshness(self.seed))
            slow_checks_made += bool(mode.harsh)
        may_be_slow = mode.harsh or (schedules.HUNTS.is_in(mode.schedule) and not mode.calm)
        if not may_be_slow:
            return
        for number in range(slow_checks_made, SLOW_CHECKS.count_runs(self.place, events, self.tests)):
            seed = other_seed(self.seed, number)
            yield TappedCheck(seed, Harshness.SLOW_PLACES, reads_fields=events <= SHORT_RUN_EVENTS)

    def _busy_kills(self) -> Iterator[HarshRun]:
        is_in_advance = self.tests < FEW_TESTS and self.place < EARLY_SEEDS // 2
        is_due = is_in_advance or self.place % BUSY_KILLS_EVERY == 1
        if is_due and schedules.BUSY_KILLS.is_in(self.mode.schedule) and not self.mode.calm:
            yield HarshRun(SEEDS_FOR_CRASHES[self.seed % len(SEEDS_FOR_CRASHES)], Harshness.CRASHES)

    def _crashes(self, first: FirstRun) -> Iterator[CrashRun | NoCrashRun]:
        is_in_advance = self.tests < FEW_TESTS and self.place == FIRST_CRASHES + 1
        is_due = is_in_advance or self.place % CRASHES_EVERY == FIRST_CRASHES
        if not (is_due and schedules.CRASHES_AFTER_SAVES.is_in(self.mode.schedule)):
            return
        if not first.has_passed:
            yield NoCrashRun("these runs need a seed that passed first")
            return
        if "Snapshot" in self.test and not first.has_snapshots:
            # Until 2020, each lab had its own name for that method.
            yield NoCrashRun(f"{self.test} never called Raft's Snapshot method")
        # All tests lead to the same run there, so each draws another seed for it.
        seed = Random(f"{self.seed}/{self.test}/crashes").randrange(DRAWN_BOUND)
        yield CrashRun(seed, takes_snapshots=first.has_snapshots)
