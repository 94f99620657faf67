"""Which goroutines are named when a server of a Go lab stands still for ever."""

import pytest

from raftkit.runner.judging.failures import deadlock
from raftkit.worlds import StuckThread
from raftkit.worlds.go._world import find_standstill

APPLIER = StuckThread(1, "goroutine 24", "chan send", "raft.applier\n    raft.go:531")
TICKER = StuckThread(1, "goroutine 23", "sync.Mutex.Lock", "raft.ticker\n    raft.go:342")
SNAPSHOT = StuckThread(1, "Snapshot", "sync.Mutex.Lock", "raft.Snapshot\n    raft.go:192", asked_ns=5)
VOTE = StuckThread(1, "RequestVote from server 0", "sync.Mutex.Lock", "raft.RequestVote\n    raft.go:206", 7)


def test_who_sends_to_a_service_in_snapshot_comes_first() -> None:
    """It may hold the lock that Snapshot waits for: that is how most labs stand still in 2D."""
    chain = find_standstill([TICKER, SNAPSHOT, APPLIER])
    assert chain == [APPLIER, TICKER, SNAPSHOT]
    failure = deadlock(chain)
    assert failure.summary == "server 1 waits to send on a channel while Snapshot waits for a lock"
    assert "raft.go:531" in failure.details


@pytest.mark.parametrize(
    ("threads", "found"),
    [
        pytest.param([TICKER, VOTE, APPLIER], [TICKER, VOTE], id="no-snapshot"),
        pytest.param(
            [TICKER, SNAPSHOT, StuckThread(1, "goroutine 9", "sleep", "")], [], id="somebody-goes-on"
        ),
    ],
)
def test_others_are_not_blamed_on_a_sender(threads: list[StuckThread], found: list[StuckThread]) -> None:
    assert find_standstill(threads) == found
