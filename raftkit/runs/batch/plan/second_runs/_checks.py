"""Which passing runs are made again, to check them against the paper.

A mistake is common, and only its harm is rare: a candidate counts an old vote in nearly every run, and the tester
notices once in hundreds. So checks get a share of the work. Work is counted in events, and a batch decides by a run's
own events and the place of its seed. So neither the clock, ``-j``, ``--dask`` nor ``--resume`` changes the choice.
"""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from random import Random
from typing import NamedTuple, Self

import msgspec

from raftkit.model import Clock, OracleSet, Result, RunMode, schedules
from raftkit.model.slow_places import ONLY_AT_CRASHES
from raftkit.runs.batch.plan.seeds import DRAWN_BOUND, Seeds
from raftkit.runs.batch.plan.spec import BatchSpec
from raftkit.support.option_values import SEED_BOUND

EARLY_SEEDS = 10
"""A batch with fewer seeds has no checks, and each test spends its advance on so many."""
START_EVENTS = 250
"""Starting a run is as much work as this many events."""
SHORT_RUN_EVENTS = 1_000
"""With slow places, a longer run has only its messages checked. Such runs must be many, since each has other places."""
FEW_TESTS = 3
"""Whoever names fewer tests suspects them, so they share the advance of this many."""
LATER_WORK = 0.2
"""About what the checks add to the seeds that follow the early ones."""
TEST_SHARE = 0.05
"""Of the events of the whole ``raftkit test``. A checked run costs three to four plain ones."""


@dataclass(frozen=True, slots=True, kw_only=True)
class CheckShare:
    """How much of one test's work goes to one kind of checked run.

    Attributes:
        every: One of so many seeds is checked, and hence that share of the events.
        first: The place of the first such seed. Even the costliest test gets this check, but plain seeds come first.
        advance_events: What the early seeds may check besides. That buys many runs of a cheap test, and none of a
            costly one.
        most_in_advance: Further runs would show little that is new.
    """

    every: int
    first: int
    advance_events: int
    most_in_advance: int

    def count_runs(self, place: int, events: int, tests: int) -> int:
        """Return how many checked runs follow the seed at a place, whose run had so many events."""
        regular = int(place % self.every == self.first)
        if place >= EARLY_SEEDS:
            return regular
        advance = self.advance_events * max(FEW_TESTS, tests) // tests
        affordable = min(advance // (events + START_EVENTS), self.most_in_advance)
        dealt_to_this_seed = len(range(place, affordable, EARLY_SEEDS))
        return max(regular, dealt_to_this_seed)


IN_STRESS = CheckShare(every=25, first=4, advance_events=500, most_in_advance=2)
IN_HUNT = CheckShare(every=100, first=4, advance_events=6_000, most_in_advance=4)
SLOW_IN_HUNT = CheckShare(every=30, first=9, advance_events=12_000, most_in_advance=40)
"""The course's tests are quick without a trace: checking fields costs about twelve plain runs, and messages four."""
BUSY_KILLS_EVERY = 50
"""Only the tester judges such a run, so it costs one plain run."""
CRASHES_EVERY, FIRST_CRASHES = 200, 2
"""One run with a crash after each kind of save tries nearly all kinds, so a hunt needs few."""


class PlannedCheck(NamedTuple):
    """One checked run to make."""

    seed: int
    has_pauses: bool = False
    checks_fields: bool = True


@dataclass(frozen=True, slots=True)
class CheckPlan:
    """Tells the workers of a batch which checked runs to make."""

    seeds: Seeds
    tests: int
    mode: RunMode
    is_gotest: bool

    @classmethod
    def of(cls, spec: BatchSpec) -> Self | None:
        """Return the plan of a batch, or None if it makes no further runs."""
        if spec.mode.checks_rules:
            is_wanted = not spec.is_gotest  # gotest then checks the run that decides
        else:
            has_many_seeds = spec.seeds.size is None or spec.seeds.size >= EARLY_SEEDS
            is_wanted = has_many_seeds and not spec.own_seeds  # a repeat is no hunt
        plan = cls(spec.seeds, len(spec.tests), spec.mode, spec.is_gotest)
        return plan if is_wanted and has_checks(spec.mode, is_gotest=spec.is_gotest) else None

    @classmethod
    def of_hunt(cls, spec: BatchSpec) -> Self | None:
        """The same for the workers of ``gotest``. With ``--oracles all``, a hunt still makes its runs with crashes."""
        plan = cls.of(msgspec.structs.replace(spec, mode=replace(spec.mode, checks_rules=False)))
        return plan and replace(plan, mode=spec.mode)

    def checks_after(self, seed: int, events: int) -> list[PlannedCheck]:
        """Return the checked runs that follow a run which has passed with so many events."""
        mode, place = self.mode, self.seeds.index_of(seed)
        if self.is_gotest and mode.checks_rules:
            return []
        share = IN_HUNT if self.is_gotest else IN_STRESS
        is_checked = mode.checks_rules or share.count_runs(place, events, self.tests)
        checks = [PlannedCheck(seed, has_pauses=mode.harsh)] if is_checked else []
        may_be_slow = mode.harsh or (schedules.HUNTS.is_in(mode.schedule) and not mode.calm)
        if self.is_gotest and may_be_slow:
            made = sum(check.has_pauses for check in checks)
            checks += [
                # A seed has one set of slow places. Further runs take seeds that the hunt will not reach.
                PlannedCheck(
                    (seed + number * DRAWN_BOUND) % SEED_BOUND,
                    has_pauses=True,
                    checks_fields=events <= SHORT_RUN_EVENTS,
                )
                for number in range(made, SLOW_IN_HUNT.count_runs(place, events, self.tests))
            ]
        return checks

    def busy_kill_seeds(self, seed: int) -> list[int]:
        """Return the seeds of the runs with pauses only around crashes that follow a pass with restarts."""
        place = self.seeds.index_of(seed)
        is_in_advance = self.tests < FEW_TESTS and place < EARLY_SEEDS // 2
        is_due = is_in_advance or place % BUSY_KILLS_EVERY == 1
        may_be_slow = schedules.BUSY_KILLS.is_in(self.mode.schedule) and not self.mode.calm
        return [ONLY_AT_CRASHES[seed % len(ONLY_AT_CRASHES)]] if is_due and may_be_slow else []

    def crash_seeds(self, test: str, seed: int) -> list[int]:
        """Return the seeds of the runs with a crash after each kind of save that follow a pass with restarts.

        All tests lead to the same run there, so each draws other seeds for it.
        """
        place = self.seeds.index_of(seed)
        is_in_advance = self.tests < FEW_TESTS and place == FIRST_CRASHES + 1
        is_due = is_in_advance or place % CRASHES_EVERY == FIRST_CRASHES
        is_known = schedules.CRASHES_AFTER_SAVES.is_in(self.mode.schedule)
        return [Random(f"{seed}/{test}/crashes").randrange(DRAWN_BOUND)] if is_due and is_known else []


def has_checks(mode: RunMode, *, is_gotest: bool = False) -> bool:
    """Whether passing runs of a mode may be checked. A hunt had checks of messages before there were any of fields."""
    is_known = is_gotest or schedules.FIELD_FINDINGS.is_in(mode.schedule)
    return is_known and mode.clock is Clock.VIRTUAL and mode.oracles is OracleSet.ALL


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
    return chosen


def _work(result: Result) -> int:
    return result.events + START_EVENTS
