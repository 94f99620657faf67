"""A delay explains a timeout only if it fills most of the wait."""

import pytest

from raftkit import trace
from raftkit.explain.standstill import LastWait
from raftkit.model import MS
from raftkit.trace.history import RunHistory


@pytest.mark.parametrize(
    ("delays_ms", "is_covered"),
    [
        pytest.param([(11_000, 20_000)], True, id="most of it"),
        pytest.param([(0, 12_000)], False, id="mostly earlier"),
        pytest.param([(10_000, 10_200), (19_000, 19_200)], False, id="one at each end"),
        pytest.param([(17_000, 20_000)] * 3, False, id="on three servers at once"),
        pytest.param([(at, at + 150) for at in range(10_000, 20_000, 800)], False, id="short and often"),
        pytest.param([], False, id="none"),
    ],
)
def test_a_wait_of_ten_seconds_before_a_check(delays_ms, is_covered):
    steps = [trace.StepBegan(at * MS, "1", 1, "") for at in (0, 10_000, 20_000)]
    wait = LastWait(RunHistory([*steps, trace.TestEnded(20_000 * MS, "failed", "")]))
    assert wait.is_covered([(first * MS, last * MS) for first, last in delays_ms]) is is_covered
