"""Flask: the app runs as it is, and raftkit calls it by WSGI in the place of werkzeug's server."""

import io
import sys
from contextlib import nullcontext
from typing import Any
from urllib.parse import unquote

import flask.cli
import flask.sansio.app
import werkzeug.serving
from werkzeug.test import run_wsgi_app

from raftkit.worlds.app import _http
from raftkit.worlds.app._network import AppRequest, Listener, SendReply, Served
from raftkit.worlds.app._server import AppServer
from raftkit.worlds.app._workers import Workers
from raftkit.worlds.app.packages.seams import replaces, turn_off

turn_off(flask.cli, "show_server_banner")
_real_load_dotenv = flask.cli.load_dotenv


@replaces(flask.cli, "load_dotenv")
def _load_dotenv(server: AppServer, *args: Any, **options: Any) -> Any:
    """Load ``.env`` only if the app itself asks for that.

    ``app.run()`` loads it whenever python-dotenv is installed, and raftkit installs that package for its own use.
    """
    caller = sys._getframe(2)  # frame 1 is the wrapper of ``replaces``
    return caller.f_globals.get("__name__") != "flask.app" and _real_load_dotenv(*args, **options)


@replaces(werkzeug.serving, "make_server")
class _WsgiServer:
    def __init__(
        self, server: AppServer, host: str, port: int, app: Any, threaded: bool = False, **_: Any
    ) -> None:
        self._server, self._app, self.port = server, app, port
        self._workers = nullcontext() if threaded else Workers(server, 1)
        self._stopped = server.space.import_module("threading").Event()

    def serve_forever(self) -> None:
        holdings = getattr(self._app, "__dict__", None), getattr(self._app, "config", None)
        self._server.network.listen(self.port, Listener(self._serve, holdings=holdings))
        self._stopped.wait()

    def shutdown(self) -> None:
        self._server.network.listeners.pop(self.port, None)
        self._stopped.set()

    def _serve(self, request: AppRequest, send_reply: SendReply) -> Served:
        with self._workers:
            try:
                parts, status, headers = run_wsgi_app(self._app, self._environ(request))
                try:
                    send_reply(reply := _http.served(int(status[:3]), headers, b"".join(parts)))
                finally:
                    if hasattr(parts, "close"):
                        parts.close()  # it runs the functions of Response.call_on_close
            except Exception as error:  # with debug=True, Flask leaves that to the server
                self._server.on_handler_error(error)
                return _http.served(500, [], b"Internal Server Error")
        return reply

    def _environ(self, request: AppRequest) -> dict[str, Any]:
        path, _, query = request.path.partition("?")
        headers = {name.upper().replace("-", "_"): value for name, value in _http.all_headers(request)}
        return {
            **{
                name if name.startswith("CONTENT_") else f"HTTP_{name}": each
                for name, each in headers.items()
            },
            "REQUEST_METHOD": request.verb,
            "PATH_INFO": unquote(path, "latin-1"),
            "QUERY_STRING": query,
            "SERVER_NAME": "localhost",
            "SERVER_PORT": str(self.port),
            "SERVER_PROTOCOL": "HTTP/1.1",
            "REMOTE_ADDR": _http.CLIENT[0],
            "wsgi.input": io.BytesIO(request.body),
            "wsgi.errors": self._server.space.stderr,
            "wsgi.url_scheme": "http",
        }


@replaces(werkzeug, "run_simple")
@replaces(werkzeug.serving, "run_simple")
def _run_simple(server: AppServer, hostname: str, port: int, application: Any, **options: Any) -> None:
    if options.get("use_reloader"):
        server.warn(
            "Flask's reloader, which debug=True turns on, runs the program twice, and raftkit only once. A timer that "
            "starts before app.run() would also stand for election in a second process: pass use_reloader=False"
        )
    _WsgiServer(server, hostname, port, application, **options).serve_forever()


@replaces(flask.Flask, "log_exception")
def _note_exception(server: AppServer, app: Any, exc_info: Any) -> None:
    server.on_handler_error(exc_info[1])


@replaces(flask.sansio.app, "create_logger")
def _servers_logger(server: AppServer, app: Any) -> Any:
    return server.space.import_module("logging").getLogger(app.name)
