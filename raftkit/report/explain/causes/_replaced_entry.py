"""An exception where a server looks for an entry to apply that its snapshot has replaced."""

import re
from collections.abc import Sequence

from raftkit.model import Failure, seconds
from raftkit.paper_rules import AFTER_A_SNAPSHOT, ORDER
from raftkit.report.explain._cause import UNKNOWN, Cause, Proof
from raftkit.trace import Applied, Event, Raised, Restored, ServerCrashed, SnapshotApplied

AFTER_A_RESTART = "after a restart, set last_applied to the snapshot's last index, or to 0"
AFTER_INSTALLING = "when you install a snapshot, set last_applied to the snapshot's last index"

_NOT_THERE = frozenset({"IndexError", "KeyError", "Panic"})
_APPLIES = re.compile(r"^\S.* in \S*appl|^\S*appl\S*\(|\blast_?applied = ", re.MULTILINE | re.IGNORECASE)
"""A function that applies, in a stack of Python or Go; or its variable, in the line that raised."""
_IN_FRONT = re.compile(r"index out of range \[(-\d+)\]")
"""What Go says of a place in front of a slice."""


def applied_replaced_entry(events: Sequence[Event], server: int, failure: Failure) -> Cause:
    """Return which index a server wanted to apply next, if its service has that from a snapshot; else UNKNOWN."""
    snapshot, applied = _last_snapshot(events, server)
    is_early = snapshot is not None and applied + 1 < snapshot.index
    if snapshot is None or not is_early or not _is_looked_for(failure, applied, snapshot.index):
        return UNKNOWN
    raised = next((event for event in reversed(events) if type(event) is Raised), events[-1])
    who = f"S{server} at t={seconds(raised.at_ns)}"
    looked = Proof(raised, f"S{server} looked for index {applied + 1} in its log: {failure.kind}")
    if type(snapshot) is Restored:
        return Cause(
            f"{who}: after its restart, it tries to apply index 1. But its log begins after index {snapshot.index}, "
            f"where its snapshot ends",
            AFTER_A_RESTART,
            ORDER,
            (Proof(snapshot, f"S{server} restarted with a snapshot up to index {snapshot.index}"), looked),
        )
    return Cause(
        f"{who}: it installed a snapshot up to index {snapshot.index}, but then wants to apply index {applied + 1}",
        AFTER_INSTALLING,
        AFTER_A_SNAPSHOT,
        (Proof(snapshot, f"S{server} gave its service a snapshot up to index {snapshot.index}"), looked),
    )


def _last_snapshot(events: Sequence[Event], server: int) -> tuple[Restored | SnapshotApplied | None, int]:
    """The snapshot after which a service has got no entry, and the index that it had applied before; or None."""
    snapshot: Restored | SnapshotApplied | None = None
    applied = 0
    for event in events:
        match event:
            case ServerCrashed() if event.server == server:
                snapshot, applied = None, 0
            case Restored() | SnapshotApplied() if event.server == server:
                snapshot = event
            case Applied() if event.server == server:
                snapshot, applied = None, event.index
    return snapshot, applied


def _is_looked_for(failure: Failure, applied: int, base: int) -> bool:
    """Whether it was raised where the entry after ``applied`` is taken from a log that begins after ``base``."""
    if failure.kind not in _NOT_THERE or not _APPLIES.search(failure.details):
        return False
    if place := _IN_FRONT.search(failure.summary):  # a slice may begin with an empty entry
        return applied - 1 <= int(place[1]) + base <= applied + 1
    exception = failure.findings.exception
    return exception is not None and not {applied, applied + 1}.isdisjoint(exception.numbers)
