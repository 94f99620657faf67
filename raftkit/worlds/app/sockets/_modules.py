"""The modules ``socket``, ``select``, ``selectors`` and ``asyncio`` as an app gets them."""

import asyncio
import errno
import select
import selectors
import socket
from asyncio import base_events, selector_events
from collections.abc import Callable, Iterable
from functools import partial
from select import POLLERR, POLLHUP, POLLIN, POLLOUT
from selectors import EVENT_READ, EVENT_WRITE, SelectorKey
from types import FunctionType, ModuleType
from typing import TYPE_CHECKING, Any, NoReturn, Self
from weakref import WeakValueDictionary, ref

from raftkit.simulator import ModuleSpace
from raftkit.simulator.stand_ins import PartlyFakeModule, SimLoop, make_asyncio, make_socket
from raftkit.worlds.app import _mistakes
from raftkit.worlds.app.packages.seams import replaces, running_app, use_servers_module
from raftkit.worlds.app.sockets._connection import Connection, Endpoint, os_error
from raftkit.worlds.app.sockets._host import FIRST_DESCRIPTOR
from raftkit.worlds.app.sockets._socket import AppSocket, resolve_host

if TYPE_CHECKING:
    from raftkit.worlds.app._server import AppServer

_PROTOCOLS = {socket.SOCK_STREAM: socket.IPPROTO_TCP, socket.SOCK_DGRAM: socket.IPPROTO_UDP}
_FIRST_EPOLL_MODE = 1 << 28
_BaseSelector: Any = vars(selectors)["_BaseSelectorImpl"]


def _make_socket(space: ModuleSpace) -> ModuleType:
    names = vars(module := make_socket(space))
    names.update(
        _refusing(space, socket, "fromfd", "gethostbyaddr", "getnameinfo"),
        socket=AppSocket,
        SocketType=AppSocket,
        socketpair=_socket_pair,
        getaddrinfo=_address_info,
        gethostbyname=resolve_host,
        gethostbyname_ex=lambda name: (name, [], [resolve_host(name)]),
        has_dualstack_ipv6=lambda: False,
        setdefaulttimeout=lambda timeout: setattr(space.app.network, "default_timeout", timeout),
        getdefaulttimeout=lambda: space.app.network.default_timeout,
    )
    names["gethostname"] = lambda: space.app.network.own_host
    for name in ("create_connection", "create_server"):  # their own code runs, with the names above
        real = names[name]
        names[name] = FunctionType(real.__code__, names, name, real.__defaults__)
        names[name].__kwdefaults__ = real.__kwdefaults__
    return module


def _address_info(
    host: str | None, port: Any, family: int = 0, type: int = 0, proto: int = 0, flags: int = 0
) -> list[Any]:
    address = resolve_host(host or ("" if flags & socket.AI_PASSIVE else "localhost")), int(port or 0)
    kinds = (kind for kind in _PROTOCOLS if type in (0, kind))
    return [(family or socket.AF_INET, kind, _PROTOCOLS[kind], "", address) for kind in kinds]


def _socket_pair(
    family: Any = None, type: int = socket.SOCK_STREAM, proto: int = 0
) -> tuple[AppSocket, AppSocket]:
    first, second = AppSocket(type=type), AppSocket(type=type)
    second.bind(("localhost", 0))
    if type == socket.SOCK_DGRAM:
        first.connect(second.getsockname())
        second.connect(first.getsockname())
        return first, second
    with second:
        second.listen()
        first.connect(second.getsockname())
        return first, second.accept()[0]


def _make_select(space: ModuleSpace) -> ModuleType:
    refused = _refusing(space, select, "devpoll", "kqueue")
    return PartlyFakeModule(
        select,
        select=select_sockets,
        poll=partial(SocketPoll, 0.001),
        epoll=partial(SocketPoll, 1),
        **refused,
    )


def _make_selectors(space: ModuleSpace) -> ModuleType:
    kinds = (name for name in vars(selectors) if name.endswith("Selector") and name != "BaseSelector")
    return PartlyFakeModule(selectors, **dict.fromkeys(kinds, SocketSelector))


def _make_asyncio(space: ModuleSpace) -> ModuleType:
    module = make_asyncio(space, AppLoop)
    vars(module).update(open_connection=asyncio.open_connection, start_server=asyncio.start_server)
    return module


def _refusing(space: ModuleSpace, module: ModuleType, *names: str) -> dict[str, Any]:
    def refusal(name: str) -> Callable[..., Any]:
        return lambda *_, **__: space.app.refuse(_mistakes.unsupported(f"{module.__name__}.{name}()"))

    return {name: refusal(name) for name in names if hasattr(module, name)}


