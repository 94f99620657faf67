"""The rules of ``--audit``: which runs may be claims, how many are repeated, and what a cheat could gain.

A run that does not pass is never a claim, so that each lost point has reliable evidence. Nor is a hidden test: one
from the teacher's own suite, or with ``students_see: points`` or ``nothing``. A submission can read the seed of a
claim, and could guess a hidden seed near it. A repeated claim must have the same verdict and the same hash of its
trace, so a logged path that differs between the machines of a cluster is a difference, too.
"""

from fractions import Fraction
from math import ceil, floor
from random import SystemRandom
from typing import TypeVar

from raftkit.commands.grade.gradebook import AuditSummary, CheatOdds, Visibility
from raftkit.commands.grade.rubric import GradedTest, Rubric
from raftkit.runner.setup.secret_seeds import LEAST_SECRET_SEED

USUAL_SHARE = Fraction(1, 10)
FORGED_RUNS = (1, 3, 10, 30)
"""The rows of the table of odds."""

T = TypeVar("T")


def claimable_seeds(rubric: Rubric) -> list[tuple[int, ...]]:
    """For each test, the seeds whose runs may be claims. The process of a claim can read its test and its seed.

    So hidden tests have none. A secret seed of a hidden test is left out, too, and so is any seed near it.
    """
    secret = {
        seed for test in rubric.tests if _is_hidden(test) for seed in test.seeds if seed >= LEAST_SECRET_SEED
    }
    revealing = {
        seed
        for seed in {seed for test in rubric.tests for seed in test.seeds}
        if any(abs(seed - other) < LEAST_SECRET_SEED for other in secret)
    }
    return [
        () if _is_hidden(test) else tuple(seed for seed in test.seeds if seed not in revealing)
        for test in rubric.tests
    ]


def _is_hidden(test: GradedTest) -> bool:
    return not test.is_raftkits or test.sees in (Visibility.POINTS, Visibility.NOTHING)


def draw_sample(claims: list[T], share: Fraction) -> list[T]:
    """Return this share of the claims, rounded up. The operating system draws them, so no seed predicts them."""
    return SystemRandom().sample(claims, ceil(share * len(claims)))


def least_chance(share: Fraction, forged: int) -> float:
    """Return a lower bound of the chance that a sample has one of the forged runs, however many claims there are.

    Each forged run is drawn with at least ``share``, and with more when the others were not. The bound is rounded down.
    """
    return floor(1000 * (1 - (1 - share) ** forged)) / 1000


def audit_summary(rubric: Rubric, share: Fraction) -> AuditSummary:
    """Compute what the class page says about an audit with this rubric."""
    counts = [len(seeds) for seeds in claimable_seeds(rubric)]
    rows = [forged for forged in FORGED_RUNS if forged <= sum(counts)]
    best = [Fraction(0)] * (max(rows, default=0) + 1)  # by forged runs: the most points from the tests so far
    for test, count in zip(rubric.tests, counts, strict=True):
        gains = [_most_gain(test, forged) for forged in range(min(count, len(best) - 1) + 1)]
        best = [
            max(best[total - here] + gain for here, gain in enumerate(gains[: total + 1]))
            for total in range(len(best))
        ]
    odds = (CheatOdds(forged, ceil(100 * best[forged]) / 100, least_chance(share, forged)) for forged in rows)
    return AuditSummary(share=float(share), claimable_runs=sum(counts), odds=tuple(odds))


def _most_gain(test: GradedTest, forged: int) -> Fraction:
    """The most points that so many more passes add to a test."""
    runs, share = len(test.seeds), test.points_for.share
    return test.points * max(
        share(passed + forged, runs) - share(passed, runs) for passed in range(runs - forged + 1)
    )
