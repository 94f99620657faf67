"""The part of one server's operating system that has its ports and connections."""

import asyncio
import errno
from collections.abc import Callable
from functools import partial
from itertools import count, cycle, islice
from math import ceil
from socket import SOCK_DGRAM, SOCK_STREAM
from typing import TYPE_CHECKING

from raftkit.model import MS, SECOND
from raftkit.simulator import Task, Wait
from raftkit.simulator.race import SyncPoint
from raftkit.trace.messages import number
from raftkit.worlds.app import _mistakes
from raftkit.worlds.app._network import LOOPBACK_NS, host_and_port
from raftkit.worlds.app._state import is_in_motion
from raftkit.worlds.app.sockets._calls import OnRead, SocketCalls, SocketData
from raftkit.worlds.app.sockets._connection import Address, Connection, Endpoint, os_error
from raftkit.worlds.app.sockets._message import SocketMessage
from raftkit.worlds.messages import DeliverSegment, Reach, Segment, SegmentKind

if TYPE_CHECKING:
    from raftkit.worlds.app._server import AppServer

FREE_PORTS = (32_768, 49_152)
FIRST_DESCRIPTOR = 1 << 24
"""Above those of real and of simulated files."""


class SocketHost:
    """The sockets of one incarnation.

    Attributes:
        endpoints: Those of the open sockets, by descriptor.
        traffic: For ``--race``. As in Go, each write to a socket happens before the reads that follow it.
    """

    def __init__(self, server: "AppServer") -> None:
        self.server, self._kernel = server, server.world.kernel
        self.calls = SocketCalls(server)
        self._receipts = Receipts(self)
        self.endpoints: dict[int, Endpoint] = {}
        self.descriptors = count(FIRST_DESCRIPTOR)
        self.traffic = SyncPoint()
        self._bound: dict[tuple[int, int], Endpoint] = {}  # by type and port
        self._connections: dict[tuple[int, int], Connection] = {}  # by number, and the port at the other end
        self._unflushed: dict[Connection, Task | None] = {}
        self._seen_at: dict[
            Address | None, int
        ] = {}  # the servers at addresses that the adapter does not give
        # Servers may share a host, so no two of them get the same port, nor the same number for a connection.
        self._free_ports = cycle(range(FREE_PORTS[0] + server.number, FREE_PORTS[1], len(server.peers)))
        self._numbers = count(
            (server.incarnation << 32) * len(server.peers) + server.number, len(server.peers)
        )

    @property
    def ports(self) -> list[int]:
        """Those at which it takes connections or datagrams."""
        return [port for (kind, port), each in self._bound.items() if kind == SOCK_DGRAM or each.is_listening]

    # -- for the app's threads -----------------------------------------------------

    def bind(self, kind: int, endpoint: Endpoint, host: str, port: int) -> None:
        """Give an endpoint a port; with 0, any that is free."""
        port = port or self._free_port(kind)
        self.server.programs.before_bind(port)
        if (kind, port) in self._bound or (kind == SOCK_STREAM and port in self.server.network.listeners):
            raise os_error(errno.EADDRINUSE)
        endpoint.address, self._bound[kind, port] = (host, port), endpoint
        self._note_address(self.server.number, port)
        self.server.network.note_port(port)

    def _free_port(self, kind: int) -> int:
        for port in islice(self._free_ports, FREE_PORTS[1] - FREE_PORTS[0]):
            if (kind, port) not in self._bound and port not in self.server.network.ports_of_servers:
                return port
        raise os_error(errno.EADDRINUSE)

    def unbind(self, kind: int, endpoint: Endpoint) -> None:
        """Free the port of an endpoint, and reset the connections that it has not accepted."""
        if self._bound.get((kind, endpoint.address[1])) is endpoint:
            del self._bound[kind, endpoint.address[1]]
        while endpoint.is_listening and endpoint.inbox:
            self.send_segment(connection := endpoint.inbox.popleft(), SegmentKind.RESET)
            self.forget(connection)

    def on_listening(self) -> None:
        """The running thread has opened a port."""
        self.server.on_listening(asyncio._get_running_loop())

    def find(self, address: Address) -> int | None:
        """Return the server at an address; None for one that the adapter calls unreachable."""
        host, port = address
        first = host.partition(".")[0]
        if host == "<broadcast>" or host.endswith(".255") or (first.isdecimal() and int(first) >= 224):
            self.server.refuse(_mistakes.unsupported(f"broadcast or multicast (to {host})"))
        seen = self._seen_at.get(host_and_port(text := f"{host}:{port}"))
        return self.server.network.find(text)[0] if seen is None else seen

    def connect(self, port: int, peer: Address) -> Connection:
        """Begin to connect, from a port or from any."""
        me, target = self.server.number, self.find(peer)
        address = self.server.network.host_of(me), port or self._free_port(SOCK_STREAM)
        connection = Connection(self, next(self._numbers), me if target is None else target, address, peer)
        connection.is_opening, self._connections[connection.number, peer[1]] = True, connection
        if target is None:
            self.reset_soon(connection)
        else:
            self.send_segment(connection, SegmentKind.OPEN)
        return connection

    def reset_soon(self, connection: Connection) -> None:
        """Answer in the place of a machine at which nothing is at the other end."""
        self._kernel.call_at(self._kernel.now_ns + LOOPBACK_NS, connection.on_segment, SegmentKind.RESET)

    def forget(self, connection: Connection) -> None:
        """A connection is closed. What still comes for it is answered by a reset."""
        self._connections.pop((connection.number, connection.peer[1]), None)
        self.calls.requests.topics.pop(connection.number, None)
        if connection.is_opening or connection.is_reset:
            self.calls.requests.on_unreachable(connection.target)

    def wait(
        self, what: str, endpoint: Endpoint, is_done: Callable[[], object], seconds: float | None
    ) -> bool:
        """Block the running thread until ``is_done``; return False if the time is up first."""
        kernel, task, wait, clock_ns = (
            self._kernel,
            self._kernel.current,
            Wait(what),
            self.server.space.clock_ns,
        )
        assert task is not None
        end_ns = None if seconds is None else clock_ns() + ceil(seconds * SECOND)

        def wake() -> None:
            if task.waits_for is wait:
                kernel.wake(task)

        endpoint.watchers.append(wake)
        try:
            while not is_done():
                if end_ns is not None and clock_ns() >= end_ns:
                    return False
                kernel.park(wait, None if end_ns is None else end_ns - clock_ns())
            return True
        finally:
            endpoint.watchers.remove(wake)

    # -- what leaves ---------------------------------------------------------------

    def send(self, target: int, payload: SocketData, message: SocketMessage | None = None) -> None:
        """Send a datagram, or bytes of a connection. What stays on this server meets no fault, and is not traced."""
        if self.server.cut:
            return
        if target == self.server.number:
            self._kernel.call_at(
                self._kernel.now_ns + LOOPBACK_NS, self.on_payload, target, payload, lambda: None
            )
        else:
            self._receipts.send(target, payload, message or self.calls.message_in(payload.data))

    def send_segment(self, connection: Connection, kind: SegmentKind, data: bytes = b"") -> None:
        """Tell the other end something about a connection."""
        ports = connection.address[1], connection.peer[1]
        send = partial(self.segment, connection.target, connection.number, kind, ports, data)
        self._receipts.in_order(connection.number, send)

    def on_kill(self) -> None:
        """Name the connections with unread data, which Linux resets. The harness closes the others."""
        unaccepted = [
            end for listener in self._bound.values() if listener.is_listening for end in listener.inbox
        ]
        for end in self._connections.values():
            if end.target != self.server.number and (end.inbox or end in unaccepted):
                ports = end.address[1], end.peer[1]
                self.segment(end.target, end.number, SegmentKind.RESET, ports)

    def segment(
        self, target: int, number: int, kind: SegmentKind, ports: tuple[int, int], data: bytes = b""
    ) -> None:
        """Send a segment at once."""
        server = self.server
        if server.cut:
            return
        if target == server.number:
            segment = DeliverSegment(target, target, number, kind, ports, data)
            self._kernel.call_at(self._kernel.now_ns + LOOPBACK_NS, self.on_segment, segment)
        else:
            server.world.emit(Segment(server.number, server.incarnation, target, number, kind, ports, data))

    def flush_later(self, connection: Connection) -> None:
        """Send the rest of a connection's bytes when the running thread waits or ends."""
        self._unflushed[connection] = self._kernel.current

    def after_step(self) -> None:
        """A thread has stopped."""
        for connection, task in list(self._unflushed.items()) if self._unflushed else ():
            if task is None or not is_in_motion(task):
                del self._unflushed[connection]
                connection.flush()

    # -- what arrives --------------------------------------------------------------

    def on_segment(self, segment: DeliverSegment) -> None:
        """Take what another end says about a connection."""
        source, number, (their_port, port) = segment.source, segment.connection, segment.ports
        if segment.kind is SegmentKind.OPEN:
            # An app may connect to a port of gRPC or HTTP only to see whether its server is there.
            is_open = self.accept(source, number, their_port, port) or port in self.server.network.listeners
            self.segment(
                source, number, SegmentKind.ACCEPT if is_open else SegmentKind.RESET, (port, their_port)
            )
        elif segment.kind is SegmentKind.DATA:
            self.on_payload(source, SocketData(number, their_port, port, segment.data), lambda: None)
        elif connection := self._connections.get((number, their_port)):
            connection.on_segment(segment.kind)

    def accept(self, source: int, number: int, their_port: int, port: int) -> bool:
        """Queue a new connection for the socket that listens at a port; return whether there is one."""
        listener, host_of = self._bound.get((SOCK_STREAM, port)), self.server.network.host_of
        if listener is None or not listener.is_listening:
            return False
        ends = (host_of(self.server.number), port), (host_of(source), their_port)
        connection = self._connections[number, their_port] = Connection(self, number, source, *ends)
        listener.inbox.append(connection)
        listener.notify()
        return True

    def on_payload(self, source: int, payload: SocketData, on_read: OnRead) -> None:
        """Take a datagram, or bytes of a connection."""
        number, their_port, port, data = payload
        if not number:
            self._on_datagram(source, payload, on_read)
        elif connection := self._connections.get((number, their_port)):
            connection.inbox.append((data, on_read))
            connection.notify()
        elif port in self.server.network.listeners:
            self.server.report(_mistakes.unsupported("a plain socket to call a server of gRPC or HTTP"))
        else:
            self.segment(source, number, SegmentKind.RESET, (port, their_port))

    def _on_datagram(self, source: int, payload: SocketData, on_read: OnRead) -> None:
        endpoint = self._bound.get((SOCK_DGRAM, payload.port))
        sender = self._note_address(source, payload.source_port)
        if endpoint is not None and endpoint.peer in (None, sender):
            endpoint.inbox.append((payload.data, sender, on_read))
            endpoint.notify()
        elif source == self.server.number:
            self.on_datagram_lost(source, payload.source_port)

    def on_datagram_lost(self, target: int, port: int) -> None:
        """As on Linux, only a connected socket learns that nothing listens at the other end."""
        endpoint = self._bound.get((SOCK_DGRAM, port))
        is_closed = target == self.server.number or self.server.links.reach(target) is Reach.REFUSED
        if endpoint is not None and endpoint.peer is not None and is_closed:
            endpoint.error = errno.ECONNREFUSED
            endpoint.notify()

    def _note_address(self, server: int, port: int) -> Address:
        host = self.server.network.host_of(server)
        self._seen_at[host_and_port(f"{host}:{port}")] = server
        if server == self.server.number:
            self._seen_at["localhost", port] = server
        return host, port


