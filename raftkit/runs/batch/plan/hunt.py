"""Chooses the further runs that follow one seed of a hunt.

Each kind of further run earns a share of the work that the plain runs have done, and pays for its runs from that. So
a kind whose runs turn out to be costly gets fewer of them, and none starves another. ``hunt_shares.py`` has the shares.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from random import Random

from raftkit.model import SECOND, RunMode
from raftkit.runs.batch.plan.further_runs import (
    CrashRun,
    FirstRun,
    FurtherRun,
    HarshRun,
    NoCrashRun,
    Patience,
    TappedCheck,
    other_seed,
)
from raftkit.runs.batch.plan.hunt_ledger import HANG, WorkDone, round_of
from raftkit.runs.batch.plan.hunt_shares import (
    EARLY_WORK,
    MOST_RUNS,
    SHORT_RUN_EVENTS,
    TURNS,
    Turn,
)
from raftkit.runs.batch.plan.second_runs import EARLY_SEEDS, FEW_TESTS
from raftkit.runs.batch.plan.seeds import DRAWN_BOUND
from raftkit.runs.batch.record.checked_run import CheckedRun

SLOWER, LATER_NS = 2, 20 * SECOND
"""A further run counts as stuck when it has taken so many times as long as the plain one, and this much more."""


@dataclass(frozen=True, slots=True, kw_only=True)
class HuntFollowUps:
    """The further runs of one test and one seed.

    Attributes:
        place: That of the seed among all of the batch, counted from 0.
        tests: How many tests the batch has.
        earlier: What this test has done in the earlier rounds.
        leads_crashes: Whether it is followed by one of the lab's runs with a crash after each kind of save.
    """

    test: str
    seed: int
    place: int
    tests: int
    mode: RunMode
    earlier: WorkDone
    leads_crashes: bool

    def after(self, first: FirstRun, made: Sequence[CheckedRun]) -> Iterator[FurtherRun]:
        """Yield the further runs. Those of the lab's own test follow only a pass."""
        if first.has_passed:
            for turn in TURNS:
                if self._is_possible(turn, first):
                    yield from self._runs_of(turn, first, made)
        if self.leads_crashes:
            yield from self._crash_runs()

    def _is_possible(self, turn: Turn, first: FirstRun) -> bool:
        if turn.is_checked and self.mode.checks_rules:
            return False  # the first run of each seed is checked already
        if turn.condition is not None and self.mode.calm:
            return False
        return first.has_restarts or not turn.needs_restarts

    def _runs_of(self, turn: Turn, first: FirstRun, made: Sequence[CheckedRun]) -> Iterator[FurtherRun]:
        cost = self._expected_cost(turn, first)
        count = self._runs_due(turn, first, cost, self.place) - self._runs_due(
            turn, first, cost, self.place - 1
        )
        count = min(count, MOST_RUNS)
        for number in range(count):
            # The expected cost may be far too low, as for runs that flood the network.
            if sum(check.work for check in made if check.turn == turn.name) >= 2 * count * cost:
                return
            yield self._run(turn, number, first, made)

    def _expected_cost(self, turn: Turn, first: FirstRun) -> float:
        if runs := self.earlier.runs[turn.name]:
            return max(self.earlier.work[turn.name] / runs, 1.0)
        return turn.usual_cost * self._mean_plain_work(first)

    def _mean_plain_work(self, first: FirstRun) -> float:
        if self.earlier.plain_runs:
            return self.earlier.plain_work / self.earlier.plain_runs
        return first.work

    def _runs_due(self, turn: Turn, first: FirstRun, cost: float, place: int) -> int:
        """Return how many runs of a turn this round has made up to the seed at a place, at the expected cost."""
        start = round_of(self.place).start
        if place < max(start, turn.first_place):
            return 0
        plain_work = self.earlier.plain_work + (place + 1 - start) * self._mean_plain_work(first)
        unspent = self._earned(turn, plain_work, place) - self.earlier.work[turn.name]
        at_least = 0 if self.earlier.runs[turn.name] else 1
        return max(int(unspent / cost), at_least)

    def _earned(self, turn: Turn, plain_work: float, place: int) -> float:
        """Return the work that a turn may have done when the seed at a place has ended."""
        earned = turn.share * plain_work
        # Whoever names few tests suspects them. Many tests share the advance and the early work of these few.
        portion = FEW_TESTS / max(self.tests, FEW_TESTS)
        early_work = EARLY_WORK * portion
        if turn.later_share is not None and earned > early_work:
            earned = early_work + (earned - early_work) * turn.later_share / turn.share
        advance = turn.advance * max(portion, 1 / FEW_TESTS) * min(place + 1, EARLY_SEEDS) / EARLY_SEEDS
        return max(earned, advance)

    def _run(self, turn: Turn, number: int, first: FirstRun, made: Sequence[CheckedRun]) -> FurtherRun:
        is_hang_known = self.earlier.has_hang or any(
            check.broke and check.broke.kind == HANG for check in made
        )
        patience = Patience(SLOWER * first.lab_ns + LATER_NS, follows_hang=not is_hang_known)
        if turn.condition is None:
            return TappedCheck(other_seed(self.seed, number), self.mode.harshness(self.seed), turn=turn.name)
        if turn.is_checked:
            reads_fields = first.events <= SHORT_RUN_EVENTS
            return TappedCheck(
                other_seed(self.seed, number), turn.condition, reads_fields, patience, turn.name
            )
        # The first numbers are those of the checks, which should have other slow places than these runs.
        return HarshRun(other_seed(self.seed, MOST_RUNS + number), turn.condition, patience, turn.name)

    def _crash_runs(self) -> Iterator[CrashRun | NoCrashRun]:
        if "Snapshot" in self.test and not self.earlier.has_snapshots:
            # Until 2020, each lab had its own name for that method.
            yield NoCrashRun(f"{self.test} has called no method Snapshot of Raft")
        seed = Random(f"{self.seed}/crashes").randrange(DRAWN_BOUND)
        yield CrashRun(seed, takes_snapshots=self.earlier.has_snapshots)
