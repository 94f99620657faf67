"""Finds out whether a failure needs a request that ``source/harsh/crashes.go`` has held until a restart.

A repeat is the failed run up to that restart, but the request never arrives. That changes all that follows, so only
requests that arrived just before the failure are tried.
"""

from collections.abc import Callable, Sequence
from typing import NamedTuple

from raftkit.model import MS, SECOND, seconds
from raftkit.model.slow_places import LastPause, NeededPause
from raftkit.trace import Event, ServerCrashed

PLACE = -1
JUST_BEFORE_NS = 100 * MS
MOST_TRIED = 3
"""No more are held at a time."""
NEVER_NS = 10**6 * SECOND


class LateRequest(NamedTuple):
    """When a request was held, and when it went on."""

    at_ns: int
    until_ns: int


class Repeated(NamedTuple):
    """When a repeat has failed like the first run, if it has, and its notes on late requests."""

    failed_ns: int | None
    notes: Sequence[str]


def needed_request(repeat: Callable[[LastPause], Repeated], events: Sequence[Event]) -> NeededPause | None:
    """Return the held request without which the run gets past its failure."""
    if not any(type(event) is ServerCrashed for event in events):
        return None
    failed_ns, notes = repeat(_without(NEVER_NS))
    if failed_ns is None:
        return None
    recent = [each for each in _read(notes) if abs(failed_ns - each.until_ns) <= JUST_BEFORE_NS]
    for request in reversed(recent[-MOST_TRIED:]):
        again_ns = repeat(_without(request.at_ns)).failed_ns
        if again_ns is None or again_ns > failed_ns + JUST_BEFORE_NS:
            held_ms = round((request.until_ns - request.at_ns) / MS)
            return NeededPause(
                text=f"At t={seconds(request.at_ns)}, a request was held for {held_ms} ms, until just after a restart",
                lines=(),
                trace_line=max(1, sum(event.at_ns <= request.at_ns for event in events)),
            )
    return None


def _without(at_ns: int) -> LastPause:
    return LastPause(at_ns, PLACE, percent=0, others_until_ns=NEVER_NS)


def _read(notes: Sequence[str]) -> list[LateRequest]:
    return [LateRequest(*map(int, note.split())) for note in notes]
