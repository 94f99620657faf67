"""The figures of one version over all seeds, and whether they are better or worse than another's.

The samples of one seed share a leader and its timers, so they are not independent. Each seed therefore gives one value
for each version, and Wilcoxon's signed-rank test compares these pairs. It assumes no distribution, which matters here:
a failover takes one election or two, and may never finish.

Source: F. Wilcoxon, "Individual comparisons by ranking methods", Biometrics Bulletin 1 (1945).
"""

from array import array
from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from math import ceil, copysign, hypot, inf
from statistics import NormalDist, median
from threading import Lock

from raftkit.commands.perf.samples import RunSamples
from raftkit.model.metrics import METRICS

LEVEL = 0.01
"""How often a row may name a difference that is only chance. It is below the usual 5%, since a table has nine rows."""
FEWEST_SEEDS = 9
"""With fewer, no result reaches that level, even if all seeds agree."""
SMALLEST_CHANGE = 0.01
"""Without noise, one more thread switch is a certain difference of some nanoseconds. That is not worth a word."""

BETTER = "better"
WORSE = "worse"


@dataclass(frozen=True, slots=True, kw_only=True)
class Figures:
    """One metric of one version. A figure is infinite if it falls on a sample that never finished."""

    median: float
    p99: float
    max: float
    count: int
    unfinished: int


class Measurements:
    """Gathers the samples of a batch. Its workers call ``add`` from their threads.

    Attributes:
        first_runs: By workload, its lowest seed and that run, for the plots over time.
    """

    def __init__(self) -> None:
        self.first_runs: dict[str, tuple[int, RunSamples]] = {}
        self._by_seed: dict[str, dict[int, array[float]]] = defaultdict(dict)  # by metric, then by seed
        self._lock = Lock()

    def add(self, workload: str, seed: int, run: RunSamples) -> None:
        """Take the samples of a run."""
        with self._lock:
            for metric, samples in run.by_metric.items():
                self._by_seed[metric].setdefault(seed, array("d")).extend(samples)
            if workload not in self.first_runs or seed < self.first_runs[workload][0]:
                self.first_runs[workload] = seed, run

    def by_seed(self, metric: str) -> dict[int, "array[float]"]:
        """Return the samples of each seed that has any."""
        return self._by_seed.get(metric, {})

    def sorted_samples(self, metric: str) -> list[float]:
        """Return the samples of all seeds."""
        return sorted(sample for samples in self.by_seed(metric).values() for sample in samples)

    def figures(self) -> dict[str, Figures]:
        """Return the figures of each metric that has samples."""
        figures = {}
        for metric in METRICS:
            if samples := self.sorted_samples(metric):
                figures[metric] = Figures(
                    median=median(samples),
                    p99=samples[ceil(len(samples) * 99 / 100) - 1],
                    max=samples[-1],
                    count=len(samples),
                    unfinished=samples.count(inf),
                )
        return figures


@dataclass(frozen=True, slots=True)
class Change:
    """How the tested Raft differs in one metric.

    Attributes:
        ratio: Its median divided by the other's; None if that is 0, or if either is infinite.
        verdict: ``BETTER``, ``WORSE``, or None if the seeds do not show either.
    """

    ratio: float | None
    verdict: str | None


def compare(tested: Measurements, other: Measurements) -> dict[str, Change]:
    """Return the change of each metric that both versions have."""
    changes = {}
    other_figures = other.figures()
    for metric, figures in tested.figures().items():
        if metric not in other_figures:
            continue
        new, old = figures.median, other_figures[metric].median
        has_ratio = 0 < old < inf and new < inf
        changes[metric] = Change(new / old if has_ratio else None, _verdict(tested, other, metric, new, old))
    return changes


def _verdict(tested: Measurements, other: Measurements, metric: str, new: float, old: float) -> str | None:
    new_seeds, old_seeds = tested.by_seed(metric), other.by_seed(metric)
    seeds = new_seeds.keys() & old_seeds.keys()

    def direction_of(summary: Callable[[Sequence[float]], float]) -> int:
        return direction([(summary(new_seeds[seed]), summary(old_seeds[seed])) for seed in seeds])

    # A lower median is no gain if more commands are lost for it.
    if loses_more := direction_of(lambda samples: samples.count(inf) / len(samples)):
        return WORSE if loses_more > 0 else BETTER

    # The word must agree with the two medians that stand beside it.
    seeds_say = direction_of(median)
    if seeds_say > 0 and new > old * (1 + SMALLEST_CHANGE):
        return BETTER if METRICS[metric].is_more_better else WORSE
    if seeds_say < 0 and new < old * (1 - SMALLEST_CHANGE):
        return WORSE if METRICS[metric].is_more_better else BETTER
    return None


def direction(pairs: list[tuple[float, float]]) -> int:
    """Return 1 if the first values are higher beyond chance, -1 if they are lower, and else 0."""
    differences = [first - second for first, second in pairs if first != second]
    if len(differences) < FEWEST_SEEDS:
        return 0
    sizes = sorted(map(abs, differences))
    signed_ranks = []
    for difference in differences:
        # Equal sizes share the mean of their ranks.
        rank = (bisect_left(sizes, abs(difference)) + 1 + bisect_right(sizes, abs(difference))) / 2
        signed_ranks.append(copysign(rank, difference))

    # By chance alone, each sign is a coin toss. The sum is then nearly normal, with thinner tails if there are few.
    deviations = sum(signed_ranks) / hypot(*signed_ranks)
    if abs(deviations) < NormalDist().inv_cdf(1 - LEVEL / 2):
        return 0
    return 1 if deviations > 0 else -1