SOCKET_MODULES: dict[str, Callable[[ModuleSpace], ModuleType]] = {
    "_socket": _make_socket,  # editors suggest it for constants
    "asyncio": _make_asyncio,
    "select": _make_select,
    "selectors": _make_selectors,
    "socket": _make_socket,
}


class SocketSelector(_BaseSelector):  # type: ignore[misc]
    """Stands for each kind of selector. Like epoll, it ignores a socket that was closed."""

    def __init__(self) -> None:
        super().__init__()
        server = running_app()
        assert server is not None
        self.host = server.sockets
        self._changes = Endpoint()  # another thread may register a socket during a wait

    def register(self, fileobj: Any, events: int, data: Any = None) -> SelectorKey:
        """Watch a socket, or the standard input, at which nobody ever types."""
        key: SelectorKey = super().register(fileobj, events, data)
        if 0 < key.fd < FIRST_DESCRIPTOR:
            self.host.server.refuse(_mistakes.unsupported("select() on a file or a pipe"))
        if key.fd and key.fd not in self.host.endpoints:
            super().unregister(fileobj)
            raise os_error(errno.EBADF)
        if key.fd:
            self.host.endpoints[key.fd].watchers.append(self.on_change)
        self._changes.notify()
        return key

    def unregister(self, fileobj: Any) -> SelectorKey:
        """Stop watching a socket."""
        key: SelectorKey = super().unregister(fileobj)
        if (endpoint := self.host.endpoints.get(key.fd)) is not None:
            endpoint.watchers.remove(self.on_change)
        return key

    def close(self) -> None:
        """Stop watching all."""
        for descriptor in list(self._fd_to_key):
            self.unregister(descriptor)

    def on_change(self) -> None:
        """One of its sockets may have become ready."""
        self._changes.notify()

    def ready(self) -> list[tuple[SelectorKey, int]]:
        """Return the sockets that are ready now."""
        found = []
        for descriptor, key in self._fd_to_key.items():
            if (end := self.host.endpoints.get(descriptor)) is not None:
                events = EVENT_READ if key.events & EVENT_READ and end.is_readable() else 0
                events |= EVENT_WRITE if key.events & EVENT_WRITE and end.is_writable() else 0
                if events:
                    found.append((key, events))
        return found

    def select(self, timeout: float | None = None) -> list[tuple[SelectorKey, int]]:
        """Wait until one is ready."""
        self.host.wait("one of its sockets", self._changes, self.ready, timeout)
        return self.ready()


class SocketPoll:
    """``select.poll`` or ``select.epoll``. Their flags have the same values, but their timeouts another unit."""

    def __init__(self, unit_seconds: float, *_: int, **__: int) -> None:
        self._selector, self._unit_seconds = SocketSelector(), unit_seconds

    def register(self, fd: Any, eventmask: int = POLLIN | POLLOUT) -> None:
        """Watch a socket, or change what is asked of it."""
        if eventmask >= _FIRST_EPOLL_MODE:
            self._selector.host.server.refuse(_mistakes.unsupported("EPOLLET or EPOLLONESHOT"))
        self.unregister(fd)
        if events := EVENT_READ * bool(eventmask & POLLIN) | EVENT_WRITE * bool(eventmask & POLLOUT):
            self._selector.register(_descriptor_of(fd), events)

    modify = register

    def unregister(self, fd: Any) -> None:
        """Stop watching a socket."""
        if _descriptor_of(fd) in self._selector.get_map():
            self._selector.unregister(_descriptor_of(fd))

    def poll(self, timeout: float | None = None, maxevents: int = -1) -> list[tuple[int, int]]:
        """Wait until a socket is ready, and return each such descriptor with its flags."""
        seconds, found = None if timeout is None or timeout < 0 else timeout * self._unit_seconds, []
        for key, events in self._selector.select(seconds):
            end = self._selector.host.endpoints[key.fd]
            flags = POLLIN * bool(events & EVENT_READ) | POLLOUT * bool(events & EVENT_WRITE)
            found.append((key.fd, flags | POLLERR * bool(end.error) | POLLHUP * end.is_over))
        return found if maxevents < 0 else found[:maxevents]

    def fileno(self) -> int:
        """End the run: one cannot be watched by another."""
        self._selector.host.server.refuse(_mistakes.unsupported("fileno() of select.epoll"))

    def close(self, *_: object) -> None:
        """Stop watching all."""
        self._selector.close()

    def __enter__(self) -> Self:
        return self

    __exit__ = close


