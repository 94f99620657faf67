"""Judges the calls that end a server: ``Kill`` itself, and the ``start`` that a test with pauses makes after it.

The clients of the course's tests of churn can call a Raft that has just been killed. A lock that is never released
hangs such a test, and is a bug in any design. An exception is only a warning: a library may say so that it has stopped.
"""

from collections.abc import Sequence

from raftkit.model import BehaviourWarning, Failure
from raftkit.runner.judging.failures import with_threads
from raftkit.worlds import AfterKillState

_EXPECTED = "start() returns even after kill(): the course's churn tests can call it on a killed server"


def stuck_kill(remains: Sequence[AfterKillState]) -> Failure | None:
    """Return the failure of a Go lab whose ``Kill`` has not returned."""
    for left in remains:
        if (thread := left.stuck_kill) is not None:
            failure = Failure(
                kind="KillNeverReturned",
                summary=f"Kill of server {thread.server} does not return",
                expected="Kill returns: the course's tester waits for it at each crash, and at the end of each test",
                advice="only set a flag or close a channel in Kill, and let each goroutine end when it sees that",
                servers=(thread.server,),
            )
            return with_threads(failure, [thread])
    return None


def stuck_start(remains: Sequence[AfterKillState]) -> Failure | None:
    """Return the failure of the first server whose call still waits for a lock."""
    for left in remains:
        if left.stuck_start is not None:
            failure = Failure(
                kind="LockedAfterKill",
                summary=f"after kill(), start() of server {left.server} waits for a lock that is not released",
                expected=_EXPECTED,
                advice="look for a thread that exits or blocks after kill() while it still holds the lock",
                servers=(left.server,),
            )
            return with_threads(failure, [left.stuck_start])
    return None


def raising_starts(remains: Sequence[AfterKillState], now_ns: int) -> list[BehaviourWarning]:
    """Return a warning for each server whose call has raised."""
    return [
        BehaviourWarning(
            kind="RaisesAfterKill",
            summary="start() fails if it is called after kill()",
            expected=_EXPECTED,
            observed=f"server {left.server}: {left.start_raised}",
            advice="on a killed server, make start() report that the server is not the leader",
            at_ns=now_ns,
            servers=(left.server,),
        )
        for left in remains
        if left.start_raised
    ]
