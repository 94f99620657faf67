"""A seed is only a number: the mode names a run's harsh condition, and stored modes of schedule 7 keep their meaning."""

import msgspec
import pytest

from raftkit.model import RunMode
from raftkit.model.harshness import Harshness
from raftkit.runs.options import mode_options

TIME_IN_MILLISECONDS = 1_798_900_000_000


@pytest.mark.parametrize("condition", [None, *Harshness])
@pytest.mark.parametrize("seed", [1, TIME_IN_MILLISECONDS])
def test_the_mode_alone_decides_the_condition_and_is_stored_with_it(condition, seed):
    stored = msgspec.json.encode(RunMode(harsh=Harshness.CRASHES).under(condition))
    assert msgspec.json.decode(stored, type=RunMode).harshness(seed) is condition


@pytest.mark.parametrize(
    ("seed", "condition"), [(1, Harshness.SLOW_PLACES), (TIME_IN_MILLISECONDS, Harshness.CRASHES)]
)
def test_schedule_7_takes_the_condition_from_the_seed(seed, condition):
    mode = RunMode(schedule=7).under(condition)
    assert mode.harshness(seed) is condition
    assert mode_options(mode) == ["--harsh", "--schedule=7"]
    assert msgspec.to_builtins(mode)["harsh"] is True
