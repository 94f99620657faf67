"""Turns the messages on an app's sockets into the harness's requests and replies, and back."""

import asyncio
from collections.abc import Callable
from functools import lru_cache, partial
from typing import TYPE_CHECKING, Any, NamedTuple

import msgspec

from raftkit.model import APP_UNDECODED
from raftkit.support.own_errors import observer
from raftkit.support.payloads import plain_data
from raftkit.trace.messages import key_of, number
from raftkit.worlds.app import _mistakes
from raftkit.worlds.app._views import packed_view, request_view
from raftkit.worlds.app.sockets._formats import begins_message, decode_first
from raftkit.worlds.app.sockets._message import (
    VOTE,
    SocketMessage,
    numbered_type,
    read_message,
    undecoded_message,
)
from raftkit.worlds.app.sockets._pairing import OpenRequest, OpenRequests
from raftkit.worlds.messages import DeliverRequest, RpcReply, RpcRequest

if TYPE_CHECKING:
    from raftkit.worlds.app._server import AppServer

OnRead = Callable[[], None]
"""Called in the thread that reads a message."""
_UNKNOWN_FORMAT = (
    "the app sends messages that raftkit cannot decode, so the checks cannot read them. "
    "Add `decode` to the adapter: `raftkit docs apps#sockets`"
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
        self._highest_term = 0  # in the messages that have arrived
        self._may_have_numbered_types = True
        self.first_message = lru_cache(maxsize=8)(self._first_message)  # heartbeats repeat

    def follow_threads(self) -> None:
        """Notice from now on which thread starts which."""
        on_spawn = self._server.space.on_spawn

        def follow(thread: int, coroutine: Any) -> None:
            on_spawn(thread, coroutine)
            self._server.programs.note_thread(thread)
            self.requests.on_spawn(self._running_thread(), thread)

        self._server.space.on_spawn = follow

    @observer
    def _first_message(self, data: bytes) -> tuple[int, SocketMessage] | None:
        """Return the message with which the bytes begin, and its size."""
        try:
            if (own := self._server.adapter.decode(data)) is not None:
                return len(data), read_message("", plain_data(own))
        except Exception as error:
            self._server.report(_mistakes.adapter_raised(error))
        decoded = decode_first(data)
        if decoded is None:
            return None
        size = decoded.size
        if not begins_message(data[size:]):
            size = len(data)  # the rest, such as a checksum, belongs to it
        return size, read_message(decoded.label, decoded.value)

    def message_in(self, data: bytes) -> SocketMessage:
        """Read bytes to which nothing more will be added."""
        first = self.first_message(data)
        return first[1] if first and first[0] == len(data) else undecoded_message(data)

    @observer
    def send(self, target: int, payload: SocketData, message: SocketMessage) -> None:
        """Send a message to another server: as the reply to one of its requests, or else as a request."""
        server, connection = self._server, payload.connection
        if message.name == APP_UNDECODED:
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
            server.state.on_replied(request.message.title, view)
            data = _encode(payload)
            self._world.emit(
                RpcReply(request.call, server.number, server.incarnation, data, packed_view(view), connection)
            )

    def _request(self, target: int, payload: SocketData, message: SocketMessage) -> None:
        server, world, title = self._server, self._world, message.title
        view = server.state.without_dummy(request_view(message.fields, server.number))
        if title == VOTE and number(view, "term") is not None and key_of(view, "candidate") is None:
            view["candidate_id"] = server.number  # an app may take it from the envelope, or from the address
        if title == VOTE and self._may_have_numbered_types:
            self._drop_number_of_ballots(view)
        is_datagram, port = not payload.connection, payload.source_port

        def on_read() -> None:
            if world.recorder is not None:
                world.recorder.call_ended(server, call)

        def on_end(reply: bytes | None) -> None:
            if reply is not None:
                answer = _decode(reply)
                self._note_term(answer)
                if answer.connection != payload.connection:
                    self.requests.topics[answer.connection] = message.topic
                server.sockets.on_payload(target, answer, on_read)
            elif is_datagram:
                server.sockets.on_datagram_lost(target, port)

        call = world.begin_call(on_end)
        carried = _encode(payload), packed_view(view), payload.connection
        world.emit(RpcRequest(call, server.number, server.incarnation, target, title, *carried))
        server.state.on_sent(target, title, view)

    def _drop_number_of_ballots(self, view: Any) -> None:
        """A number as the type may stand for a PreVote. It does not if the sender has begun that term by itself."""
        key, term = numbered_type(view), number(view, "term")
        if key is None or term is None:
            return
        if term > self._highest_term and self._server.state.has_moved_to(term):
            self._server.shared.ballot_types.add(view[key])
        if view[key] in self._server.shared.ballot_types:
            del view[key]

    def deliver(self, message: DeliverRequest) -> None:
        """Put another server's request where the app can read it."""
        server, payload = self._server, _decode(message.args)
        if payload.connection and message.call < 0:
            # A side run repeats a request of the test, whose connection it does not have.
            server.sockets.accept(
                message.source, payload.connection, payload.source_port, server.network.port
            )
        self._note_term(payload)
        crashes = server.links.crashes[message.source]
        server.sockets.on_payload(message.source, payload, partial(self._on_read, message, payload, crashes))

    def _note_term(self, payload: SocketData) -> None:
        if self._may_have_numbered_types:  # no other app pays for decoding its replies once more
            message = self.message_in(payload.data)
            self._may_have_numbered_types = not (message.name and message.topic)
            self._highest_term = max(self._highest_term, number(message.fields, "term") or 0)

    def _on_read(self, delivered: DeliverRequest, payload: SocketData, crashes: int) -> None:
        world, message = self._world, self.message_in(payload.data)
        if world.recorder is not None:
            world.recorder.received(self._server, delivered.line)
        if world.debugger is not None:
            world.debugger.before_handler(self._server.number, delivered.method, delivered.call)
        self.requests.topics[payload.connection] = message.topic
        if not message.is_reply:
            request = OpenRequest(delivered.call, delivered.source, payload.connection, message, crashes)
            self.requests.on_read(request, self._running_thread(), world.kernel.steps)

    def _running_thread(self) -> int:
        if (task := self._world.kernel.current) is None:
            return 0
        coroutine = asyncio.current_task() if asyncio._get_running_loop() else None
        return getattr(coroutine, "_serial", task.id)
