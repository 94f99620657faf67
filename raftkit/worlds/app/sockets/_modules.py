"""The modules ``socket``, ``select``, ``selectors`` and ``asyncio`` as an app gets them."""

import asyncio
import select
import selectors
import socket
from collections.abc import Callable
from functools import partial
from types import FunctionType, ModuleType
from typing import Any

from raftkit.simulator import ModuleSpace
from raftkit.simulator.stand_ins import PartlyFakeModule, make_asyncio, make_socket
from raftkit.worlds.app import _mistakes
from raftkit.worlds.app.sockets._loop import AppLoop
from raftkit.worlds.app.sockets._select import SocketPoll, SocketSelector, select_sockets
from raftkit.worlds.app.sockets._socket import AppSocket, resolve_host

_PROTOCOLS = {socket.SOCK_STREAM: socket.IPPROTO_TCP, socket.SOCK_DGRAM: socket.IPPROTO_UDP}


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
