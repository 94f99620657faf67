"""Finds out whether a failure needs a request that ``source/harsh/crashes.go`` has held until a restart.

A repeat is the failed run up to that request. The request is named if the failure stays when it comes a millisecond
later, and goes when it is not held. Either changes all that follows, so only those just before the failure are tried.
"""

from collections.abc import Callable, Sequence
from typing import NamedTuple

from raftkit.model import MS, SECOND, seconds
from raftkit.model.injected_pauses import LastPause, NeededPause
from raftkit.trace import Event, ServerCrashed

PLACE = -1
JUST_BEFORE_NS = 100 * MS
MOST_TRIED = 3
"""No more are held at a time."""
MOST_REPEATS = 1 + 2 * MOST_TRIED
NOT_HELD, HELD_LONGER = 0, 101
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
    """Return the request whose delay the failure needs, if repeats show one."""
    if not any(type(event) is ServerCrashed for event in events):
        return None
    failed_ns, notes = repeat(LastPause(NEVER_NS, PLACE, NOT_HELD, NEVER_NS))
    if failed_ns is None:
        return None

    def fails(request: LateRequest, percent: int) -> bool:
        again_ns = repeat(LastPause(request.at_ns, PLACE, percent, NEVER_NS)).failed_ns
        return again_ns is not None and again_ns <= failed_ns + JUST_BEFORE_NS

    recent = [each for each in _read(notes) if abs(failed_ns - each.until_ns) <= JUST_BEFORE_NS]
    for request in reversed(recent[-MOST_TRIED:]):
        if not fails(request, NOT_HELD) and fails(request, HELD_LONGER):
            held_ms = round((request.until_ns - request.at_ns) / MS)
            return NeededPause(
                text=f"At t={seconds(request.at_ns)}, a request was delayed for {held_ms} ms, until just "
                "after a restart",
                lines=(),
                trace_line=max(1, sum(event.at_ns <= request.at_ns for event in events)),
            )
    return None


def _read(notes: Sequence[str]) -> list[LateRequest]:
    return [LateRequest(*map(int, note.split())) for note in notes]
