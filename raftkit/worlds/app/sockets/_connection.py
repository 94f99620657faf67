"""What lies behind a socket: a bound port, or one end of a TCP connection. It outlives the app's socket object."""

import errno
import os
from collections import deque
from collections.abc import Callable
from typing import TYPE_CHECKING, Any

from raftkit.worlds.app.sockets._calls import OnRead, SocketData
from raftkit.worlds.messages import SegmentKind

if TYPE_CHECKING:
    from raftkit.worlds.app.sockets._host import SocketHost

Address = tuple[str, int]


def os_error(code: int) -> OSError:
    """Return the exception for an error number, such as ``ConnectionResetError``."""
    return OSError(code, os.strerror(code))


class Endpoint:
    """A socket without a connection.

    Attributes:
        inbox: Datagrams, each with its sender and an ``OnRead``; or connections that wait to be accepted.
        error: The number of an error that the next call reports.
        watchers: Each is called when it may have become ready.
    """

    def __init__(self, address: Address = ("0.0.0.0", 0), *, is_stream: bool = False) -> None:
        self.address, self._is_stream = address, is_stream
        self.peer: Address | None = None
        self.inbox: deque[Any] = deque()
        self.error = 0
        self.is_listening = self.is_read_shut = self.is_write_shut = False
        self.watchers: list[Callable[[], object]] = []

    @property
    def is_over(self) -> bool:
        """Whether it is a socket of TCP to which nothing can come."""
        return self._is_stream and not self.is_listening

    def is_readable(self) -> bool:
        """Whether ``recv`` or ``accept`` would not wait."""
        return bool(self.inbox or self.error or self.is_read_shut or self.is_over)

    def is_writable(self) -> bool:
        """Whether ``send`` would not wait. Buffers have no limit here."""
        return not self.is_listening

    def finish(self) -> None:
        """Allow no more writes."""
        self.is_write_shut = not self.is_listening

    def notify(self) -> None:
        """Wake those who wait for it."""
        for wake in self.watchers:
            wake()

    def raise_error(self) -> None:
        """Report a pending error, once."""
        code, self.error = self.error, 0
        if code:
            raise os_error(code)


class Connection(Endpoint):
    """One end of a connection. Its ``inbox`` has the messages, each with an ``OnRead``.

    A read never returns parts of two messages. On loopback, that hardly happens either, and many apps rely on it.

    Attributes:
        target: The server at the other end.
        is_buffer_full: Set if asyncio reads ahead for the app. It says whether the app has yet to take a message.
    """

    def __init__(self, host: "SocketHost", number: int, target: int, address: Address, peer: Address) -> None:
        super().__init__(address)
        self._host, self.number, self.target = host, number, target
        self.peer: Address = peer
        self.is_opening = self.is_reset = self.has_peer_finished = False
        self._is_peer_killed = False
        self.is_buffer_full: Callable[[], bool] | None = None
        self._unsent = b""
        self._taken: list[OnRead] = []

    @property
    def is_over(self) -> bool:
        return self.is_reset or (self.is_write_shut and self.has_peer_finished)

    def is_readable(self) -> bool:
        if self.inbox:
            return self.is_reset or not (self.is_buffer_full and self.is_buffer_full())
        return self.is_reset or self.has_peer_finished or self.is_read_shut

    def is_writable(self) -> bool:
        return not self.is_opening

    def read(self, size: int, *, peeks: bool) -> bytes:
        """Return bytes of the next message; none at the end."""
        if not self.inbox:
            if not self.has_peer_finished:
                self.raise_error()
            return b""
        data, on_read = self.inbox[0]
        if not peeks and size < len(data):
            self.inbox[0] = memoryview(data)[size:], on_read
        elif not peeks:
            self.inbox.popleft()
            self._taken.append(on_read)
        return bytes(data[:size])

    def note_reader(self) -> None:
        """The running thread has got the messages that were read to their end."""
        taken, self._taken = self._taken, []
        for on_read in taken:
            on_read()

    def write(self, data: bytes) -> None:
        """Send each message that is whole. The rest, such as a length, waits for more while its thread runs on."""
        self.raise_error()
        if self.is_reset or self.is_write_shut:
            raise os_error(errno.EPIPE)
        host = self._host
        if self._is_peer_killed and data:
            host.reset_soon(self)
        if data == b"\n" and not self._unsent:
            host.send_segment(self, SegmentKind.DATA, data)
            return
        self._unsent += data
        while self._unsent and (first := host.calls.first_message(self._unsent)):
            size, message = first
            host.send(self.target, self._next_payload(size), message)
        if self._unsent:
            host.flush_later(self)

    def flush(self) -> None:
        """Send what is left, although it is no message of a known format."""
        if self._unsent and not self.is_reset:
            self._host.send(self.target, self._next_payload(len(self._unsent)))

    def _next_payload(self, size: int) -> SocketData:
        data, self._unsent = self._unsent[:size], self._unsent[size:]
        return SocketData(self.number, self.address[1], self.peer[1], data)

    def finish(self) -> None:
        """Tell the other end that nothing more comes."""
        if not (self.is_write_shut or self.is_reset):
            self.flush()
            self.is_write_shut = True
            self._host.send_segment(self, SegmentKind.FINISH)

    def close(self) -> None:
        """End it. As on Linux, that is a reset if something is unread."""
        if (self.inbox or self.is_opening) and not self.is_over:
            self.flush()
            self._host.send_segment(self, SegmentKind.RESET)
        else:
            self.finish()
        self._host.forget(self)

    def on_segment(self, kind: SegmentKind) -> None:
        """Take what the other end says about the connection."""
        if kind in (SegmentKind.FINISH, SegmentKind.KILLED):
            self.has_peer_finished = True
            self._is_peer_killed = kind is SegmentKind.KILLED
        elif kind is SegmentKind.RESET and not self.is_over:
            broken = errno.EPIPE if self.has_peer_finished else errno.ECONNRESET
            self.error, self.is_reset = errno.ECONNREFUSED if self.is_opening else broken, True
        self.is_opening = False
        self.notify()
