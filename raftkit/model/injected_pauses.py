"""Injected pauses: a run holds threads for long at pause sites in the user's code, as a busy machine could."""

from dataclasses import dataclass
from enum import StrEnum
from typing import NamedTuple

from raftkit.model._time import SECOND

SLOWNESS = "slow_places"
"""The kind of their fault."""
INCONCLUSIVE = "Inconclusive"
"""The kind of an ending of ``gotest --harsh`` that slowness can excuse. Its verdict is *not applicable*."""
LONGEST_PAUSE_NS = 2 * SECOND
"""No world holds a thread for longer."""


class PlaceKind(StrEnum):
    """What a thread does at a pause site."""

    LOCK = "lock"
    UNLOCK = "unlock"
    WAIT = "wait"
    WAKE = "wake"
    SIGNAL = "signal"
    CLEAR = "clear"
    SEND = "send"
    RECEIVE = "receive"
    SELECT = "select"
    CLOSE = "close"
    QUEUE = "queue"
    START = "start"
    AWAIT = "await"
    CALL = "call"
    REQUEST = "request"


class LastPause(NamedTuple):
    """Lets a run be its seed's up to one pause, which gets ``percent`` of its length.

    After it, only other sites get pauses, and only up to ``others_until_ns``. The pause
    may begin up to a microsecond before ``at_ns``, because ``--clock-factor`` rounds times.
    """

    at_ns: int
    place: int
    percent: int
    others_until_ns: int


@dataclass(frozen=True, slots=True, kw_only=True)
class NeededPause:
    """The pause without which a run does not fail.

    Attributes:
        text: Who was held, where, for how long, and what happened meanwhile.
        lines: Its line in the source and those of its callers, as in ``raft.go:88``.
        trace_line: That of its event.
    """

    text: str
    lines: tuple[str, ...]
    trace_line: int
