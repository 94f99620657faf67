"""``lock_over_call`` tells each pair of places once."""

from raftkit.model import MS
from raftkit.oracles import NoLockOverCalls
from raftkit.trace import LockOverCall


def held(over: str = "the reply of S2 to append_entries", line: int = 20) -> LockOverCall:
    return LockOverCall(
        0, 1, "an RLock, taken in _tick at raft.py:12", "ticker", over, "start()", 812 * MS,
        f"raft.py:{line} in _tick\n    peer.call('append_entries', args)\n", "raft.py:40 in start\n    with self._lock:\n",
    )  # fmt: skip


def test_both_threads_and_both_places_are_told() -> None:
    """In one warning, with what to do."""
    oracle = NoLockOverCalls()
    for event in (held(), held("the reply of S0 to append_entries")):
        oracle(event)
    assert oracle.warnings == [
        "server 1: thread 'ticker' holds an RLock, taken in _tick at raft.py:12, while it waits for the reply of S2 to "
        "append_entries (raft.py:20 in _tick). Thread 'start()' has waited 812 ms for this lock (raft.py:40 in start). "
        "Release the lock before the call, and check the term again afterwards"
    ]


def test_another_place_is_another_sentence() -> None:
    """Since it is another line to mend."""
    oracle = NoLockOverCalls()
    for event in (held(), held(line=33)):
        oracle(event)
    assert len(oracle.warnings) == 2
