"""Puts the missing runs in order, and cuts them into chunks.

All tests run with one seed before the next begins, because the total limit lets a result wait for the earlier tests
of its seed. A Dask worker gets a whole chunk at once, so a chunk is large enough to hide the cost of sending it, and
small enough to share out.
"""

from collections.abc import Callable, Iterator
from heapq import merge
from itertools import chain, repeat
from typing import NamedTuple

from raftkit.runs.batch.plan.seeds import DoneSeeds
from raftkit.runs.batch.plan.spec import BatchSpec

ORDINARY_CPU_SECONDS = 0.015
"""What a test of cost 1 takes."""
CHUNK_CPU_SECONDS = 1.0
"""Beside one second of work, the few milliseconds for sending a chunk do not matter."""
LARGEST_CHUNK = 64
CHUNKS_A_JOB = 4
"""The runs of a batch make at least this many chunks for each job."""

CpuSeconds = Callable[[int], float]
"""What a run of a test takes, by the test's place; 0 if it has not run yet."""


class PlannedRun(NamedTuple):
    """One run of one test.

    Attributes:
        version: The place of the implementation.
        test: The place of the test.
        salt: Which neighbour of the seed; 0 for the seed itself.
    """

    version: int
    test: int
    seed: int
    salt: int = 0


Chunk = list[PlannedRun]


class Planner:
    """Tracks which runs are done, and yields the missing ones."""

    def __init__(self, spec: BatchSpec, jobs: int) -> None:
        self._spec = spec
        self._jobs = jobs
        self._places = {test.name: place for place, test in enumerate(spec.tests)}
        self._done = {
            (version, place): DoneSeeds()
            for version in range(len(spec.versions))
            for place in range(len(spec.tests))
        }
        self._unwanted = 0
        """The runs that a repeat leaves out. They count as done from the start."""
        for test, own in spec.own_seeds.items():
            for seed in set(spec.seeds.listed).difference(own):
                self._unwanted += self.note(0, test, seed)
        self.extra = 0
        """The number of additional runs, for neighbours of seeds."""

    @property
    def size(self) -> int | None:
        """How many runs there will be; None for no end."""
        seeds = self._spec.seeds.size
        return None if seeds is None else seeds * len(self._done) - self._unwanted + self.extra

    @property
    def is_complete(self) -> bool:
        """Whether everything is done."""
        seeds = self._spec.seeds.size
        return seeds is not None and all(len(done) == seeds for done in self._done.values())

    def note(self, version: int, test: str, seed: int) -> bool:
        """Note a run as done; say whether it was part of the work, and is new."""
        index = self._spec.seeds.index_of(seed)
        place = self._places.get(test, -1)
        return index >= 0 and (version, place) in self._done and self._done[version, place].add(index)

    def position(self, test: str, seed: int) -> tuple[int, int]:
        """Return where a report lists a run: by its seed, and then in the order of the tests."""
        return seed, self._places[test]

    def missing(self) -> Iterator[PlannedRun]:
        """Yield the missing runs in the order in which they begin; without end if the seeds have none."""
        seeds = self._spec.seeds
        streams = [
            zip(done.missing(seeds.size), repeat(place), repeat(version))
            for (version, place), done in self._done.items()
        ]
        for index, place, version in chain(*streams) if self._spec.in_turn else merge(*streams):
            yield PlannedRun(version, place, seeds.at(index))

    def chunks(self, cpu_seconds: CpuSeconds) -> Iterator[Chunk]:
        """Yield the missing runs in chunks. These grow with the seeds, because at first the costs are only guessed."""
        chunk, seconds, given = Chunk(), 0.0, 0
        largest = self._largest_chunk()
        for run in self.missing():
            chunk.append(run)
            seconds += cpu_seconds(run.test) or self._spec.tests[run.test].cost * ORDINARY_CPU_SECONDS
            if seconds >= CHUNK_CPU_SECONDS or len(chunk) >= min(largest, given // len(self._done)):
                yield chunk
                chunk, seconds, given = Chunk(), 0.0, given + len(chunk)
        if chunk:
            yield chunk

    def _largest_chunk(self) -> int:
        if self._spec.is_gotest:
            return 1  # a test in real time may take minutes, and hardly any processor time
        if self.size is None:
            return LARGEST_CHUNK
        return min(LARGEST_CHUNK, self.size // (CHUNKS_A_JOB * self._jobs))
