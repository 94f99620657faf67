"""Tells a receipt from a reply.

Some apps answer each message with ``{"ok": true}``, and send the Raft's reply on a new connection. In others, such an
answer is the reply. Only what follows shows which it is. So the first one is held up, as a slow network might do.
"""

from collections.abc import Callable
from functools import partial
from typing import TYPE_CHECKING

from raftkit.model import MS
from raftkit.trace.messages import number
from raftkit.worlds.app.sockets._calls import SocketData
from raftkit.worlds.app.sockets._message import SocketMessage
from raftkit.worlds.messages import SegmentKind

if TYPE_CHECKING:
    from raftkit.worlds.app.sockets._host import SocketHost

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