# This part tells a receipt from a reply.
#
# Some apps answer each message with ``{"ok": true}``, and send the Raft's reply on a new connection. In others, such an
# answer is the reply. Only what follows shows which it is. So the first one is held up, as a slow network might do.

HOLD_NS = 50 * MS


class Receipts:
    """Passes on what one server writes to the others."""

    def __init__(self, host: "SocketHost") -> None:
        self._host = host
        self._server = host.server
        self._held: dict[int, list[Callable[[], None]]] = {}  # by connection

    def send(self, target: int, payload: SocketData, message: SocketMessage) -> None:
        """Send a message, or else a receipt, which is not in the trace."""
        topic = self._host.calls.requests.topics.get(payload.connection, "")
        self._send(target, payload, message, topic)

    def _send(self, target: int, payload: SocketData, message: SocketMessage, topic: str) -> None:
        """``topic`` is that of the message which has come on this connection."""
        calls, connection = self._host.calls, payload.connection
        if connection in self._held:
            self._held[connection].append(partial(self._send, target, payload, message, topic))
            return
        if not connection:
            calls.send(target, payload, message)
            return
        has_receipts = self._server.shared.has_receipts
        if message.is_reply and message.topic and not topic and message.topic in has_receipts:
            has_receipts[message.topic] = True
        if not topic or not _may_be_receipt(message) or has_receipts.get(topic) is False:
            calls.send(target, payload, message)
        elif has_receipts.setdefault(topic, None):
            ports = payload.source_port, payload.port
            self._host.segment(target, connection, SegmentKind.DATA, ports, payload.data)
        else:
            self._held[connection] = [partial(self._send, target, payload, message, topic)]
            kernel = self._server.kernel
            kernel.call_at(kernel.now_ns + HOLD_NS, self._release, connection, topic)

    def in_order(self, connection: int, send: Callable[[], None]) -> None:
        """Send something now, or behind what is held up on its connection."""
        if connection in self._held:
            self._held[connection].append(send)
        else:
            send()

    def _release(self, connection: int, topic: str) -> None:
        if self._host.server.cut:
            return
        if self._server.shared.has_receipts[topic] is None:
            self._server.shared.has_receipts[topic] = False
        for send in self._held.pop(connection):
            self.in_order(connection, send)


def _may_be_receipt(message: SocketMessage) -> bool:
    """A reply of Raft names its term or its topic, if it is more than a yes or a no."""
    return not message.topic and number(message.fields, "term") is None
