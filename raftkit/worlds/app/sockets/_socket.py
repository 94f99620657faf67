"""``socket.socket`` for an app. The methods do what Python's do on Linux."""

import errno
import operator
import socket
from collections.abc import Callable, Iterable
from typing import Any, NoReturn, Self

from raftkit.worlds.app import _mistakes
from raftkit.worlds.app.packages.seams import running_app
from raftkit.worlds.app.sockets._calls import SocketData
from raftkit.worlds.app.sockets._connection import Address, Connection, Endpoint, os_error
from raftkit.worlds.python._handles import report_lock_over_call

LARGEST_DATAGRAM = 65_507
_PEEK, _DONTWAIT, _WAITALL = int(socket.MSG_PEEK), int(socket.MSG_DONTWAIT), int(socket.MSG_WAITALL)
_KNOWN_FLAGS = _PEEK | _DONTWAIT | _WAITALL | int(getattr(socket, "MSG_NOSIGNAL", 0))
_USUAL_OPTIONS = {(socket.SOL_SOCKET, each): 212_992 for each in (socket.SO_RCVBUF, socket.SO_SNDBUF)}
_REFUSED_OPTIONS: dict[tuple[int, int], str] = {
    (socket.IPPROTO_IP, socket.IP_ADD_MEMBERSHIP): "IP_ADD_MEMBERSHIP",
    (socket.SOL_SOCKET, socket.SO_RCVTIMEO): "SO_RCVTIMEO",
}
"""Without these, an app would wait for ever. Any other option is only remembered."""


def resolve_host(name: str) -> str:
    """There is no name server: a name such as ``node1`` is its own address."""
    return {"localhost": "127.0.0.1", "": "0.0.0.0"}.get(name, name)


