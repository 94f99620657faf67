"""Tests start in the suite's order. A long one moves to the front only if there is a worker to spare."""

from random import Random

import pytest

from raftkit.pytest_plugin.collection import start_order


def dealt(tests: str, workers: int) -> str:
    """A capital letter is a long test."""
    return "".join(
        tests[place] for place in start_order([50 if each.isupper() else 1 for each in tests], workers)
    )


@pytest.mark.parametrize(
    ("tests", "workers", "order"),
    [
        pytest.param("abcdefg", 2, "acbdefg", id="each-worker-begins-with-one-of-the-first"),
        pytest.param("abcdeFg", 2, "acbdeFg", id="two-workers-have-none-to-spare"),
        pytest.param("abcdeFgh", 3, "acbdFheg", id="the-last-test-waits-behind-a-long-one"),
        pytest.param("abcdeFGh", 3, "acbdFheG", id="most-workers-stay-with-the-first"),
        pytest.param("aBcdefgh", 3, "adBecfgh", id="an-early-long-test-stays"),
        pytest.param("abc", 2, "abc", id="too-few-for-pairs"),
        pytest.param("abCd", 1, "abCd", id="one-worker"),
        pytest.param("", 2, "", id="none"),
    ],
)
def test_the_order(tests, workers, order):
    assert dealt(tests, workers) == order


def test_every_test_starts_once_and_the_first_one_first():
    for seed in range(300):
        random = Random(seed)
        costs = [random.choice([1, 1, 2, 20, 90]) for _ in range(random.randrange(1, 40))]
        places = start_order(costs, random.randrange(1, 17))
        assert sorted(places) == list(range(len(costs))), seed
        assert places[0] == 0, seed
