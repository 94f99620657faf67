"""Vector clocks, computed from the trace: one event happened before another if and only if its clock is less.

Each event of a host is counted on the host's own clock. The receiver of a message knows all that its
sender knew when it sent it: a request's arrival merges the caller's clock, an answer's the server's.
"""

import sys
from weakref import WeakKeyDictionary

from raftkit.model import machine_name
from raftkit.trace import (
    Event,
    RpcAnswered,
    RpcDelivered,
    RpcDropped,
    RpcFailed,
    RpcReplied,
    RpcSent,
    TestBegan,
)
from raftkit.trace.calls import Call, CallReader

# -- The host of an event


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
