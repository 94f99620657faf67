"""Chooses the extra runs that follow one seed of a gotest batch.

Each kind of extra run earns a share of the work that the plain runs have done, and pays for its runs from that. So
a kind whose runs turn out to be costly gets fewer of them, and none starves another. ``extra_run_budget.py`` has the
shares. A kind whose runs keep showing a known finding gets only a small part of its share.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from random import Random

from raftkit.model import SECOND, RunMode
from raftkit.sessions.batch.plan.extra_run_budget import (
    EARLY_WORK,
    MOST_RUNS,
    REPEAT_PENALTY,
    RUN_KINDS,
    SHORT_RUN_EVENTS,
    RunKind,
)
from raftkit.sessions.batch.plan.extra_runs import (
    CrashRun,
    ExtraRun,
    FirstRun,
    HarshRun,
    NoCrashRun,
    Patience,
    RefusedVotesRun,
    TappedCheck,
    other_seed,
)
from raftkit.sessions.batch.plan.second_runs import EARLY_SEEDS, FEW_TESTS
from raftkit.sessions.batch.plan.seeds import DRAWN_BOUND
from raftkit.sessions.batch.plan.work_ledger import HANG, WorkDone, finding_keys, round_of
from raftkit.sessions.batch.record.checked_run import CheckedRun

SLOWER, LATER_NS = 2, 20 * SECOND
"""An extra run counts as stuck when it has taken so many times as long as the plain one, and this much more."""
FIRST_UNCHECKED_NUMBER = MOST_RUNS + 1
"""An extra run's seed comes from its number. The lower numbers are for checks, so that these get other pauses."""


