"""Threads are said to wait for each other only if they are known to."""

from raftkit.runner.judging.failures import deadlock
from raftkit.worlds import StuckThread

TICKER, ASKER = StuckThread(0, "ticker", "a lock", ""), StuckThread(0, "GetState", "a lock", "", asked_ns=5)


def test_threads_behind_a_lock_of_an_unknown_owner_do_not_wait_for_each_other() -> None:
    failure = deadlock([TICKER, ASKER])
    assert failure.summary == "threads of server 0 wait forever for a lock that is not released"
    assert (failure.observed, failure.advice) == ("waiting threads: 2, among them 'GetState'", "")


def test_a_circle_is_told() -> None:
    circle = deadlock([TICKER, ASKER, TICKER])
    assert circle.observed == "'ticker' waits for 'GetState', 'GetState' waits for 'ticker'"
    assert circle.summary == "threads of server 0 wait for each other forever"


def test_goroutines_at_one_line_are_counted() -> None:
    stack = "raft.(*Raft).vote(0xc00, 0x{0})\n    raft.go:{1}\ncreated by raft.Make in goroutine {0}\n    raft.go:9"
    waiting = [
        StuckThread(0, f"goroutine {n}", "a lock", stack.format(n, 85 if n else 58)) for n in range(25)
    ]
    failure = deadlock(waiting)
    assert len(failure.thread_lines) == 2
    assert "'goroutine 1' waits for a lock (23 more threads with this stack)" in failure.details
