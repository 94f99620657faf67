"""The samples of one version over all seeds, and the figures that sum them up."""

from array import array
from collections import defaultdict
from dataclasses import dataclass
from math import ceil, inf
from statistics import median
from threading import Lock

from raftkit.commands.perf.samples import RunSamples
from raftkit.model.metrics import METRICS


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
