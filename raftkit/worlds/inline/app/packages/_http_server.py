"""``http.server``: the app's handler class runs as it is, on a socket in memory."""

import io
import socketserver
from collections.abc import Callable
from contextlib import nullcontext
from http.server import BaseHTTPRequestHandler, HTTPServer
from typing import TYPE_CHECKING, Any

from raftkit.worlds.inline.app import _http, _mistakes
from raftkit.worlds.inline.app._network import AppRequest, Listener, SendReply, Served
from raftkit.worlds.inline.app._workers import Workers
from raftkit.worlds.inline.app.packages.seams import replaces, turn_off

if TYPE_CHECKING:
    from raftkit.worlds.inline.app._server import AppServer

turn_off(socketserver.TCPServer, "server_close")
turn_off(BaseHTTPRequestHandler, "log_message")  # the trace has each request


class _ServerSocket:
    """Gives a handler its request. ``on_sent`` gets all that it has sent so far, whenever that has grown."""

    closed = False

    def __init__(self, request: bytes, on_sent: Callable[[bytes], None] = lambda _: None) -> None:
        self._request, self._on_sent = request, on_sent
        self.written = b""

    def makefile(self, mode: str, *_: object) -> Any:
        """Only a handler with a ``wbufsize`` asks for a file to write to, and that sends when it is flushed."""
        return self if "w" in mode else io.BytesIO(self._request)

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


@replaces(socketserver.TCPServer, "__init__")
def _construct(
    server: "AppServer", self: Any, server_address: Any, RequestHandlerClass: Any, *_: Any, **__: Any
) -> None:
    if any(base.__module__.startswith("xmlrpc") for base in type(self).__mro__):
        server.refuse(_mistakes.unsupported("xmlrpc"))
    is_other = isinstance(RequestHandlerClass, type) and not issubclass(
        RequestHandlerClass, BaseHTTPRequestHandler
    )
    if is_other and not isinstance(self, HTTPServer):
        server.refuse(_mistakes.unsupported("raw sockets (socketserver)"))
    socketserver.BaseServer.__init__(self, server_address, RequestHandlerClass)
    self.server_name, self.server_port = server_address[:2]
    self.socket = _ServerSocket(b"")
    self._raftkit_stopped = server.space.import_module("threading").Event()


@replaces(socketserver.BaseServer, "serve_forever")
def _serve_forever(server: "AppServer", self: Any, *_: Any, **__: Any) -> None:
    workers = nullcontext() if isinstance(self, socketserver.ThreadingMixIn) else Workers(server, 1)

    def serve(request: AppRequest, send_reply: SendReply) -> Served:
        def on_sent(data: bytes) -> None:
            if _http.is_whole_reply(request, data):
                send_reply(_http.served_bytes(data))

        connection = _ServerSocket(_http.to_bytes(request), on_sent)
        with workers:
            try:
                self.finish_request(connection, _http.CLIENT)
            except Exception as error:
                server.on_handler_error(error)
        return _http.served_bytes(connection.written)

    server.network.listen(self.server_port, Listener(serve, holdings=(vars(self),)))
    self._raftkit_stopped.wait()


@replaces(socketserver.BaseServer, "shutdown")
def _shutdown(server: "AppServer", self: Any) -> None:
    server.network.listeners.pop(self.server_port, None)
    self._raftkit_stopped.set()


@replaces(socketserver.BaseServer, "handle_request")
def _handle_request(server: "AppServer", self: Any) -> None:
    server.refuse(_mistakes.unsupported("handle_request() in place of serve_forever()"))
