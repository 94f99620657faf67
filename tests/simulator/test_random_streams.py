"""Random numbers that are chosen, so that it is known who times out first; and when chance is asked all the same."""

from random import Random

import pytest

from raftkit.model import MS
from raftkit.simulator._random_streams import (
    FIRST_DRAW_NS,
    MOST_AT_ONCE,
    WIDEST,
    ChosenDraws,
    DrawPlaces,
    with_chosen_draws,
)


def chosen(first, place, until_ns, now, others=(), tell=lambda: None):
    places = DrawPlaces(first=first, usual=place, by_ms=dict(others), until_ns=until_ns)
    return ChosenDraws(places, now=now, tell=tell)


@pytest.mark.parametrize(("place", "whole", "share"), [(0, 150, 0.5), (0.5, 225, 0.65), (1, 300, 0.8)])
def test_a_number_lies_at_its_place_of_the_range(place: float, whole: int, share: float) -> None:
    """The lowest, the middle and the highest, however it is drawn."""
    times = iter(range(1_000))
    random = with_chosen_draws(Random, chosen(place, place, 1_000, lambda: next(times)))(7)
    assert [random.randint(150, 300), random.randrange(150, 301)] == [whole, whole]
    assert random.uniform(0.5, 0.8) == pytest.approx(share)
    assert random.random() < 1


def test_the_first_number_may_lie_elsewhere() -> None:
    """Servers that time out together do so once."""
    now = [0]
    random = with_chosen_draws(Random, chosen(0, 1, 1 << 60, lambda: now[0]))(7)
    assert random.randint(150, 300) == 150
    now[0] = FIRST_DRAW_NS
    assert random.randint(150, 300) == 300


def test_one_millisecond_may_have_a_place_of_its_own() -> None:
    """Each moment with chosen numbers is told once."""
    now, told = [0], []
    draws = chosen(0, 0, 60 * MS, lambda: now[0], {50: 0.5}, lambda: told.append(now[0]))
    moments = [50 * MS - 1, 50 * MS, 50 * MS, 51 * MS - 1, 51 * MS, 60 * MS]
    places = []
    for now[0] in moments:
        places.append(draws.next())
    assert places == [0, 0.5, 0.5, 0.5, 0, None]
    assert told == sorted(set(moments))[:-1]


def test_chance_decides_in_the_end() -> None:
    """From a moment on; for names, which must differ; and for who draws until a number suits it."""
    now = [0]
    draws = chosen(0, 0, 10, lambda: now[0])
    random = with_chosen_draws(Random, draws)(7)
    assert len({random.randrange(WIDEST + 1) for _ in range(5)}) == 5
    assert [random.random() for _ in range(MOST_AT_ONCE)] == [0] * MOST_AT_ONCE
    assert random.random() > 0
    now[0] = 9
    assert random.random() == 0
    now[0] = 10
    assert random.random() > 0
