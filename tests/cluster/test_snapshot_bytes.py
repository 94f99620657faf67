"""The snapshots of the tester's service, with and without padding."""

from itertools import pairwise
from random import Random

import msgspec
import pytest
from hypothesis import given
from hypothesis import strategies as st

from raftkit.cluster.raft_group import _snapshot_bytes
from raftkit.cluster.raft_group._applied_logs import AppliedLogs
from raftkit.cluster.raft_group._snapshot_bytes import SnapshotBytes, SnapshotSizes
from raftkit.course.testers import SnapshotForm

COMMANDS = st.lists(st.none() | st.integers(-(2**63), 2**64 - 1) | st.text() | st.lists(st.booleans()))
every_form = pytest.mark.parametrize("form", SnapshotForm)


def snapshots_of(form, sizes=None):
    logs = AppliedLogs([0])
    logs.committed_command = {index: (0, index - 1) for index in range(1, 100)}
    return SnapshotBytes(form, logs, sizes)


def commands(index: int) -> list[int | None]:
    return [None, *range(index)]


def test_a_snapshot_without_padding_has_the_bytes_of_recorded_runs() -> None:
    assert snapshots_of(SnapshotForm.MESSAGE_PACK).make(2, commands(2)) == msgspec.msgpack.encode(
        (2, commands(2))
    )


@every_form
def test_sizes_have_a_long_tail_and_also_shrink(form) -> None:
    maker = snapshots_of(form, SnapshotSizes(100_000, Random(1)))
    snapshots = {index: maker.make(index, commands(index)) for index in range(1, 100)}
    sizes = [len(each) for each in snapshots.values()]
    assert all(maker.read(each, index) == (index, commands(index)) for index, each in snapshots.items())
    assert sorted(sizes)[len(sizes) // 2] < 10_000
    assert 50_000 < max(sizes) <= 100_100
    assert any(later < earlier / 100 for earlier, later in pairwise(sizes))
    assert {1024, 4096} & set(sizes)


@every_form
def test_a_size_belongs_to_one_index_even_if_the_commands_exceed_the_limit(form) -> None:
    maker = snapshots_of(form, SnapshotSizes(16, Random(1)))
    first, again = ([maker.make(index, commands(index)) for index in range(1, 30)] for _ in range(2))
    assert first == again
    assert len({len(each) for each in first}) == len(first)


@pytest.mark.parametrize("damage", ["cut", "longer", "swapped"])
@every_form
def test_damaged_padding_is_noticed(form, damage: str) -> None:
    maker = snapshots_of(form, SnapshotSizes(100_000, Random(1)))
    whole = max((maker.make(index, commands(index)) for index in range(1, 20)), key=len)
    damaged = {
        "cut": whole[:-1],
        "longer": whole + b"x",
        "swapped": whole[:-200] + whole[-100:] + whole[-200:-100],
    }
    assert maker.read(whole, 0) is not None
    assert maker.read(damaged[damage], 0) is None


@given(COMMANDS)
def test_gob_gives_back_all_commands(some):
    assert _snapshot_bytes.decode_log(_snapshot_bytes.encode_log(len(some), some) + b"rest") == (
        len(some),
        some,
        b"rest",
    )


@given(COMMANDS, st.data())
def test_damaged_gob_raises_nothing(some, data):
    whole = _snapshot_bytes.encode_log(len(some), some)
    position = data.draw(st.integers(0, len(whole) - 1))
    assert _snapshot_bytes.decode_log(whole[:position]) is None
    found = _snapshot_bytes.decode_log(
        whole[:position] + data.draw(st.binary(max_size=9)) + whole[position + 1 :]
    )
    assert found is None or type(found[0]) is int


def test_gob_has_the_bytes_of_gos_documentation():
    """It gives the message 03 04 00 06 for the int 3, and FE 01 01 for -129."""
    assert _snapshot_bytes.encode_command(3) == bytes.fromhex("03040006")
    assert _snapshot_bytes.encode_command(-129) == bytes.fromhex("050400fe0101")


def test_equal_snapshots_of_2021_are_told_apart_by_their_index():
    maker = snapshots_of(SnapshotForm.GOB_COMMAND)
    (snapshot,) = {maker.make(index, [7]) for index in (9, 19)}
    assert [maker.read(snapshot, likely)[0] for likely in (0, 9, 15, 19, 30)] == [9, 9, 9, 19, 19]
