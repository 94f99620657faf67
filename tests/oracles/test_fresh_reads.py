"""A read must see what was applied before it began, and need not see more."""

import pytest
from history import History, judge

from raftkit.errors import RunFailed
from raftkit.oracles import FreshReads
from raftkit.trace import ReadBegan, ReadEnded


def read(index: int | None, *, is_excused: bool = False) -> History:
    """Server 1 applies index 1 before a read at server 0, and index 2 during it."""
    history = History().apply(1, 1, "x")
    history.add(ReadBegan(history.now, 0, 1)).apply(1, 2, "y")
    return history.add(ReadEnded(history.now, 0, 1, index, is_excused))


@pytest.mark.parametrize("index", [None, 1, 2, 3])
def test_a_refusal_and_every_index_from_the_last_applied_one_are_right(index):
    oracle = FreshReads()
    judge(oracle, read(index))
    assert not oracle.warnings


def test_a_lower_index_is_stale():
    with pytest.raises(RunFailed) as raised:
        judge(FreshReads(), read(0))
    failure = raised.value.failure
    assert (failure.kind, failure.servers, failure.index) == ("StaleRead", (0,), 1)


def test_outside_the_bound_on_drift_it_is_only_a_warning():
    oracle = FreshReads()
    judge(oracle, read(0, is_excused=True))
    assert "more than the lease allows" in oracle.warnings[0]