class AppSocket:
    """A socket of TCP or UDP."""

    _descriptor = -1
    _io_refs = 0
    _closed = False
    makefile = socket.socket.makefile

    def __init__(self, family: int = -1, type: int = -1, proto: int = -1, fileno: int | None = None) -> None:
        server = running_app()
        assert server is not None
        self._host = server.sockets
        self.family = socket.AF_INET if family == -1 else family
        self.type = socket.SOCK_STREAM if type == -1 else type
        self.proto = max(proto, 0)
        if self.family != socket.AF_INET or self.type not in (socket.SOCK_STREAM, socket.SOCK_DGRAM):
            self._refuse(f"socket({getattr(family, 'name', family)}, {getattr(self.type, 'name', type)})")
        if fileno is not None:
            self._refuse("socket(fileno=...)")
        self.timeout = server.network.default_timeout
        self._options: dict[tuple[int, int], Any] = {(socket.SOL_SOCKET, socket.SO_TYPE): self.type}
        self._descriptor = self._serial = next(self._host.descriptors)
        self._unconnected = self._host.endpoints[self._descriptor] = Endpoint(
            is_stream=self.type == socket.SOCK_STREAM
        )
        self._is_connect_pending = False
        server.programs.note_socket(self)

    @property
    def endpoint(self) -> Endpoint:
        """What lies behind it."""
        if self._descriptor < 0:
            raise os_error(errno.EBADF)
        return self._host.endpoints[self._descriptor]

    def __getattr__(self, name: str) -> Any:
        if not name.startswith("_") and hasattr(socket.socket, name):
            return lambda *_, **__: self._refuse(f"{name}()")
        raise AttributeError(f"'socket' object has no attribute {name!r}")

    def __hash__(self) -> int:
        return self._serial

    def __repr__(self) -> str:
        return f"<socket.socket fd={self._descriptor}>"

    def __getstate__(self) -> NoReturn:
        raise TypeError("cannot pickle 'socket' object")

    # -- options -------------------------------------------------------------------

    def fileno(self) -> int:
        """Return a number that only ``select`` and the selectors know."""
        return self._descriptor

    def settimeout(self, seconds: float | None) -> None:
        """Limit each wait, by the server's own clock."""
        if seconds is not None and seconds < 0:
            raise ValueError("Timeout value out of range")
        _ = self.endpoint  # a closed socket raises
        self.timeout = None if seconds is None else float(seconds)

    def gettimeout(self) -> float | None:
        """Return that limit."""
        return self.timeout

    def setblocking(self, flag: bool) -> None:
        """Wait without a limit, or never."""
        self.settimeout(None if flag else 0)

    def getblocking(self) -> bool:
        """Whether its calls may wait."""
        return self.timeout != 0

    def setsockopt(self, level: int, option: int, value: Any) -> None:
        """Remember an option, which has no effect."""
        if name := _REFUSED_OPTIONS.get((level, option)):
            self._refuse(f"setsockopt({name})")
        self._options[level, option] = value

    def getsockopt(self, level: int, option: int, *_: int) -> Any:
        """Return an option, or take the pending error."""
        if (level, option) != (socket.SOL_SOCKET, socket.SO_ERROR):
            return self._options.get((level, option), _USUAL_OPTIONS.get((level, option), 0))
        code, self.endpoint.error = self.endpoint.error, 0
        return code

    def set_inheritable(self, inheritable: bool) -> None:
        """Do nothing: an app starts no other process."""

    def getsockname(self) -> Address:
        """Return the address of this end."""
        return self.endpoint.address

    def getpeername(self) -> Address:
        """Return the address of the other end."""
        end = self.endpoint
        if end.peer is None or (isinstance(end, Connection) and (end.is_opening or end.is_over)):
            raise os_error(errno.ENOTCONN)
        return end.peer

    # -- connections ---------------------------------------------------------------

    def bind(self, address: Any) -> None:
        """Take a port. A server has only one interface, so the host does not matter."""
        if self.endpoint.address[1]:
            raise os_error(errno.EINVAL)
        try:
            self._host.bind(self.type, self.endpoint, *_checked(address))
        except OSError:
            shares_udp = self.type == socket.SOCK_DGRAM and self.getsockopt(
                socket.SOL_SOCKET, socket.SO_REUSEADDR
            )
            if shares_udp or self.getsockopt(socket.SOL_SOCKET, socket.SO_REUSEPORT):
                self._refuse("bind() of two sockets to one port")
            raise
        if self.type == socket.SOCK_DGRAM and address[1]:
            self._host.on_listening()

    def listen(self, backlog: int = 0) -> None:
        """Queue any number of connections."""
        if self.endpoint.peer or self.type == socket.SOCK_DGRAM:
            raise os_error(errno.EOPNOTSUPP if self.type == socket.SOCK_DGRAM else errno.EINVAL)
        self._bind_to_any("0.0.0.0")
        self.endpoint.is_listening = True
        self._host.on_listening()

    def accept(self) -> tuple["AppSocket", Address]:
        """Wait for a connection."""
        listener = self.endpoint
        if listener.is_listening:
            self._wait("a connection", listener.is_readable)
        if not listener.is_listening:
            raise os_error(errno.EOPNOTSUPP if self.type == socket.SOCK_DGRAM else errno.EINVAL)
        accepted = AppSocket(self.family, self.type, self.proto)
        connection = self._host.endpoints[accepted._descriptor] = listener.inbox.popleft()
        return accepted, connection.peer

    def connect(self, address: Any) -> None:
        """Open a connection, or choose the only peer for datagrams."""
        host, end, peer = self._host, self.endpoint, self._destination(address)
        if self.type == socket.SOCK_DGRAM:
            self._bind_to_any(host.server.network.host_of(host.server.number))
            end.peer = peer
            return
        if end.is_listening or (end.peer and not self._is_connect_pending):
            raise os_error(errno.EISCONN)
        is_new = not isinstance(end, Connection)
        if not isinstance(end, Connection):
            end = host.endpoints[self._descriptor] = host.connect(end.address[1], peer)
            end.watchers, self._is_connect_pending = self._unconnected.watchers, True
        if end.is_opening and self.timeout == 0:
            raise os_error(errno.EINPROGRESS if is_new else errno.EALREADY)
        self._wait(f"a connection to S{end.target}", end.is_writable)
        self._is_connect_pending = False
        if end.is_reset and self._descriptor >= 0:  # the socket can try again
            if (recorder := host.server.world.recorder) is not None:
                recorder.connect_failed(host.server)
            host.forget(end)
            host.endpoints[self._descriptor] = self._unconnected
            raise os_error(end.error or errno.ECONNABORTED)

    def connect_ex(self, address: Any) -> int:
        """Like ``connect``, but return the number of the error."""
        try:
            self.connect(address)
        except OSError as error:
            return error.errno or errno.EAGAIN
        return 0

    def shutdown(self, how: int) -> None:
        """End reading, writing or both."""
        end = self.endpoint
        if not end.is_listening:
            self.getpeername()  # it raises without a connection
        if how != socket.SHUT_WR:
            if end.is_listening:
                self._host.unbind(self.type, end)
            end.is_listening, end.is_read_shut = False, True
            end.notify()
        if how != socket.SHUT_RD:
            end.finish()

    def close(self) -> None:
        """Close it, once the files of ``makefile`` are closed. As on Linux, that wakes no thread."""
        self._closed = True
        if self._descriptor >= 0 and not self._io_refs:
            end, self._descriptor = self._host.endpoints.pop(self._descriptor), -1
            self._host.unbind(self.type, self._unconnected)
            if isinstance(end, Connection):
                end.close()

    __del__ = close

    def close_with_files(self) -> None:
        """Close it as the end of its process does."""
        self._io_refs = 0
        self.close()

    def _decref_socketios(self) -> None:
        """A file of ``makefile`` is closed."""
        self._io_refs -= 1
        if self._closed:
            self.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    # -- data ----------------------------------------------------------------------

    def send(self, data: Any, flags: int = 0) -> int:
        """Send all of the data: buffers have no limit."""
        return self._send(data, flags)

    def sendall(self, data: Any, flags: int = 0) -> None:
        """Like ``send``, without a result."""
        self._send(data, flags)

    def sendto(self, data: Any, *flags_and_address: Any) -> int:
        """Send a datagram."""
        *flags, address = flags_and_address
        return self._send(data, sum(flags), self._destination(address))

    def sendmsg(
        self, buffers: Iterable[Any], ancillary: Any = (), flags: int = 0, address: Any = None
    ) -> int:
        """Send several buffers as one, as asyncio's ``writelines`` does."""
        if ancillary:
            self._refuse("sendmsg() with ancillary data")
        return self._send(b"".join(buffers), flags, self._destination(address) if address else None)

    def recv(self, size: int, flags: int = 0) -> bytes:
        """Return bytes of the next message; of several only with ``MSG_WAITALL``."""
        if size == 0:
            return b""
        data = more = self.recvfrom(size, flags)[0]
        waits_for_all = flags & _KNOWN_FLAGS == _WAITALL and self.type == socket.SOCK_STREAM
        while waits_for_all and more and len(data) < size and (self.timeout is None or self.endpoint.inbox):
            data += (more := self.recvfrom(size - len(data))[0])
        return data

    def recvfrom(self, size: int, flags: int = 0) -> tuple[bytes, Address | None]:
        """Like ``recv``, with the sender of a datagram. What does not fit of that is lost."""
        if size < 0:
            raise ValueError("negative buffersize in recv")
        end, peeks = self.endpoint, bool(self._check_flags(flags) & _PEEK)
        if self.type == socket.SOCK_STREAM and end.peer is None:
            raise os_error(errno.ENOTCONN)
        what = f"a message from S{end.target}" if isinstance(end, Connection) else "a datagram"
        self._wait(what, end.is_readable, flags)
        self._host.server.world.take_over(self._host.traffic)
        if isinstance(end, Connection):
            data = end.read(size, peeks=peeks)
            if end.is_buffer_full is None:
                end.note_reader()
            return data, None
        end.raise_error()
        if not end.inbox:
            return b"", None
        data, sender, on_read = end.inbox[0] if peeks else end.inbox.popleft()
        if not peeks:
            on_read()
        return data[:size], sender

    def recv_into(self, buffer: Any, nbytes: int = 0, flags: int = 0) -> int:
        """Like ``recv``, into a buffer."""
        data = self.recv(nbytes or len(buffer), flags)
        memoryview(buffer)[: len(data)] = data
        return len(data)

    def recvfrom_into(self, buffer: Any, nbytes: int = 0, flags: int = 0) -> tuple[int, Address | None]:
        """Like ``recvfrom``, into a buffer."""
        data, sender = self.recvfrom(nbytes or len(buffer), flags)
        memoryview(buffer)[: len(data)] = data
        return len(data), sender

    # -- inside --------------------------------------------------------------------

    def _send(self, buffer: Any, flags: int, peer: Address | None = None) -> int:
        data, host, end = bytes(memoryview(buffer)), self._host, self.endpoint
        peer = peer or end.peer
        self._check_flags(flags)
        host.server.programs.before_sending(data)
        host.server.world.hand_over(host.traffic)
        if isinstance(end, Connection):
            self._wait("its connection", end.is_writable, flags)
            end.write(data)
        elif self.type == socket.SOCK_STREAM or end.is_write_shut:
            raise os_error(errno.EPIPE)
        elif peer is None or len(data) > LARGEST_DATAGRAM:
            raise os_error(errno.EMSGSIZE if peer else errno.EDESTADDRREQ)
        else:
            end.raise_error()
            self._bind_to_any("0.0.0.0")
            if (target := host.find(peer)) is not None:
                host.send(target, SocketData(0, end.address[1], peer[1], data))
        return len(data)

    def _destination(self, address: Any) -> Address:
        return self._host.server.programs.redirect(_checked(address))

    def _bind_to_any(self, host: str) -> None:
        if not self.endpoint.address[1]:
            self._host.bind(self.type, self.endpoint, host, 0)

    def _wait(self, what: str, is_ready: Callable[[], bool], flags: int = 0) -> None:
        if is_ready():
            return
        if self.timeout == 0 or (flags & _DONTWAIT and self.timeout is None):
            raise os_error(errno.EAGAIN)
        server = self._host.server
        since_ns = server.world.kernel.now_ns
        is_in_time = self._host.wait(what, self.endpoint, is_ready, self.timeout)
        if server.world.locks.contended:
            report_lock_over_call(server, what, since_ns)
        if not is_in_time:
            raise TimeoutError("timed out")

    def _check_flags(self, flags: int) -> int:
        if int(flags) & ~_KNOWN_FLAGS:
            self._refuse(str(socket.MsgFlag(flags).name))
        return flags

    def _refuse(self, call: str) -> NoReturn:
        self._host.server.refuse(_mistakes.unsupported(f"socket.{call}"))


def _checked(address: Any) -> Address:
    if not isinstance(address, tuple):
        raise TypeError(f"AF_INET address must be tuple, not {type(address).__name__}")
    if len(address) != 2 or not isinstance(address[0], str | bytes):
        raise TypeError("AF_INET address must be a pair (host, port)")
    host, port = address[0], operator.index(address[1])
    if not 0 <= port <= 65_535:
        raise OverflowError("port must be 0-65535.")
    return resolve_host(host if isinstance(host, str) else host.decode()), port
