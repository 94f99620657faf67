"""An AppendEntries with bytes that may be a snapshot says nothing about indexes."""

import pytest

from raftkit.trace import RpcSent
from raftkit.trace.calls import read_request

PAPERS = {
    "Term": 2,
    "PrevLogIndex": 0,
    "PrevLogTerm": 0,
    "Entries": [{"Term": 2, "Command": 5}],
    "LeaderCommit": 9,
}


def last_index(**more):
    call = read_request(RpcSent(0, 1, 0, 1, "AppendEntries", 0, PAPERS | more))
    assert call.leadership == (0, 2)
    return call.last_index


@pytest.mark.parametrize(
    "more",
    [
        {"Snapshot": b"state", "SnapshotIndex": 9},
        {"Blob": b"state"},
        {"Snapshot": {"Index": 9, "Data": b"state"}},
        pytest.param({"LastIncludeIndex": 9}, id="the bytes are in the first entry"),
        {"Pieces": [b"sta", b"te"]},
        {"Snapshot": (9, 1, b"state")},
        {"Snapshot": "c3RhdGU="},
        {"Snapshot": {"Index": 9, "Body": "c3RhdGU="}},
        pytest.param({"Snapshot": "(5 bytes)"}, id="in a trace file"),
    ],
)
def test_entries_behind_unplaced_bytes_have_no_index(more):
    assert last_index(**more) is None


@pytest.mark.parametrize(
    ("more", "expected"),
    [
        ({"Snapshot": b"", "SnapshotIndex": 0}, 1),
        ({"Snapshot": "(0 bytes)"}, 1),
        ({"SnapshotIndex": 9, "PrevLogIndex": 12, "Sequence": 70}, 13),
        ({"Snapshot": "", "Kind": "heartbeat", "Match": [0, 1]}, 1),
        ({"Leader": b"10.0.0.1", "RPCHeader": {"ID": b"a"}}, 1),
        ({"Snapshot": b"state", "LastIncludedIndex": 9, "PrevLogIndex": 9}, 10),
    ],
)
def test_other_bytes_hide_nothing(more, expected):
    assert last_index(**more) == expected
