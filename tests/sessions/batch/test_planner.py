"""Seeds and chunks: everything once, all tests together, small beginnings."""

from itertools import islice

import pytest
from stress_fakes import asked

from raftkit.sessions.batch.plan.planner import LARGEST_CHUNK, Planner
from raftkit.sessions.batch.plan.seeds import DoneSeeds, Seeds


def unknown(place: int) -> float:
    """Nobody knows yet how long a run takes."""
    return 0.0


def cases(chunks):
    return [(run.version, run.test, run.seed) for chunk in chunks for run in chunk]


@pytest.mark.parametrize(
    "seeds", [Seeds(first=100, count=57), Seeds(listed=(5, 1, 900))], ids=["range", "list"]
)
@pytest.mark.parametrize("versions", [1, 2])
def test_every_run_is_planned_once(seeds, versions):
    wanted = asked(tests=3, seeds=seeds, versions=versions)
    planner = Planner(wanted, jobs=2)
    planned = cases(planner.chunks(unknown))
    assert len(planned) == len(set(planned)) == planner.size
    assert {seed for *_, seed in planned} == {seeds.at(index) for index in range(seeds.size or 0)}


def test_what_is_done_is_not_planned_again():
    planner = Planner(asked(tests=1, seeds=Seeds(first=1, count=6)), jobs=1)
    assert planner.note(0, "Test0", 3)
    assert not planner.note(0, "Test0", 3)  # twice
    assert not planner.note(0, "Test0", 7)  # none of ours
    assert not planner.note(0, "Another", 1)
    assert [seed for *_, seed in cases(planner.chunks(unknown))] == [1, 2, 4, 5, 6]
    for seed in (1, 2, 4, 5, 6):
        planner.note(0, "Test0", seed)
    assert planner.is_complete
    assert list(planner.chunks(unknown)) == []


def test_tests_go_forward_together_with_small_first_steps():
    """After a few seconds every test has been seen."""
    chunks = list(Planner(asked(tests=2, seeds=Seeds(first=0, count=1000)), jobs=2).chunks(unknown))
    assert cases(chunks) == [(0, test, seed) for seed in range(1000) for test in (0, 1)]
    assert [len(chunk) for chunk in chunks[:8]] == [1, 1, 1, 1, 2, 3, 4, 6]
    assert max(len(chunk) for chunk in chunks) <= LARGEST_CHUNK


def test_in_turn_means_one_test_after_the_other():
    chunks = Planner(asked(tests=2, in_turn=True), jobs=1).chunks(unknown)
    tests = [test for _, test, _ in cases(chunks)]
    assert tests == sorted(tests)


def test_slow_tests_get_short_chunks_and_few_seeds_are_shared_out():
    wanted = asked(tests=1, seeds=Seeds(first=0, count=1000))
    assert {len(chunk) for chunk in Planner(wanted, jobs=2).chunks(lambda place: 5.0)} == {1}
    few = Planner(asked(tests=1, seeds=Seeds(first=0, count=16)), jobs=2).chunks(unknown)
    assert max(len(chunk) for chunk in few) == 2


def test_a_run_without_end_is_planned_while_it_runs():
    """Seed 2 is from an earlier session. It stays done when the gap before it closes."""
    planner = Planner(asked(tests=1, seeds=Seeds(first=0)), jobs=2)
    assert planner.size is None
    planner.note(0, "Test0", 2)
    seeds = []
    for chunk in islice(planner.chunks(unknown), 4):
        seeds += [run.seed for run in chunk]
        assert all(planner.note(0, "Test0", run.seed) for run in chunk)
    assert seeds == [0, 1, 3, 4, 5, 6, 7, 8]
    assert not planner.is_complete


def test_done_seeds_take_no_memory_when_they_are_done_in_order():
    done = DoneSeeds()
    assert all(done.add(index) for index in (1, 0, 2, 5))
    assert not done.add(2)
    assert (len(done), 5 in done, 4 in done) == (4, True, False)
    assert done._beyond == {5}
    assert list(done.missing(7)) == [3, 4, 6]


def test_seeds_read_as_people_type_them():
    assert str(Seeds(first=1000, count=1000)) == "1000..1999"
    assert str(Seeds(first=1000, count=1)) == "1000"
    assert str(Seeds(first=1000)) == "1000.."
    assert str(Seeds(listed=(1, 2, 5))) == "1..2,5"
    assert Seeds.drawn(5).first % 100 == 0
