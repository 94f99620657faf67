"""Chooses the extra runs that follow one seed of a gotest batch, by a ledger of the work that it has done so far.

Each kind of extra run earns a share of the work that the plain runs have done, and pays for its runs from that. So
a kind whose runs turn out to be costly gets fewer of them, and none starves another. ``extra_run_budget.py`` has the
shares. A kind whose runs keep showing a known finding gets only a small part of its share.
"""

from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from random import Random

from raftkit.model import SECOND, RunMode
from raftkit.sessions.batch.plan.extra_run_budget import (
    EARLY_WORK,
    LONG_RUN_PLACE,
    LONG_RUN_WORK,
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
from raftkit.sessions.batch.record.checked_run import CheckedRun
from raftkit.sessions.batch.record.journal import Entry

EARLY_ROUND_ENDS = (2, 5, EARLY_SEEDS)
ROUND_GROWTH = 3
HANG = "TestLimitExceeded"
SLOWER, LATER_NS = 2, 20 * SECOND
"""An extra run counts as stuck when it has taken so many times as long as the plain one, and this much more."""
FIRST_UNCHECKED_NUMBER = MOST_RUNS + 1
"""An extra run's seed comes from its number. The lower numbers are for checks, so that these get other pauses."""


def round_of(place: int) -> range:
    """Return the places of the seeds that are planned together with this one.

    A round is planned from the rounds before it, and begins when they have ended. So its plan does not depend on which
    runs end first. Cores are idle at the end of a round, and therefore each is longer than all before it.
    """
    start = 0
    for end in EARLY_ROUND_ENDS:
        if place < end:
            return range(start, end)
        start = end
    while place >= ROUND_GROWTH * start:
        start *= ROUND_GROWTH
    return range(start, ROUND_GROWTH * start)


FindingKeys = frozenset[tuple[str, ...]]


def finding_keys(check: CheckedRun) -> FindingKeys:
    """Return the kinds of finding after which a gotest batch makes fewer runs like this one.

    A violation without evidence is not among them: the runs that are left out might have had that evidence.
    """
    steps = [step for step in check.violations if step.has_evidence]
    return frozenset(broke.key for broke in (check.broke, *steps) if broke is not None)


@dataclass(slots=True)
class WorkDone:
    """The sums of some seeds of one test.

    Attributes:
        work: That of the extra runs, by the name of their turn; ``runs`` counts them in the same way.
        findings: How many extra runs have shown exactly these findings, by their turn and the findings.
        has_hang: Whether a run has been shown to hang.
    """

    plain_runs: int = 0
    plain_work: int = 0
    work: Counter[str] = field(default_factory=Counter)
    runs: Counter[str] = field(default_factory=Counter)
    findings: Counter[tuple[str, FindingKeys]] = field(default_factory=Counter)
    has_passed: bool = False
    has_restarts: bool = False
    has_snapshots: bool = False
    has_hang: bool = False

    @classmethod
    def of_entry(cls, entry: Entry) -> "WorkDone":
        """Return what one seed has done."""
        done = cls()
        if (first := entry.first_run) is not None:
            done.plain_runs = 1
            done.plain_work = first.work
            done.has_passed = first.has_passed
            done.has_restarts = first.has_passed and first.has_restarts
            done.has_snapshots = first.has_passed and first.has_snapshots
        for check in entry.checks:
            done.work[check.turn] += check.work
            done.runs[check.turn] += 1
            if keys := finding_keys(check):
                done.findings[check.turn, keys] += 1
        failures = [entry.broke, *(check.broke for check in entry.checks)]
        done.has_hang = any(failure is not None and failure.kind == HANG for failure in failures)
        return done

    def add(self, other: "WorkDone") -> None:
        """Add the sums of other seeds."""
        self.plain_runs += other.plain_runs
        self.plain_work += other.plain_work
        self.work.update(other.work)
        self.runs.update(other.runs)
        self.findings.update(other.findings)
        self.has_passed |= other.has_passed
        self.has_restarts |= other.has_restarts
        self.has_snapshots |= other.has_snapshots
        self.has_hang |= other.has_hang

    @property
    def known_findings(self) -> FindingKeys:
        return frozenset(key for _, keys in self.findings for key in keys)

    def finding_rate(self, turn: str) -> float:
        """Return the fraction of a turn's runs that had a finding. That many of the next will probably repeat one."""
        with_findings = sum(runs for (name, _), runs in self.findings.items() if name == turn)
        return with_findings / max(self.runs[turn], 1)


class WorkLedger:
    """The sums of each test in each round. A resumed gotest batch builds the same ones from its journal."""

    def __init__(self) -> None:
        self._rounds: defaultdict[str, defaultdict[int, WorkDone]] = defaultdict(
            lambda: defaultdict(WorkDone)
        )

    def add(self, entry: Entry, place: int) -> None:
        """Count the runs of the seed at a place."""
        self._rounds[entry.test][round_of(place).start].add(WorkDone.of_entry(entry))

    def before(self, test: str, place: int) -> WorkDone:
        """Return what a test has done in the rounds before that of a place."""
        done = WorkDone()
        for start, in_round in self._rounds[test].items():
            if start < round_of(place).start:
                done.add(in_round)
        return done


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
        must_wait = cost > LONG_RUN_WORK and last_place < LONG_RUN_PLACE
        is_overdue = last_place >= kind.sure_place and not (must_wait or self.earlier.runs[kind.name])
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
