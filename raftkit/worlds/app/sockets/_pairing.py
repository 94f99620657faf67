"""Finds the request that a message answers.

The oracles read a "yes" as a yes to one certain request, so a wrong pair could convict a correct Raft. The candidates
are the peer's requests that the app has read and not answered. Mostly there is only one. Otherwise the connection, a
repeated id and the thread decide, and last the order. If a doubt remains, the oracles are not told the result.
"""

import re
from collections import defaultdict
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any

from raftkit.trace.messages import entry_count, flag, normalize_name, number
from raftkit.worlds.app.sockets._message import VOTE, SocketMessage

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
