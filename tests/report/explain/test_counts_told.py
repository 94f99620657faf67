"""A leader that commits with too few copies, though nothing else was counted: who has the entry, and what to count."""

import pytest

from raftkit.model import MS
from raftkit.report.explain.causes._wrong_commit import COUNT_ONCE, miscounted
from raftkit.trace import Applied, Event, RpcAnswered, RpcReplied, RpcSent, Started, TestBegan

LAST = Applied(50 * MS, 0, 1, 1, "x")


def events(servers: int, *acknowledged: int) -> list[Event]:
    """S0 takes in a command, and some servers acknowledge it."""
    args = {"term": 1, "prev_log_index": 0, "prev_log_term": 0, "entries": [{"term": 1, "command": "x"}]}
    told: list[Event] = [
        TestBegan(0, 1, "T", "2B", 1, servers, "reliable", "plain"),
        Started(9 * MS, 0, "x", 1, 1, True),
    ]
    for server in acknowledged:
        call = 0, server, "append_entries"
        told += [
            RpcSent(10 * MS, server, *call, 9, args),
            RpcReplied(11 * MS, server, *call, 9, {"term": 1, "success": True}),
            RpcAnswered(12 * MS, server, *call),
        ]
    return told


@pytest.mark.parametrize(
    ("servers", "acknowledged", "end", "advice"),
    [
        (3, (), "1 of 3 servers: S0 itself. No acknowledgement from another server has arrived", COUNT_ONCE),
        (5, (2,), "2 of 5 servers: S0 and S2", COUNT_ONCE),
        (4, (2,), "2 of 4 servers: S0 and S2", "a majority is more than half: 3 of 4"),
    ],
)
def test_who_has_the_entry_is_named(
    servers: int, acknowledged: tuple[int, ...], end: str, advice: str
) -> None:
    cause = miscounted(events(servers, *acknowledged), LAST, 1)
    assert cause.text.endswith(f"it commits index 1, which is known to be on only {end}")
    assert cause.advice == advice


def test_a_majority_is_not_called_too_few() -> None:
    """Its last acknowledgement may have come too late: the check's own advice is about that."""
    cause = miscounted(events(3, 2), LAST, 1)
    assert cause.text.endswith("2 of 3 servers")
    assert not cause.advice