@dataclass(frozen=True, slots=True, kw_only=True)
class GotestFollowUps:
    """The extra runs of one test and one seed.

    Attributes:
        place: That of the seed among all of the batch, counted from 0.
        tests: How many tests the batch has.
        earlier: What this test has done in the earlier rounds.
        gets_crash_run: Whether it is followed by one of the lab's runs with a crash after each kind of save.
        gets_refused_votes: Whether it is followed by the lab's one run of ``TestRefusedVotesChaos``.
    """

    test: str
    seed: int
    place: int
    tests: int
    mode: RunMode
    earlier: WorkDone
    gets_crash_run: bool
    gets_refused_votes: bool = False

    def after(self, first: FirstRun, made: Sequence[CheckedRun]) -> Iterator[ExtraRun]:
        """Yield the extra runs. Those of the lab's own test follow only a pass."""
        if first.has_passed:
            for kind in RUN_KINDS:
                if self._is_possible(kind, first):
                    yield from self._runs_of(kind, first, made)
        if self.gets_crash_run:
            yield from self._crash_runs()
        if self.gets_refused_votes:
            yield RefusedVotesRun(Random(f"{self.seed}/refused votes").randrange(DRAWN_BOUND))

    def _is_possible(self, kind: RunKind, first: FirstRun) -> bool:
        if kind.is_checked and self.mode.checks_rules:
            return False  # the first run of each seed is checked already
        if kind.condition is not None and self.mode.calm:
            return False
        return first.has_restarts or not kind.needs_restarts

    def _runs_of(self, kind: RunKind, first: FirstRun, made: Sequence[CheckedRun]) -> Iterator[ExtraRun]:
        cost = self._expected_cost(kind, first)
        price = cost * self._penalty_of(kind)
        due_with_this_seed = self._runs_due_through(self.place, kind, first, price)
        due_before_it = self._runs_due_through(self.place - 1, kind, first, price)
        # A plain check repeats the run that has passed. With another seed, it could fail the test outside the count.
        most_runs = 1 if kind.condition is None else MOST_RUNS
        count = min(due_with_this_seed - due_before_it, most_runs)
        for number in range(count):
            # The expected cost may be far too low, as for runs that flood the network.
            if sum(check.work for check in made if check.turn == kind.name) >= 2 * count * cost:
                return
            yield self._plan_run(kind, number, first, made)
            if self._is_last_a_repeat(made):
                return

    def _penalty_of(self, kind: RunKind) -> float:
        """Return 1 for a kind that has found nothing, and up to ``REPEAT_PENALTY`` if all its runs had findings."""
        return 1 + (REPEAT_PENALTY - 1) * self.earlier.finding_rate(kind.name)

    def _is_last_a_repeat(self, made: Sequence[CheckedRun]) -> bool:
        """Whether this seed's last run has shown findings, and all of them were known before."""
        if not made:
            return False
        *before, last = made
        known = self.earlier.known_findings.union(*map(finding_keys, before))
        shown = finding_keys(last)
        return bool(shown) and shown <= known

    def _expected_cost(self, kind: RunKind, first: FirstRun) -> float:
        if runs := self.earlier.runs[kind.name]:
            return max(self.earlier.work[kind.name] / runs, 1.0)
        return kind.usual_cost * self._mean_plain_work(first)

    def _mean_plain_work(self, first: FirstRun) -> float:
        if self.earlier.plain_runs:
            return self.earlier.plain_work / self.earlier.plain_runs
        return first.work

    def _runs_due_through(self, last_place: int, kind: RunKind, first: FirstRun, cost: float) -> int:
        """Return how many runs of a kind the seeds of this round can afford together, up to a place.

        The other seeds of the round may not have run yet, so this is a forecast. If a kind earns 40 with each seed and
        a run costs 100, it gives 0, 0, 1, 1, 2. The third and the fifth seed then get a run.
        """
        round_start = round_of(self.place).start
        if last_place < max(round_start, kind.first_place):
            return 0
        seeds_in_round = last_place + 1 - round_start
        plain_work = self.earlier.plain_work + seeds_in_round * self._mean_plain_work(first)
        allowed = max(self._share_of(kind, plain_work), self._advance_of(kind, last_place))
        unspent = allowed - self.earlier.work[kind.name]
        is_overdue = last_place >= kind.sure_place and not self.earlier.runs[kind.name]
        return max(int(unspent / cost), 1 if is_overdue else 0)

    def _share_of(self, kind: RunKind, plain_work: float) -> float:
        """Return the work that a kind has earned by so much plain work."""
        earned = kind.share * plain_work
        early_work = EARLY_WORK * self._portion
        if kind.later_share is None or earned <= early_work:
            return earned
        return early_work + (earned - early_work) * kind.later_share / kind.share

    def _advance_of(self, kind: RunKind, last_place: int) -> float:
        """Return the work that a kind may do even if it has not earned it. The early seeds pay that out evenly."""
        paid_out = min(last_place + 1, EARLY_SEEDS) / EARLY_SEEDS
        least_portion = 1 / FEW_TESTS  # so that a test among very many still gets some early runs
        return kind.advance * max(self._portion, least_portion) * paid_out

    @property
    def _portion(self) -> float:
        """Whoever names few tests suspects them. Many tests share the early checks that those few would get."""
        return FEW_TESTS / max(self.tests, FEW_TESTS)

    def _plan_run(self, kind: RunKind, number: int, first: FirstRun, made: Sequence[CheckedRun]) -> ExtraRun:
        if kind.condition is None:
            return TappedCheck(self.seed, self.mode.condition, turn=kind.name)
        is_hang_known = self.earlier.has_hang or any(
            check.broke and check.broke.kind == HANG for check in made
        )
        patience = Patience(SLOWER * first.lab_ns + LATER_NS, follows_hang=not is_hang_known)
        if not kind.is_checked:
            seed = other_seed(self.seed, FIRST_UNCHECKED_NUMBER + number)
            return HarshRun(seed, kind.condition, patience, kind.name)
        if self.mode.condition:
            number += 1  # the seed's own injected pauses are those of its first run, and of that run's check
        reads_fields = first.events <= SHORT_RUN_EVENTS
        return TappedCheck(other_seed(self.seed, number), kind.condition, reads_fields, patience, kind.name)

    def _crash_runs(self) -> Iterator[CrashRun | NoCrashRun]:
        if "Snapshot" in self.test and not self.earlier.has_snapshots:
            # Until 2020, each lab had its own name for that method.
            yield NoCrashRun(f"{self.test} never called Raft's Snapshot method")
        seed = Random(f"{self.seed}/crashes").randrange(DRAWN_BOUND)
        yield CrashRun(seed, takes_snapshots=self.earlier.has_snapshots)
