"""All servers apply the same commands, each index once and in order (Raft §5.3, §5.4.3, State Machine Safety).

The lab's tester checks this, too, so no suite can turn it off, and it is not in ``ORACLES``. The services of raftkit's
own tests call its checks themselves, because they also know of old commands that they leave out of the trace.
"""

from typing import Any

from raftkit.errors import RunFailed
from raftkit.support.text import short_repr
from raftkit.trace import Applied, Event, Restored, ServerCrashed, SnapshotApplied


class AppliedInOrder:
    """Follows the service above each server.

    Args:
        checks_order: False if a service can get to an index in a way that the trace does not show.
    """

    reads = (Applied, SnapshotApplied, Restored, ServerCrashed)

    def __init__(self, *, checks_order: bool = True) -> None:
        self._checks_order = checks_order
        self._last: dict[int, int] = {}
        self._first: dict[int, tuple[int, Any]] = {}

    def __call__(self, event: Event) -> None:
        """Look at one event."""
        assert isinstance(event, self.reads)
        last = self._last.get(event.server, 0)
        if self._checks_order and type(event) is Applied:
            check_next(event.server, event.index, event.command, last)
        elif self._checks_order and type(event) is SnapshotApplied:
            check_snapshot(event.server, event.index, last)
        if type(event) is Applied:
            check_same(event.index, self._first.get(event.index), event.server, event.command)
            self._first.setdefault(event.index, (event.server, event.command))
        self._last[event.server] = 0 if isinstance(event, ServerCrashed) else event.index


def check_next(server: int, index: int, command: Any, last_applied: int) -> None:
    """Check that a service gets the index after its last one."""
    if index != last_applied + 1:
        raise _out_of_order(server, index, last_applied, command)


def check_same(index: int, first: tuple[int, Any] | None, server: int, command: Any) -> None:
    """Check that a service gets the command that the ``first`` one has got at this index, if any."""
    if first is not None and not is_same(first[1], command):
        raise _different(index, first, (server, command))


def check_snapshot(server: int, index: int, last_applied: int) -> None:
    """Check that a snapshot does not take a service back."""
    if index < last_applied:
        raise old_snapshot(server, index, last_applied)


def is_same(left: Any, right: Any) -> bool:
    """Whether two commands are equal and of the same type: 1 is not True."""
    return type(left) is type(right) and bool(left == right)


def _out_of_order(server: int, index: int, last_applied: int, command: Any) -> RunFailed:
    """A service was given an index twice, or not the next one."""
    what = "applied an old index again" if index <= last_applied else "left a gap"
    return RunFailed.of(
        "AppliedOutOfOrder",
        f"server {server} {what}: index {index} after index {last_applied}",
        variant="again" if index <= last_applied else "gap",
        expected=f"index {last_applied + 1} comes next: every index is applied once, in order (Raft §5.3)",
        observed=f"index {index}, command {short_repr(command)}",
        servers=[server],
        index=min(index, last_applied + 1),  # the one that came again, or the one that is missing
    )


def old_snapshot(server: int, index: int, last_applied: int) -> RunFailed:
    """A service was given a snapshot that is older than its state."""
    return RunFailed.of(
        "SnapshotWentBack",
        f"server {server} gave its service an old snapshot",
        expected=f"a snapshot up to index {last_applied} or later, because the service has already "
        "applied this index (Raft §7)",
        observed=f"a snapshot that ends at index {index}",
        servers=[server],
        index=index,
    )


def _different(index: int, first: tuple[int, Any], second: tuple[int, Any]) -> RunFailed:
    """Two services were given different commands at one index."""
    return RunFailed.of(
        "StateMachineSafetyViolated",
        f"index {index} was applied with different commands",
        expected="the same command at the same index on every server, forever (Raft §5.4.3)",
        observed=f"server {first[0]} applied {short_repr(first[1])}, "
        f"server {second[0]} applied {short_repr(second[1])}",
        servers=[first[0], second[0]],
        index=index,
    )