def select_sockets(
    readers: Iterable[Any], writers: Iterable[Any], _: Iterable[Any], timeout: float | None = None, /
) -> tuple[list[Any], list[Any], list[Any]]:
    """Do what ``select.select`` does. There is no urgent data, so the third list stays empty."""
    if timeout is not None and timeout < 0:
        raise ValueError("timeout must be non-negative")
    lists = {EVENT_READ: list(readers), EVENT_WRITE: list(writers)}
    wanted: dict[int, int] = {}
    for event, files in lists.items():
        for descriptor in map(_descriptor_of, files):
            wanted[descriptor] = wanted.get(descriptor, 0) | event
    with SocketSelector() as selector:
        for descriptor, events in wanted.items():
            selector.register(descriptor, events)
        ready = {key.fd: events for key, events in selector.select(timeout)}
    readable, writable = (
        [file for file in files if ready.get(_descriptor_of(file), 0) & event]
        for event, files in lists.items()
    )
    return readable, writable, []


def _descriptor_of(file: Any) -> int:
    return file if isinstance(file, int) else int(file.fileno())


# An app's event loop. asyncio's own transports, servers and streams run on the simulated sockets.

_SelectorLoop: Any = selector_events.BaseSelectorEventLoop
_Reader: Any = asyncio.StreamReader
_set_transport, _after_read = _Reader.set_transport, _Reader._maybe_resume_transport
use_servers_module(base_events, "socket")


class _LoopSelector(SocketSelector):
    """Adds sockets to the wait of a simulated loop."""

    def __init__(self, waiter: Any) -> None:
        super().__init__()
        self._waiter, self.wake = waiter, waiter.wake

    @property
    def task(self) -> Any:
        return self._waiter.task

    def on_change(self) -> None:
        if self.task is not None:
            self.wake()

    def select(self, timeout: float | None = None) -> list[tuple[SelectorKey, int]]:
        self._waiter.select(0 if timeout == 0 or self.ready() else timeout)
        return self.ready()


class AppLoop(SimLoop):
    """A simulated loop that has the methods of asyncio's selector loop, too."""

    _selector: Any

    def __init__(self, space: ModuleSpace) -> None:
        super().__init__(space)
        self._selector = _LoopSelector(self._selector)
        self._transports: WeakValueDictionary[int, Any] = WeakValueDictionary()

    async def getaddrinfo(self, host: Any, port: Any, **options: int) -> Any:
        """Look up an address; that needs no thread here."""
        return self._space.import_module("socket").getaddrinfo(host, port, **options)

    def _make_datagram_transport(self, sock: Any, protocol: Any, *args: Any, **options: Any) -> Any:
        self._space.app.on_listening(self, protocol)  # it may be the node, and nothing else may hold it
        return _SelectorLoop._make_datagram_transport(self, sock, protocol, *args, **options)

    def _make_ssl_transport(self, *_: Any, **__: Any) -> NoReturn:
        server: AppServer = self._space.app
        server.refuse(_mistakes.unsupported("TLS"))


# Inheriting would not do: SimLoop refuses the public methods, and the selector loop's constructor opens a real pipe.
for _name in (
    *(vars(_SelectorLoop).keys() - vars(AppLoop).keys() - {"close", "_write_to_self"}),
    *("connect_accepted_socket", "create_connection", "create_datagram_endpoint", "create_server"),
):
    if not _name.startswith("__"):
        setattr(AppLoop, _name, getattr(_SelectorLoop, _name))


@replaces(_Reader, "set_transport")
def _read_one_message_ahead(server: "AppServer", reader: Any, transport: Any) -> None:
    """Two messages must not meet in the buffer of a stream either, unless the app waits for more."""
    _set_transport(reader, transport)
    connection, weak = server.sockets.endpoints.get(getattr(transport, "_sock_fd", -1)), ref(reader)
    if isinstance(connection, Connection):
        reader._raftkit_connection = connection
        connection.is_buffer_full = lambda: bool((each := weak()) and each._buffer and each._waiter is None)


@replaces(_Reader, "_maybe_resume_transport")
def _note_reader(server: "AppServer", reader: Any) -> None:
    """Each read of a stream ends with this call, in the task that gets the message."""
    _after_read(reader)
    if hasattr(reader, "_raftkit_connection"):
        reader._raftkit_connection.note_reader()
