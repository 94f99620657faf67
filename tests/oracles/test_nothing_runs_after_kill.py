"""``nothing_runs_after_kill`` tells each kind of thread once."""

from raftkit.oracles import NothingRunsAfterKill
from raftkit.trace import RanOn


def ran_on(server: int, thread: str, place: str) -> RanOn:
    stack = f"raft.py:10 in _begin\n    self._go()\n{place}\n    time.sleep(0.1)\n"
    return RanOn(0, server, thread, "its sleep to end", stack)


def told(*events: RanOn) -> list[str]:
    oracle = NothingRunsAfterKill()
    for event in events:
        oracle(event)
    return oracle.warnings


def test_nobody_is_blamed_for_nothing() -> None:
    """As when all threads have ended."""
    assert told() == []


def test_a_thread_has_the_same_warning_in_every_test() -> None:
    """A command prints each text once. Tests differ in their servers, and in where the kill has found the thread."""
    (warning,) = told(
        ran_on(2, "Thread-7 (_tick)", "raft.py:20 in _tick"),
        ran_on(0, "Thread-12 (_tick)", "raft.py:25 in _tick"),
    )
    assert warning.startswith(
        "thread 'Thread-N (_tick)' still runs after kill(), in raft.py in _begin: a long-running loop"
    )
    assert told(ran_on(4, "Thread-1 (_tick)", "raft.py:90 in _send")) == [warning]


def test_only_three_threads_are_named() -> None:
    """Three are enough to begin with."""
    warnings = told(*(ran_on(1, name, "raft.py:20 in _tick") for name in "fedcba"))
    assert [warning.split()[1] for warning in warnings[:3]] == ["'a'", "'b'", "'c'"]
    assert warnings[3:] == ["other threads still run after kill(), too"]


def test_a_task_of_asyncio_is_to_be_cancelled() -> None:
    """It need not test anything in each round."""
    (warning,) = told(ran_on(1, "Task-9", "raft.py:20 in _tick"))
    assert warning == "task 'Task-N' still runs after kill(), in raft.py in _begin: cancel it in kill()"
