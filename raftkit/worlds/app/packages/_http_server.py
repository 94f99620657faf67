"""``http.server``: the app's handler class runs as it is, on a socket in memory. So does that of ``xmlrpc.server``.

Any other server of ``socketserver`` runs whole, on the simulated sockets.
"""

import http
import io
import socketserver
import sys
from collections.abc import Callable
from contextlib import nullcontext
from http.server import BaseHTTPRequestHandler, HTTPServer
from typing import Any

from raftkit.worlds.app import _http, _mistakes
from raftkit.worlds.app._network import AppRequest, Listener, SendReply, Served
from raftkit.worlds.app._server import AppServer
from raftkit.worlds.app._workers import Workers
from raftkit.worlds.app.packages.seams import replaces, turn_off, use_servers_module
from raftkit.worlds.app.sockets import SocketSelector, resolve_host

_construct_plain = socketserver.TCPServer.__init__
use_servers_module(socketserver, "socket")
use_servers_module(socketserver, "threading")
replaces(socketserver, "_ServerSelector")(lambda server: SocketSelector())
replaces(socketserver, "time")(lambda server: server.space.import_module("time").monotonic())
turn_off(BaseHTTPRequestHandler, "log_message")  # the trace has each request


class _ServerSocket:
    """Gives a handler its request. ``on_sent`` gets all that it has sent so far, whenever that has grown."""

    closed = False
    address = ("0.0.0.0", 0)

    def __init__(self, request: bytes, on_sent: Callable[[bytes], None] = lambda _: None) -> None:
        self._request, self._on_sent = request, on_sent
        self.written = b""

    def makefile(self, mode: str, *_: object) -> Any:
        """Only a handler with a ``wbufsize`` asks for a file to write to, and that sends when it is flushed."""
        return self if "w" in mode else io.BytesIO(self._request)

    def getsockname(self) -> tuple[str, int]:
        return self.address

    def write(self, data: bytes) -> int:
        self.written += data
        return len(data)

    def flush(self) -> None:
        self._on_sent(self.written)

    def sendall(self, data: bytes) -> None:
        self.write(data)
        self.flush()

    def close(self, *_: object) -> None:
        pass

    settimeout = setsockopt = close


def _speaks_http(server: AppServer, self: Any, handler: Any) -> bool:
    if isinstance(self, HTTPServer):
        return True
    if isinstance(handler := getattr(handler, "func", handler), type):
        return issubclass(handler, BaseHTTPRequestHandler)
    # A function makes the handlers. They can be for HTTP only if the app has imported that.
    values = [value for module in server.space.own_modules() for value in vars(module).values()]
    return any(
        each is http or (type(each) is type and issubclass(each, BaseHTTPRequestHandler)) for each in values
    )


def _replaces_for_http(owner: type, name: str) -> Callable[[Callable[..., None]], object]:
    real = getattr(owner, name)

    def install(replacement: Callable[..., None]) -> object:
        def either(server: AppServer, self: Any, *args: Any, **options: Any) -> None:
            if isinstance(self.socket, _ServerSocket):
                replacement(server, self, *args, **options)
                return
            if server.instance is None:
                server.on_listening(None, vars(self))
            real(self, *args, **options)

        return replaces(owner, name)(either)

    return install


for _name in ("server_bind", "server_activate", "server_close"):
    _replaces_for_http(socketserver.TCPServer, _name)(lambda *_: None)


@replaces(socketserver.BaseServer, "handle_error")
def _note_exception(server: AppServer, *_: Any) -> None:
    if (error := sys.exception()) is not None:
        server.on_handler_error(error)


@replaces(socketserver.TCPServer, "__init__")
def _construct(
    server: AppServer, self: Any, server_address: Any, RequestHandlerClass: Any, *args: Any, **options: Any
) -> None:
    if not _speaks_http(server, self, RequestHandlerClass):
        _construct_plain(self, server_address, RequestHandlerClass, *args, **options)
        return
    self.server_address, self.RequestHandlerClass = server_address, RequestHandlerClass
    self.server_name, self.server_port = server_address[:2]
    self.socket = _ServerSocket(b"")
    self.socket.address = resolve_host(self.server_name), self.server_port
    self._raftkit_stopped = server.space.import_module("threading").Event()


@_replaces_for_http(socketserver.BaseServer, "serve_forever")
def _serve_forever(server: AppServer, self: Any, *_: Any, **__: Any) -> None:
    workers = nullcontext() if isinstance(self, socketserver.ThreadingMixIn) else Workers(server, 1)

    def serve(request: AppRequest, send_reply: SendReply) -> Served:
        def on_sent(data: bytes) -> None:
            if _http.is_whole_reply(request, data):
                send_reply(_http.served_bytes(data))

        connection = _ServerSocket(_http.to_bytes(request), on_sent)
        connection.address = self.socket.address
        with workers:
            try:
                self.finish_request(connection, _http.CLIENT)
            except Exception as error:
                server.on_handler_error(error)
        return _http.served_bytes(connection.written)

    server.network.listen(self.server_port, Listener(serve, holdings=(vars(self),)))
    self._raftkit_stopped.wait()


@_replaces_for_http(socketserver.BaseServer, "shutdown")
def _shutdown(server: AppServer, self: Any) -> None:
    server.network.listeners.pop(self.server_port, None)
    self._raftkit_stopped.set()


@_replaces_for_http(socketserver.BaseServer, "handle_request")
def _handle_request(server: AppServer, self: Any) -> None:
    server.refuse(_mistakes.unsupported("handle_request() in place of serve_forever()"))
