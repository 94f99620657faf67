"""Follows one log index from a server's service back through the snapshots that it was given."""

from typing import NamedTuple

from raftkit.explain.cause import at
from raftkit.trace import Applied, Event, SnapshotApplied, SnapshotTaken
from raftkit.trace.run_history import RunHistory


class Setback(NamedTuple):
    """A service was given a snapshot that ends before an index, and has not got that index since."""

    text: str
    proofs: list[Event]


def find_setback(history: RunHistory, server: int, index: int, before: Event) -> Setback | None:
    """Return the old snapshot that has taken an index from a server, or from the server whose snapshot it has."""
    holder, last = server, _last_news(history, server, index, before)
    while type(last) is SnapshotApplied and last.index >= index:
        if (taken := _making_of(history, last)) is None:
            return None
        holder, last = taken.server, _last_news(history, taken.server, index, taken)
    if type(last) is not SnapshotApplied:
        return None
    got = [each for each in history.of(holder, before=last) if type(each) is Applied and each.index == index]
    if not got:
        return None
    who = (
        f"S{holder}'s service"
        if holder == server
        else f"S{server} was given a snapshot from S{holder}, which"
    )
    text = (
        f"{who} got index {index} at {at(got[-1])}, and then a snapshot that ends at index {last.index}, "
        f"at {at(last)}"
    )
    return Setback(text, [got[-1], last])


def _last_news(history: RunHistory, server: int, index: int, before: Event) -> Event | None:
    """Return the last event that gave a service this index, or replaced its state."""
    for event in reversed(history.of(server, before=before)):
        if type(event) is SnapshotApplied or (type(event) is Applied and event.index == index):
            return event
    return None


def _making_of(history: RunHistory, given: SnapshotApplied) -> SnapshotTaken | None:
    """Return where a snapshot was made; None if several servers have made one with its index and size."""
    alike = [
        each
        for each in history.all(SnapshotTaken)
        if (each.index, each.bytes) == (given.index, given.bytes) and history.is_before(each, given)
    ]
    return alike[0] if len({each.server for each in alike}) == 1 else None
