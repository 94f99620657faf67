"""The snapshots of the tester's service, with and without padding."""

from itertools import pairwise
from random import Random

import msgspec
import pytest

from raftkit.cluster.raft_group._snapshot_bytes import SnapshotSizes, make_snapshot, read_snapshot


def commands(index: int) -> list[int | None]:
    return [None, *range(index)]


def test_a_snapshot_without_padding_has_the_bytes_of_recorded_runs() -> None:
    assert make_snapshot(2, commands(2), None) == msgspec.msgpack.encode((2, commands(2)))


def test_sizes_have_a_long_tail_and_also_shrink() -> None:
    drawn = SnapshotSizes(100_000, Random(1))
    snapshots = {index: make_snapshot(index, commands(index), drawn) for index in range(1, 100)}
    sizes = [len(each) for each in snapshots.values()]
    assert all(read_snapshot(each) == (index, commands(index)) for index, each in snapshots.items())
    assert sorted(sizes)[len(sizes) // 2] < 10_000
    assert 50_000 < max(sizes) <= 100_100
    assert any(later < earlier / 100 for earlier, later in pairwise(sizes))
    assert {1024, 4096} & set(sizes)


def test_a_size_belongs_to_one_index_even_if_the_commands_exceed_the_limit() -> None:
    drawn = SnapshotSizes(16, Random(1))
    first, again = (
        [make_snapshot(index, commands(index), drawn) for index in range(1, 30)] for _ in range(2)
    )
    assert first == again
    assert len({len(each) for each in first}) == len(first)


@pytest.mark.parametrize("damage", ["cut", "longer", "swapped"])
def test_damaged_padding_is_noticed(damage: str) -> None:
    drawn = SnapshotSizes(100_000, Random(1))
    whole = max((make_snapshot(index, commands(index), drawn) for index in range(1, 20)), key=len)
    damaged = {
        "cut": whole[:-1],
        "longer": whole + b"x",
        "swapped": whole[:-200] + whole[-100:] + whole[-200:-100],
    }
    assert read_snapshot(whole) is not None
    assert read_snapshot(damaged[damage]) is None
