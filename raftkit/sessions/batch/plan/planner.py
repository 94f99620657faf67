"""Chooses all runs of a batch: the first run of each test and seed, and the extra runs that follow it.

All tests run with one seed before the next begins, because the total limit lets a result wait for the earlier tests
of its seed. A Dask worker gets a whole chunk at once, so a chunk is large enough to hide the cost of sending it, and
small enough to share out.

A run's *index* says when it begins. It is the place of its seed among those of the batch, or negative for a pinned
seed. A pinned seed that the batch also has runs only once, at its negative index.

A gotest batch is planned in rounds, each from the work that the rounds before it have done.
"""

from collections.abc import Callable, Iterable, Iterator
from functools import cached_property
from heapq import merge
from itertools import chain, groupby, repeat
from typing import NamedTuple

from raftkit.sessions.batch.plan.extra_run_budget import REFUSED_VOTES_PLACE, is_crash_run_due
from raftkit.sessions.batch.plan.extra_runs import FollowUps
from raftkit.sessions.batch.plan.gotest_follow_ups import GotestFollowUps, WorkLedger, round_of
from raftkit.sessions.batch.plan.second_runs import EARLY_SEEDS, StressFollowUps, has_checks
from raftkit.sessions.batch.plan.seeds import DoneSeeds
from raftkit.sessions.batch.plan.spec import BatchSpec
from raftkit.sessions.batch.record.journal import Entry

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
        follow_ups: The extra runs of this seed, if the batch has any.
    """

    version: int
    test: int
    seed: int
    salt: int = 0
    follow_ups: FollowUps | None = None


Chunk = list[PlannedRun]


def has_extra_runs(spec: BatchSpec) -> bool:
    """Whether some seeds of a batch are followed by extra runs. That is the case for ``gotest`` with many seeds."""
    is_comparison = len(spec.versions) > 1
    if is_comparison or spec.is_perf or not has_checks(spec.mode):
        return False
    if spec.mode.checks_rules and not spec.is_gotest:
        return True  # gotest checks the first run itself, and the others need a second one for that
    has_many_seeds = spec.seeds.size is None or spec.seeds.size >= EARLY_SEEDS
    is_repeat = bool(spec.own_seeds)
    return has_many_seeds and not is_repeat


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
        self._pinned_seeds = sorted({seed for _, seed in spec.pinned_runs})
        self._missing_pinned = set(spec.pinned_runs)
        self._added_by_pins = sum(spec.seeds.index_of(seed) < 0 for _, seed in spec.pinned_runs)
        self._ledger = WorkLedger()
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
        if seeds is None:
            return None
        return seeds * len(self._done) - self._unwanted + self._added_by_pins + self.extra

    @property
    def is_complete(self) -> bool:
        """Whether everything is done."""
        seeds = self._spec.seeds.size
        return not self._missing_pinned and all(len(done) == seeds for done in self._done.values())

    def note(self, version: int, test: str, seed: int) -> bool:
        """Note a run as done; say whether it was part of the work, and is new."""
        index = self._spec.seeds.index_of(seed)
        place = self._places.get(test, -1)
        is_new = index >= 0 and (version, place) in self._done and self._done[version, place].add(index)
        if (test, seed) in self._missing_pinned:
            self._missing_pinned.remove((test, seed))
            return True
        return is_new

    def note_work(self, entry: Entry) -> None:
        """Note what a run that is done has cost, for the later rounds of a gotest batch."""
        if self._has_rounds:
            self._ledger.add(entry, self._spec.seeds.index_of(entry.seed))

    @cached_property
    def _has_rounds(self) -> bool:
        spec = self._spec
        return spec.is_gotest and has_extra_runs(spec)

    def position(self, test: str, seed: int) -> tuple[int, int]:
        """Return where a report lists a run: by its seed, and then in the order of the tests."""
        return seed, self._places[test]

    def turn_of(self, test: str, seed: int) -> tuple[int, int]:
        """Return a key that sorts runs in the order in which they begin."""
        index = self._index_of(test, seed)
        place = self._places[test]
        return (place, index) if self._spec.in_turn else (index, place)

    def _index_of(self, test: str, seed: int) -> int:
        if (test, seed) in self._spec.pinned_runs:
            return self._pinned_seeds.index(seed) - len(self._pinned_seeds)
        return self._spec.seeds.index_of(seed)

    def is_done_up_to(self, test: str, seed: int) -> bool:
        """Whether this run has ended, and so have all that begin before it."""
        first_missing = next(self.missing(), None)
        if first_missing is None:
            return True
        missing_test = self._spec.tests[first_missing.test].name
        return self.turn_of(test, seed) < self.turn_of(missing_test, first_missing.seed)

    def missing(self) -> Iterator[PlannedRun]:
        """Yield the missing runs in the order in which they begin; without end if the seeds have none."""
        streams = [
            zip(self._missing_indexes(version, place), repeat(place), repeat(version))
            for version, place in self._done
        ]
        for index, place, version in chain(*streams) if self._spec.in_turn else merge(*streams):
            seed = self._pinned_seeds[index] if index < 0 else self._spec.seeds.at(index)
            yield PlannedRun(version, place, seed)

    def _missing_indexes(self, version: int, place: int) -> Iterator[int]:
        """Yield the indexes of one test's missing runs, in ascending order."""
        test = self._spec.tests[place]
        for seed in sorted(test.pinned_seeds):
            if (test.name, seed) in self._missing_pinned:
                yield self._index_of(test.name, seed)
        seeds = self._spec.seeds
        for index in self._done[version, place].missing(seeds.size):
            if seeds.at(index) not in test.pinned_seeds:
                yield index

    def rounds(self, cpu_seconds: CpuSeconds) -> Iterator[Iterator[Chunk]]:
        """Yield the missing runs. The caller must record all runs of one round before it asks for the next."""
        if not self._has_rounds:
            yield self.chunks(cpu_seconds)
            return
        for _, runs in groupby(self.missing(), key=self._round_of):
            yield self._in_chunks(runs, cpu_seconds)

    def _round_of(self, run: PlannedRun) -> tuple[int, range]:
        test = run.test if self._spec.in_turn else 0
        return test, round_of(self._spec.seeds.index_of(run.seed))

    def chunks(self, cpu_seconds: CpuSeconds) -> Iterator[Chunk]:
        """Yield the missing runs of a batch that has no rounds."""
        return self._in_chunks(self.missing(), cpu_seconds)

    def _in_chunks(self, runs: Iterable[PlannedRun], cpu_seconds: CpuSeconds) -> Iterator[Chunk]:
        """The chunks grow with the seeds, because at first the costs are only guessed."""
        chunk = Chunk()
        seconds = 0.0
        given = 0
        largest = self._largest_chunk()
        for run in runs:
            chunk.append(run._replace(follow_ups=self._follow_ups(run)))
            seconds += cpu_seconds(run.test) or self._spec.tests[run.test].cost * ORDINARY_CPU_SECONDS
            if seconds >= CHUNK_CPU_SECONDS or len(chunk) >= min(largest, given // len(self._done)):
                yield chunk
                given += len(chunk)
                chunk = Chunk()
                seconds = 0.0
        if chunk:
            yield chunk

    def _follow_ups(self, run: PlannedRun) -> FollowUps | None:
        """Choose the extra runs of one test and seed."""
        spec = self._spec
        if not has_extra_runs(spec):
            return None
        test = spec.tests[run.test].name
        place = max(0, self._index_of(test, run.seed))  # a pinned seed is checked as the first seed is
        tests = len(spec.tests)
        if not spec.is_gotest:
            return StressFollowUps(place=place, tests=tests, checks_each=spec.mode.checks_rules)
        return GotestFollowUps(
            test=test,
            seed=run.seed,
            place=place,
            tests=tests,
            mode=spec.mode,
            earlier=self._ledger.before(test, place),
            gets_crash_run=is_crash_run_due(place) and self._gets_crash_run(run.test, place),
            gets_refused_votes=self._gets_refused_votes(run.test, place),
        )

    def _gets_refused_votes(self, test: int, place: int) -> bool:
        """The scenario is the same after any test, so it follows only the first test that has passed."""
        if place != REFUSED_VOTES_PLACE:
            return False
        for number, planned in enumerate(self._spec.tests[: test + 1]):
            if self._ledger.before(planned.name, place).has_passed:
                return number == test
        return False

    def _gets_crash_run(self, test: int, place: int) -> bool:
        """Whether a test is the first to restart servers, or the first to do that with snapshots.

        The runs with crashes are the same after any test, so the lab gets them only after these.
        """
        *others, own = (self._ledger.before(planned.name, place) for planned in self._spec.tests[: test + 1])
        restarting = [other for other in others if other.has_restarts]
        if own.has_snapshots:
            return own.has_restarts and not any(other.has_snapshots for other in restarting)
        return own.has_restarts and not restarting

    def _largest_chunk(self) -> int:
        if self._spec.is_gotest:
            return 1  # a test in real time may take minutes, and hardly any processor time
        if self.size is None:
            return LARGEST_CHUNK
        return min(LARGEST_CHUNK, self.size // (CHUNKS_A_JOB * self._jobs))
