"""Turns the messages on an app's sockets into the harness's requests and replies, and back."""

import asyncio
import pickle
import re
from collections import defaultdict
from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import dataclass, field
from functools import lru_cache, partial
from typing import TYPE_CHECKING, Any, NamedTuple

import msgspec

from raftkit.model import APP_UNDECODED
from raftkit.support.own_errors import observer
from raftkit.support.payloads import LARGEST_MESSAGE, Decoded, plain_data, read_json, read_pickle
from raftkit.trace.messages import entry_count, flag, key_of, normalize_name, number
from raftkit.worlds.app import _mistakes
from raftkit.worlds.app._views import packed_view, request_view
from raftkit.worlds.app.sockets._message import (
    VOTE,
    SocketMessage,
    numbered_type,
    read_message,
    undecoded_message,
)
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


# This part finds a message of JSON or pickle in the bytes that an app has written, and returns it as plain data.
#
# A length, a word or both may stand before it, and a short mark behind it: ``\0\0\0\x11VOTE {"term": 3}\n``.

LONGEST_MARK = 16
"""Bytes behind a message that still belong to it, such as ``<END>``."""
_SPACE = rb"[\s:|#;,]{0,64}+"
_PREFIX = re.compile(
    _SPACE + rb"\d{0,20}+" + _SPACE + rb"([A-Za-z][\w.-]{0,59}+)?" + _SPACE + rb"(?=[{\[]|\x80[\x02-\x05])"
)
_OPENING = re.compile(rb'[{\[]\s{0,64}"\w|\x80[\x02-\x05][\x95}\](c]')
_LENGTH_WIDTHS = (4, 8, 0, 2)
"""In this order, because the first two letters of a long text may look like a length."""
_LINE_END = re.compile(rb"\r?\n|")


def decode_first(data: bytes) -> Decoded | None:
    """Return the message with which the bytes begin; None if it is not whole, too large, or of another format."""
    for start, end in _frames(data):
        if prefix := _PREFIX.match(data, start):
            with suppress(Exception):  # a damaged pickle can raise anything
                size, label, value = _read(data[prefix.end() : min(end, LARGEST_MESSAGE)])
                end = end if start else _end_of_mark(data, prefix.end() + size)
                return Decoded(end, (prefix[1] or b"").decode() or label, value)
    return None


def begins_message(data: bytes) -> bool:
    """Whether bytes begin as a message does, whole or not. A checksum hardly ever does."""
    prefixes = (_PREFIX.match(data, width) for width in _LENGTH_WIDTHS)
    has_opening = any(prefix and _OPENING.match(data, prefix.end()) for prefix in prefixes)
    return has_opening or decode_first(data) is not None


def _frames(data: bytes) -> Iterator[tuple[int, int]]:
    """Yield where a message may begin and end: behind a length that fits, or else at the first byte."""
    for width in _LENGTH_WIDTHS:
        if not width:
            yield 0, len(data)
        for length in sorted({int.from_bytes(data[:width], "big"), int.from_bytes(data[:width], "little")}):
            if 0 < length <= len(data) - width:
                yield width, width + length


def _end_of_mark(data: bytes, end: int) -> int:
    if len(data) - end <= LONGEST_MARK and not _PREFIX.match(data, end):
        return len(data)
    line_end = _LINE_END.match(data, end)
    return line_end.end() if line_end else end


def _read(data: bytes) -> Decoded:
    return read_pickle(data, may_be_cut=True) if data.startswith(pickle.PROTO) else read_json(data)


# This part finds the request that a message answers.
#
# The oracles read a "yes" as a yes to one certain request, so a wrong pair could convict a correct Raft. The candidates
# are the peer's requests that the app has read and not answered. Mostly there is only one. Otherwise the connection, a
# repeated id and the thread decide, and last the order. If a doubt remains, the oracles are not told the result.

MOST_OPEN = 500
"""Of one peer. Some messages never get a reply, so the oldest must be forgotten."""
_IDS = re.compile(r"(?:req|request|rpc|call|corr|correlation)id|uuid")


@dataclass(slots=True, eq=False)
class OpenRequest:
    """A request that has arrived.

    Attributes:
        connection: 0 for a datagram.
        crashes: Those of its source before it arrived.
        reader: The thread or task that has read it, and ``helpers`` those that it has started for it.
        batch: Requests with the same number were read in one go, and may all wait for their turn.
        is_doubtful: Whether the app may have tried in vain to answer it.
    """

    call: int
    source: int
    connection: int
    message: SocketMessage
    crashes: int = 0
    reader: int = 0
    batch: int = 0
    helpers: list[int] = field(default_factory=list)
    is_doubtful: bool = False

    def kind(self, term: int | None) -> tuple[str, bool, bool]:
        """What an app may go by when it ignores a request: some answer no heartbeat, or none of an old term."""
        fields = self.message.fields
        return self.message.name, bool(entry_count(fields)), number(fields, "term") == term


