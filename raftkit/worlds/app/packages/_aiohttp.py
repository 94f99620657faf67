"""aiohttp: its client and its server run as they are, with their own timeouts and limits, on transports in memory."""

import asyncio
from collections.abc import Callable
from typing import Any

import aiohttp
from aiohttp import client, client_reqrep, connector, web, web_protocol, web_runner

from raftkit.worlds.app import _http, _mistakes
from raftkit.worlds.app._network import AppCall, AppRequest, Listener, SendReply, Served
from raftkit.worlds.app._server import AppServer
from raftkit.worlds.app.packages.seams import replaces, use_servers_module


def _make_task(coroutine: Any, *, loop: Any, eager_start: bool = False) -> Any:
    """On Python 3.12 and 3.13, aiohttp makes tasks past the loop, which then could not end them at a crash."""
    return loop.create_task(coroutine)


for _module in (client, client_reqrep, connector, web, web_protocol, web_runner):
    use_servers_module(_module, "asyncio", Task=_make_task)
_run_app = web.run_app
_ConnectTimeout = getattr(aiohttp, "ConnectionTimeoutError", aiohttp.ServerTimeoutError)  # since aiohttp 3.10


class _Transport(asyncio.Transport):
    """One end of a connection. ``on_written`` gets all bytes so far after each write, and again at the end."""

    def __init__(self, protocol: Any, on_written: Callable[[bytes], None]) -> None:
        super().__init__({"peername": _http.CLIENT})
        self._protocol, self._on_written = protocol, on_written
        self._loop = asyncio.get_running_loop()
        self._written, self._is_closed = b"", False
        protocol.connection_made(self)

    def write(self, data: Any) -> None:
        self._written += data
        self._on_written(self._written)

    def close(self) -> None:
        if not self._is_closed and not self._loop.is_closed():
            self._is_closed = True
            self._loop.call_soon(self._protocol.connection_lost, None)
            self._on_written(self._written)

    def is_closing(self) -> bool:
        return self._is_closed

    def get_write_buffer_size(self) -> int:
        return 0

    def pause_reading(self) -> None:
        pass

    abort, resume_reading = close, pause_reading


@replaces(aiohttp.TCPConnector, "_create_connection")
async def _connect(server: AppServer, self: Any, request: Any, traces: Any, timeout: Any) -> Any:
    if request.is_ssl() or "upgrade" in request.headers:
        server.refuse(_mistakes.unsupported("TLS" if request.is_ssl() else "a WebSocket"))
    protocol, waiting = self._factory(), list[asyncio.Task[None]]()

    async def receive(call: AppCall) -> None:
        seconds = None
        if not call.is_connected:  # aiohttp thinks that it is, and has begun its timeout for reading
            seconds = min(filter(None, (timeout.connect, timeout.sock_connect)), default=None)
            protocol._read_timeout = None
            protocol._drop_timeout()
        try:
            protocol.data_received(_http.to_bytes(await call.wait_async(seconds)))
        except TimeoutError:
            protocol.set_exception(_ConnectTimeout(f"Connection timeout to host {request.url}"))
        except ConnectionResetError:
            transport.close()
        except OSError as error:
            protocol.set_exception(aiohttp.ClientConnectorError(request.connection_key, error))

    def on_written(data: bytes) -> None:
        if transport.is_closing():
            for task in waiting:
                task.cancel()
        elif not waiting and (
            call := _http.send_if_whole(server, f"{request.url.host}:{request.url.port}", data)
        ):
            waiting.append(asyncio.get_running_loop().create_task(receive(call)))

    transport = _Transport(protocol, on_written)
    return protocol


@replaces(web.TCPSite, "start")
async def _listen(server: AppServer, site: Any) -> None:
    loop = asyncio.get_running_loop()

    async def serve(request: AppRequest, send_reply: SendReply) -> Served:
        protocol = site._runner.server()
        written: asyncio.Future[Served] = loop.create_future()

        def on_written(data: bytes) -> None:
            if not written.done() and (transport.is_closing() or _http.split_message(data)):
                written.set_result(_http.served_bytes(data))
                send_reply(written.result())

        transport = _Transport(protocol, on_written)
        protocol.data_received(_http.to_bytes(request))
        return await written

    site._runner._reg_site(site)
    server.network.listen(
        int(site._port), Listener(serve, loop, tuple(getattr(site._runner, "app", {}).values()))
    )


@replaces(web.TCPSite, "stop")
async def _stop_listening(server: AppServer, site: Any) -> None:
    site._runner._unreg_site(site)
    server.network.listeners.pop(int(site._port), None)


@replaces(web, "run_app")
def _run_without_banner(server: AppServer, app: Any, **options: Any) -> None:
    _run_app(app, **options | {"print": None, "access_log": None})


@replaces(web_protocol.RequestHandler, "log_exception")
def _note_exception(server: AppServer, *_: Any, exc_info: object = None, **__: Any) -> None:
    if isinstance(exc_info, Exception):
        server.on_handler_error(exc_info)
