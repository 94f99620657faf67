"""Settles the runs of each seed in the order of the tests, for the total limit."""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from typing import NamedTuple

import msgspec

from raftkit.model import Result, Verdict
from raftkit.runner.explaining.failure_signature import FailureSignature
from raftkit.runner.judging.total_limit import TotalLimit
from raftkit.sessions.batch.plan.spec import BatchSpec
from raftkit.sessions.batch.record.journal import Entry
from raftkit.sessions.batch.record.result_writer import result_of
from raftkit.sessions.batch.tally.failure_groups import stored_result
from raftkit.sessions.batch.workers.task import BatchTask, TaskOutcome

Outcome = TaskOutcome[BatchTask]


class _SumKey(NamedTuple):
    """Pinned runs are summed apart. The other tests may get the same seed much later, or never."""

    seed: int
    is_pinned: bool


@dataclass(slots=True)
class _Seed:
    """The runs of one seed, by the places of their tests."""

    limit: TotalLimit
    open_places: list[int]
    waiting: dict[int, Outcome] = field(default_factory=dict)

    def settle(self, place: int) -> Outcome:
        outcome = self.waiting.pop(place)
        return _with_total_limit(outcome, self.limit.judge(result_of(outcome)))


def in_test_order(
    outcomes: Iterable[Outcome], spec: BatchSpec, earlier: Iterable[Entry]
) -> Iterator[Outcome]:
    """Yield a run only after the earlier tests with its seed, as if ``go test`` had run them in turn.

    If runs are cancelled or break off, those that have ended behind them come last.

    Args:
        earlier: The runs of earlier sessions. Their verdicts stand, so their times count first.
    """
    places = {test.name: place for place, test in enumerate(spec.tests)}
    seeds: dict[_SumKey, _Seed] = {}

    def key_of(test: str, seed: int) -> _SumKey:
        return _SumKey(seed, is_pinned=(test, seed) in spec.pinned_runs)

    def runs_of(key: _SumKey) -> _Seed:
        if key not in seeds:
            planned = [
                place
                for test, place in places.items()
                if spec.has_run(test, key.seed) and key_of(test, key.seed) == key
            ]
            seeds[key] = _Seed(TotalLimit(spec.limits.total_ns), planned)
        return seeds[key]

    for entry in earlier:
        key = key_of(entry.test, entry.seed)
        seed, place = runs_of(key), places[entry.test]
        if place in seed.open_places:
            seed.open_places.remove(place)
            seed.limit.judge(stored_result(entry, spec.tests[place]))
        if not seed.open_places:
            del seeds[key]

    def settle_rest() -> list[Outcome]:
        return [seed.settle(place) for seed in seeds.values() for place in sorted(seed.waiting)]

    try:
        for outcome in outcomes:
            assert outcome.task.test is not None
            key = key_of(outcome.task.test.name, outcome.task.seed)
            seed = runs_of(key)
            seed.waiting[places[outcome.task.test.name]] = outcome
            while seed.open_places and seed.open_places[0] in seed.waiting:
                yield seed.settle(seed.open_places.pop(0))
            if not seed.open_places:
                del seeds[key]
    except Exception:
        yield from settle_rest()
        raise
    yield from settle_rest()


def _with_total_limit(outcome: Outcome, settled: Result) -> Outcome:
    if settled.failure is None or not settled.is_over_total_limit:
        return outcome
    broke = (
        None if settled.verdict is Verdict.NOT_RUN else FailureSignature.of(settled.failure, settled.lab_ns)
    )
    return msgspec.structs.replace(outcome, result=settled, broke=broke)
