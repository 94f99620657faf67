"""Vector clocks, and the past of an event: all that could have influenced it, and nothing else.

What an event follows from directly:

* on one server, from the event before it, as long as the server lives: a thread may have seen whatever
  another had done;
* a request's arrival from its sending, an answer's from the reply;
* a restarted server's first event from the crash, and from what had been saved last: all else is gone;
* the end of the test from what each life of a server has shown the tester last.

Commands, crashes and cut links are the tester's free choice and follow from nothing. A call that fails tells
its caller nothing of the other side.
"""

import sys
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from weakref import WeakKeyDictionary

from raftkit.model import machine_name
from raftkit.trace import (
    Applied,
    Event,
    FaultBegan,
    FaultBit,
    FaultEnded,
    NetworkChanged,
    Persisted,
    Raised,
    RpcAnswered,
    RpcDelayed,
    RpcDelivered,
    RpcDropped,
    RpcDuplicated,
    RpcFailed,
    RpcReplied,
    RpcSent,
    ServerCrashed,
    SnapshotApplied,
    Started,
    StateRead,
    TestBegan,
    TestEnded,
)
from raftkit.trace.calls import Call, CallReader

_SHOWN = (Applied, SnapshotApplied, StateRead, Started, Raised)
"""What a server shows the tester."""
_WEATHER = (NetworkChanged, FaultBegan, FaultBit, FaultEnded)
_ASIDE = (RpcDropped, RpcDelayed, RpcDuplicated, *_WEATHER)
"""Fates of messages, and changes of the network and faults. They cause nothing, but explain what did not happen."""


@dataclass(slots=True)
class _Journey:
    """The events at which the messages of a call left, by their numbers, and which life of the caller waits."""

    callers_life: int
    request: tuple[int, ...]
    reply: tuple[int, ...] = ()


class Causes:
    """Follows the events of a run, from its first on."""

    def __init__(self) -> None:
        self._next: dict[int, tuple[int, ...]] = {}  # what the next event of each server follows from
        self._saved: dict[int, int] = {}
        self._life: dict[int, int] = {}
        self._calls = CallReader()
        self._journeys: WeakKeyDictionary[Call, _Journey] = WeakKeyDictionary()
        self._shown: dict[tuple[int, int], int] = {}

    def note(self, number: int, event: Event) -> tuple[int, ...]:
        """Take in the next event, of this number; return the numbers of those that it follows from directly."""
        if type(event) is TestEnded:
            return tuple(self._shown.values())
        journey = self._follow(number, event)
        if isinstance(event, _ASIDE):
            return _message_of(event, journey)
        server = server_of(event)
        if server is None:
            return ()
        if type(event) is ServerCrashed:
            self._crash(number, server)
            return ()
        causes = _message_of(event, journey)
        ends_call = isinstance(event, RpcAnswered | RpcFailed)
        if ends_call and journey is not None and journey.callers_life != self._life.get(server, 0):
            return causes  # the caller has crashed since, so the answer reaches no thread
        causes += self._next.get(server, ())
        self._next[server] = (number,)
        if type(event) is Persisted:
            self._saved[server] = number
        elif isinstance(event, _SHOWN):
            self._shown[server, self._life.get(server, 0)] = number
        return causes

    def _crash(self, number: int, server: int) -> None:
        self._life[server] = self._life.get(server, 0) + 1
        saved = (self._saved[server],) if server in self._saved else ()
        self._next[server] = (number, *saved)

    def _follow(self, number: int, event: Event) -> _Journey | None:
        """Note a message that leaves at this event; return the journey of the event's call."""
        call = self._calls.read(event)
        if call is None:
            return None
        if type(event) is RpcSent:
            self._journeys[call] = _Journey(self._life.get(call.source, 0), (number,))
        journey = self._journeys[call]
        if event is call.reply:
            journey.reply = (number,)
        return journey


def _message_of(event: Event, journey: _Journey | None) -> tuple[int, ...]:
    """Return where the message left that arrives, is lost, held back or duplicated at an event."""
    if journey is None:
        return ()
    match event:
        case RpcDelivered() | RpcDuplicated() | RpcDropped(lost="request") | RpcDelayed(held="request"):
            return journey.request
        case RpcAnswered() | RpcDropped() | RpcDelayed():
            return journey.reply
    return ()


def past(events: Sequence[Event], ends: Iterable[int]) -> bytearray:
    """Mark the events that could have influenced any of ``ends``, these included, in time linear in their number.

    Losses and delays of marked messages, and changes of the network and of faults, are marked along
    with them.

    Args:
        events: A whole trace.
        ends: Numbers of events, from 0.

    Returns:
        A byte for each event: 1 if it is marked, else 0.
    """
    causes = Causes()
    follows = [causes.note(number, event) for number, event in enumerate(events)]
    marks = bytearray(len(events))
    waiting = list(ends)
    last = max(waiting, default=-1)
    while waiting:
        number = waiting.pop()
        if not marks[number]:
            marks[number] = 1
            waiting.extend(follows[number])
    for number, event in enumerate(events[: last + 1]):
        if isinstance(event, _ASIDE):
            marks[number] = isinstance(event, _WEATHER) or any(marks[cause] for cause in follows[number])
    return marks


# Vector clocks, computed from the trace: one event happened before another if and only if its clock is less.
#
# Each event of a host is counted on the host's own clock. The receiver of a message knows all that its
# sender knew when it sent it: a request's arrival merges the caller's clock, an answer's the server's.

TESTER = "tester"


def server_of(event: Event) -> int | None:
    """Return the server that an event happened on; None for the tester and its network."""
    match event:
        case RpcSent() | RpcAnswered() | RpcFailed():
            return event.source
        case RpcDelivered() | RpcReplied():
            return event.target
        case RpcDropped():
            return None
    server = getattr(event, "server", None)
    return server if type(server) is int else None


def host_of(event: Event, servers: int = sys.maxsize) -> str:
    """Return the name of the place: ``S2``, ``C0`` for the first machine after the servers, or ``tester``."""
    server = server_of(event)
    return TESTER if server is None else machine_name(server, servers)


Clock = dict[str, int]


class VectorClocks:
    """Follows the events of a run."""

    def __init__(self) -> None:
        self._clocks: dict[str, Clock] = {}
        self._calls = CallReader()
        # The clock that each message carries, for as long as the reader knows its call.
        self._requests: WeakKeyDictionary[Call, Clock] = WeakKeyDictionary()
        self._replies: WeakKeyDictionary[Call, Clock] = WeakKeyDictionary()
        self._servers = sys.maxsize

    def tick(self, event: Event) -> tuple[str, Clock]:
        """Return the host of an event and its clock there."""
        if type(event) is TestBegan:
            self._servers = event.servers if event.clerks else sys.maxsize
        host = host_of(event, self._servers)
        clock = self._clocks.setdefault(host, {host: 0})
        call = self._calls.read(event)
        if call is not None and isinstance(event, RpcDelivered | RpcAnswered):
            arrived = self._requests if type(event) is RpcDelivered else self._replies
            for other, count in arrived.get(call, {}).items():
                clock[other] = max(count, clock.get(other, 0))
        clock[host] += 1
        if call is not None and type(event) is RpcSent:
            self._requests[call] = clock.copy()
        elif call is not None and event is call.reply:
            self._replies[call] = clock.copy()
        return host, clock
