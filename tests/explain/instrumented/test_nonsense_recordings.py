"""An implementation can forge its recording. Whatever passes the harness's checks is judged, and quickly."""

import time
from collections.abc import Callable
from dataclasses import replace
from random import Random
from typing import Any

import pytest
from msgspec import structs
from watching import WatchedRun, edited, watch

from raftkit.invariants.recording.records import (
    NO_SITE,
    Cancelled,
    Caught,
    Changed,
    Emitted,
    EntriesChanged,
    HeldLock,
    Ran,
    Received,
    Record,
    SiteKind,
    Spawned,
    Turn,
    Waiting,
)
from raftkit.runner.side_runs.recording_parts import _check_record

SERVERS = 3
MOST_CPU_SECONDS = 3
"""A true recording of this size takes under a tenth of a second."""
NUMBERS = (0, 1, 2, 9, -1, -7, 999_999, -999_999, 10**9, -(10**9), 2**63 - 1, -(2**63))
BUGS = {
    "TestOldLeader": ("have[(len(have) - 1) // 2]", "have[-1]"),
    "TestSnapshot": ("Log(base_index, base_term, entries)", "Log(base_index, base_term, entries[:-1])"),
}


class Forger:
    """Each method takes one record, and returns those that stand in its place."""

    def __init__(self, run: WatchedRun, seed: int) -> None:
        self._random, self._run = Random(seed), run

    def _number(self) -> int:
        return self._random.choice(NUMBERS)

    def _stack(self) -> tuple[int, ...]:
        return tuple(self._random.choices(range(len(self._run.recording.sites)), k=self._random.randrange(4)))

    def numbers(self, record: Record) -> list[Record]:
        match record:
            case Changed(value=int()):
                return [structs.replace(record, value=self._number())]
            case Changed(value=dict()):
                return [
                    structs.replace(record, value={peer: self._number() for peer in range(-1, SERVERS + 1)})
                ]
            case EntriesChanged():
                terms = (self._number(), self._number())
                return [
                    EntriesChanged(record.path, abs(self._number() + 1), terms, self._number(), record.stack)
                ]
        return [record]

    def types(self, record: Record) -> list[Record]:
        if not isinstance(record, Changed | EntriesChanged):
            return [record]
        values: list[Any] = [None, True, "leader", 3, {}, {0: True}]
        entries = EntriesChanged(record.path, 0, (1,), None, record.stack)
        return [
            self._random.choice([entries, *(Changed(record.path, each, record.stack) for each in values)])
        ]

    def stacks(self, record: Record) -> list[Record]:
        if isinstance(record, Ran):
            site = self._random.randrange(len(self._run.recording.sites))
            return [Ran(site, self._random.choice([1, 10_000]), self._random.choice([None, True, False]))]
        return [structs.replace(record, stack=self._stack()) if hasattr(record, "stack") else record]

    def turns(self, record: Record) -> list[Record]:
        if not isinstance(record, Turn):
            return [record]
        fields = {
            "server": self._random.randrange(SERVERS),
            "incarnation": self._random.randint(1, 3),
            "thread": self._number(),
            "at_ns": self._number(),
        }
        return [structs.replace(record, **dict([self._random.choice(list(fields.items()))]))]

    def spawns(self, record: Record) -> list[Record]:
        """A thread starts itself, and those that have started it."""
        is_turn = isinstance(record, Turn)
        return [record, *(Spawned(thread) for thread in (record.thread, 0, 1, 2))] if is_turn else [record]

    def lines(self, record: Record) -> list[Record]:
        if isinstance(record, Received):
            return [Received(self._random.randint(1, record.line))]
        return [Emitted(record.stack) if isinstance(record, Emitted) else record]

    def omissions(self, record: Record) -> list[Record]:
        return []

    def locks_and_errors(self, record: Record) -> list[Record]:
        left = self._random.choice([NO_SITE, 0])
        lock = HeldLock("mu", self._stack(), self._number(), self._stack(), left, self._number())
        ends = Waiting(self._stack()), Cancelled(self._number(), self._stack())
        return [record, self._random.choice([lock, Caught("KeyError", "", self._stack()), *ends])]

    def forge(self) -> WatchedRun:
        """Return the run with two sorts of forgery, each in a share of its records; sometimes with other sites."""
        random, recording = self._random, self._run.recording
        sorts: list[Callable[[Record], list[Record]]] = [
            self.numbers, self.types, self.stacks, self.turns,
            self.spawns, self.lines, self.omissions, self.locks_and_errors,
        ]  # fmt: skip
        first, *records = recording.records
        for sort in random.sample(sorts, 2):
            share = random.choice([0.005, 0.03, 0.2, 1])
            records = [new for old in records for new in (sort(old) if random.random() < share else [old])]
        sites = recording.sites
        if random.random() < 0.2:
            sites = [
                structs.replace(
                    each, parent=random.randrange(NO_SITE, number), kind=random.choice(list(SiteKind))
                )
                for number, each in enumerate(sites)
            ]
        for each in records:
            _check_record(each, len(sites), SERVERS)
        forged = structs.replace(
            recording, sites=sites, records=[first, *records], is_complete=random.random() < 0.8
        )
        return replace(self._run, recording=forged)


@pytest.fixture(scope="module", params=BUGS)
def run(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> WatchedRun:
    folder = tmp_path_factory.mktemp("forged")
    return watch(edited(folder, BUGS[request.param]), request.param, folder)


def check_judged(run: WatchedRun) -> None:
    """``blame`` ends quickly, keeps the failure's kind, and shows only lines of the source."""
    began = time.process_time()
    failure = run.blamed()
    assert time.process_time() - began < MOST_CPU_SECONDS
    assert (failure.kind, failure.summary) == (run.result.failure.kind, run.result.failure.summary)
    for line in failure.code.lines if failure.code else ():
        assert run.recording.sources[line.file][line.line - 1].startswith(line.text)


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(40))
@pytest.mark.sweep(by=["run", lambda seed: seed % 10])
def test_a_forged_recording_is_judged(run: WatchedRun, seed: int) -> None:
    check_judged(Forger(run, seed).forge())


@pytest.mark.slow
def test_hundreds_of_forged_mistakes_are_judged_quickly(run: WatchedRun) -> None:
    """This seed gives TestSnapshot over 300 wrong statements."""
    check_judged(Forger(run, 11).forge())


@pytest.mark.slow
def test_an_empty_recording_blames_nothing(run: WatchedRun) -> None:
    empty = replace(run, recording=structs.replace(run.recording, records=[]))
    failure = empty.blamed()
    assert "could not read the log" in failure.watch_note
    assert replace(failure, watch_note="") == run.result.failure


def test_a_recording_that_is_cut_off_before_the_failure_says_so(run: WatchedRun) -> None:
    cut = replace(run, recording=structs.replace(run.recording, records=[], is_complete=False))
    assert "size limit" in cut.blamed().watch_note
    assert run.blamed().watch_note == ""


@pytest.mark.slow
def test_a_recording_without_constructors_is_judged(run: WatchedRun) -> None:
    births = {life.born.position for life in run.history().lives}
    records = [each for position, each in enumerate(run.recording.records) if position not in births]
    check_judged(replace(run, recording=structs.replace(run.recording, records=records)))


@pytest.mark.slow
def test_a_condition_inside_itself_is_followed_only_so_far(run: WatchedRun) -> None:
    sites = [structs.replace(each, parent=number) for number, each in enumerate(run.recording.sites)]
    check_judged(replace(run, recording=structs.replace(run.recording, sites=sites)))