class OpenRequests:
    """The unanswered requests of one server.

    Attributes:
        topics: By connection, that of the last message from it which may get a receipt.
    """

    def __init__(self) -> None:
        self._open: defaultdict[int, list[OpenRequest]] = defaultdict(list)  # by peer, the oldest first
        self._working_on: dict[int, OpenRequest] = {}  # by thread
        self._answered_kinds: set[tuple[str, bool, bool]] = set()
        self._marks_replies = False
        self.topics: dict[int, str] = {}
        self._last_replier: dict[int, int] = {}

    def on_read(self, request: OpenRequest, thread: int, batch: int) -> None:
        """A thread has read a request."""
        request.reader, request.batch, self._working_on[thread] = thread, batch, request
        requests = self._open[request.source]
        requests.append(request)
        if len(requests) > MOST_OPEN:
            self._close(requests[0])
            requests[0].is_doubtful = True

    def on_spawn(self, parent: int, thread: int) -> None:
        """A thread starts another, which works on the request that the first has read last."""
        if (request := self._working_on.get(parent)) is not None:
            request.helpers.append(thread)
            self._working_on[thread] = request

    def on_unreachable(self, peer: int) -> None:
        """A connection has failed, which may have been for a reply."""
        for request in self._open[peer]:
            request.is_doubtful = True

    def take(
        self, reply: SocketMessage, peer: int, connection: int, thread: int
    ) -> tuple[OpenRequest | None, bool]:
        """Return the request that a message answers, if any, and whether that is certain."""
        self._marks_replies |= bool(reply.is_reply and reply.topic)
        if reply.is_reply is False and (self._marks_replies or not reply.may_be_echo):
            return None, True
        fitting = [each for each in self._open[peer] if _may_answer(reply, connection, each)]
        if not fitting:
            return None, True
        if len(fitting) > 1:
            fitting = self._narrow(fitting, reply, connection, thread)
        request, term = fitting[0], number(reply.fields, "term")
        is_certain = all(each.message == request.message for each in fitting[1:]) or (
            # One thread that takes requests from a queue answers them in order, unless it ignores some.
            self._last_replier.get(peer) == thread
            and not any(each.is_doubtful for each in fitting)
            and request.kind(term) in self._answered_kinds
            # A thread that has read on after a wait may have ignored the first, or may collect them until a tick.
            and (request.reader != thread or request.batch == fitting[-1].batch)
        )
        if is_certain:
            self._answered_kinds.add(request.kind(term))
        else:
            self.on_unreachable(peer)  # the one that is really answered may stay open
        self._last_replier[peer] = thread
        self._close(request)
        return request, is_certain

    def _narrow(
        self, fitting: list[OpenRequest], reply: SocketMessage, connection: int, thread: int
    ) -> list[OpenRequest]:
        ids, term, last = _ids(reply.fields), number(reply.fields, "term"), self._working_on.get(thread)
        is_yes = flag(reply.fields, "granted") or flag(reply.fields, "success")
        signs: list[Callable[[OpenRequest], object]] = [
            lambda each: each.connection == connection,
            lambda each: ids and _ids(each.message.fields) == ids,
            lambda each: each is last or each.reader == thread,
            lambda each: each.message.topic,
            lambda each: is_yes and number(each.message.fields, "term") == term,
        ]
        for sign in signs:
            fitting = [*filter(sign, fitting)] or fitting
        return fitting

    def _close(self, request: OpenRequest) -> None:
        self._open[request.source].remove(request)
        for thread in (request.reader, *request.helpers):
            if self._working_on.get(thread) is request:
                del self._working_on[thread]


def _may_answer(reply: SocketMessage, connection: int, request: OpenRequest) -> bool:
    asked = request.message
    if bool(connection) != bool(request.connection):
        return False
    is_same_connection = connection != 0 and connection == request.connection
    if reply.topic and asked.topic and reply.topic != asked.topic:
        return not reply.name and asked.topic == "pre_vote"  # both get a bare {"vote_granted": true}
    if reply.may_be_echo:
        return reply.topic == asked.topic and (is_same_connection or not asked.may_be_echo)
    if reply.is_reply:
        # A Raft's reply has a term or names its topic. The result of a forwarded command does neither.
        is_of_raft = bool(reply.topic) or number(reply.fields, "term") is not None
        return is_same_connection or is_of_raft or not asked.topic
    if reply.topic == VOTE == asked.topic and reply.name != asked.name:
        return "req" not in reply.name  # a bare {"type": "vote"} answers "request_vote"
    return is_same_connection and not reply.topic


def _ids(fields: Any) -> list[Any]:
    return (
        [fields[key] for key in fields if _IDS.fullmatch(normalize_name(key))] if type(fields) is dict else []
    )
