"""Turns the messages on an app's sockets into the harness's requests and replies, and back."""

import asyncio
from collections.abc import Callable
from functools import lru_cache, partial
from typing import TYPE_CHECKING, Any, NamedTuple

import msgspec

from raftkit.trace.messages import key_of, number
from raftkit.worlds.inline.app import _mistakes
from raftkit.worlds.inline.app._views import packed_view, request_view
from raftkit.worlds.inline.app.sockets._formats import decode_first, plain_data
from raftkit.worlds.inline.app.sockets._message import (
    UNDECODED,
    VOTE,
    SocketMessage,
    read_message,
    undecoded_message,
)
from raftkit.worlds.inline.app.sockets._pairing import OpenRequest, OpenRequests
from raftkit.worlds.messages import DeliverRequest, RpcReply, RpcRequest

if TYPE_CHECKING:
    from raftkit.worlds.inline.app._server import AppServer

OnRead = Callable[[], None]
"""Called in the thread that reads a message."""
_UNKNOWN_FORMAT = (
    "the app sends messages that raftkit cannot decode, so the checks cannot read them. "
    "Add `decode` to the adapter: `raftkit docs library#sockets`"
)


class SocketData(NamedTuple):
    """What the harness carries. A datagram has the ``connection`` 0."""

    connection: int
    source_port: int
    port: int
    data: bytes


_encode = msgspec.msgpack.Encoder().encode
_decode = msgspec.msgpack.Decoder(SocketData).decode
_FIRST_BYTE = _encode(SocketData(0, 0, 0, b""))[:1]


def is_from_socket(message: DeliverRequest) -> bool:
    """Whether a request is a ``SocketData``. One of gRPC or HTTP is an array of another length."""
    return message.args.startswith(_FIRST_BYTE)


class SocketCalls:
    """The messages of one server."""

    def __init__(self, server: "AppServer") -> None:
        self._server, self._world = server, server.world
        self.requests = OpenRequests()
        self.first_message = lru_cache(maxsize=8)(self._first_message)  # heartbeats repeat

    def follow_threads(self) -> None:
        """Notice from now on which thread starts which."""
        on_spawn = self._server.space.on_spawn

        def follow(thread: int, coroutine: Any) -> None:
            on_spawn(thread, coroutine)
            self.requests.on_spawn(self._running_thread(), thread)

        self._server.space.on_spawn = follow

    def _first_message(self, data: bytes) -> tuple[int, SocketMessage] | None:
        """Return the message with which the bytes begin, and its size."""
        try:
            if (own := self._server.adapter.decode(data)) is not None:
                return len(data), read_message("", plain_data(own))
        except Exception as error:
            self._server.report(_mistakes.adapter_raised(error))
        decoded = decode_first(data)
        return decoded and (decoded.size, read_message(decoded.label, decoded.value))

    def message_in(self, data: bytes) -> SocketMessage:
        """Read bytes to which nothing more will be added."""
        first = self.first_message(data)
        return first[1] if first and first[0] == len(data) else undecoded_message(data)

    def send(self, target: int, payload: SocketData, message: SocketMessage) -> None:
        """Send a message to another server: as the reply to one of its requests, or else as a request."""
        server, connection = self._server, payload.connection
        if message.name == UNDECODED:
            server.warn(_UNKNOWN_FORMAT)
        request, is_certain = self.requests.take(message, target, connection, self._running_thread())
        if request is None:
            self._request(target, payload, message)
        elif request.crashes != server.links.crashes[target] and connection:
            self._request(
                target, payload, message._replace(is_reply=True)
            )  # its call has ended with its caller
        else:
            view = message.fields if is_certain else {"data": message.fields}
            server.state.on_spoken()
            data = _encode(payload)
            self._world.emit(
                RpcReply(request.call, server.number, server.incarnation, data, packed_view(view), connection)
            )

    def _request(self, target: int, payload: SocketData, message: SocketMessage) -> None:
        server, world, title = self._server, self._world, message.title
        view = server.state.without_dummy(request_view(message.fields, server.number))
        if title == VOTE and number(view, "term") is not None and key_of(view, "candidate") is None:
            view["candidate_id"] = server.number  # an app may take it from the envelope, or from the address
        is_datagram, port = not payload.connection, payload.source_port

        def on_read() -> None:
            if world.recorder is not None:
                world.recorder.call_ended(server, call)

        def on_end(reply: bytes | None) -> None:
            if reply is not None:
                server.sockets.on_payload(target, _decode(reply), on_read)
            elif is_datagram:
                server.sockets.on_datagram_lost(target, port)

        call = world.begin_call(on_end)
        carried = _encode(payload), packed_view(view), payload.connection
        world.emit(RpcRequest(call, server.number, server.incarnation, target, title, *carried))
        server.state.on_sent(title, view)

    def deliver(self, message: DeliverRequest) -> None:
        """Put another server's request where the app can read it."""
        server, payload = self._server, _decode(message.args)
        if payload.connection and message.call < 0:
            # A side run repeats a request of the test, whose connection it does not have.
            server.sockets.accept(
                message.source, payload.connection, payload.source_port, server.network.port
            )
        crashes = server.links.crashes[message.source]
        server.sockets.on_payload(message.source, payload, partial(self._on_read, message, payload, crashes))

    def _on_read(self, delivered: DeliverRequest, payload: SocketData, crashes: int) -> None:
        world, message = self._world, self.message_in(payload.data)
        if world.recorder is not None:
            world.recorder.received(self._server, delivered.line)
        if world.debugger is not None:
            world.debugger.before_handler(self._server.number, delivered.method, delivered.call)
        if not message.is_reply:
            request = OpenRequest(delivered.call, delivered.source, payload.connection, message, crashes)
            self.requests.on_read(request, self._running_thread(), world.kernel.steps)

    def _running_thread(self) -> int:
        if (task := self._world.kernel.current) is None:
            return 0
        coroutine = asyncio.current_task() if asyncio._get_running_loop() else None
        return getattr(coroutine, "_serial", task.id)
