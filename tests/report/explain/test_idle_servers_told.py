"""Servers that do nothing: the threads tell whether a timeout is too long, or a thread has ended."""

import pytest
from telling import MUTANTS, told

from raftkit.evidence import EndedThreads, IdleServers
from raftkit.model import SECOND
from raftkit.report.explain.causes._ended_threads import cause_of_ended_threads
from raftkit.report.explain.moments._elections import TIMER, Elections
from raftkit.trace import Event, FaultBegan, FaultEnded, RpcSent, ServerCreated


def test_seconds_for_milliseconds(tmp_path) -> None:
    """The virtual clock knows how long each thread sleeps."""
    failure = told(tmp_path, MUTANTS / "never_elects.py", "TestInitialElection2A").result.failure
    assert failure is not None
    assert failure.explanation is not None
    assert failure.explanation.broken_by.startswith("No server asked for a vote: threads sleep until t=5")
    assert "time.monotonic() counts in seconds" in failure.advice


def test_a_timer_that_nobody_waits_for_has_ended() -> None:
    events = [ServerCreated(5 * SECOND, 0, 1, 0, 0)]
    cause = Elections(events, IdleServers(None)).cause()
    assert cause.text == "No server asked for a vote: no thread waits for an election timeout"
    assert cause.advice == TIMER
    assert "no election timer fires, timeouts are longer" in Elections(events).cause().text


MISSING = EndedThreads(2, ("tick",))
FREEZE = [FaultBegan(2, 1, "freeze", "", 9, [2]), FaultEnded(3 * SECOND, 1, 1)]


@pytest.mark.parametrize(
    ("events", "text"),
    [
        ([], "S2: its threads in tick have ended, though kill() was not called"),
        (
            FREEZE,
            "S2 was paused until t=3.000s. Now its threads in tick have ended, though kill() was not called",
        ),
        ([RpcSent(9, 1, 2, 0, "append_entries", 9, {"term": 1, "entries": []})], ""),
    ],
    ids=["they-ended", "after-a-standstill", "a-leader-has-others"],
)
def test_threads_that_one_follower_lacks_have_ended(events: list[Event], text: str) -> None:
    assert cause_of_ended_threads(MISSING, events).text == text
