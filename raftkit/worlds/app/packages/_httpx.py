"""httpx: its clients run as they are, and its two transports use the simulated network in the place of httpcore."""

from contextlib import AsyncExitStack, ExitStack
from typing import Any

import httpx
import httpx._client

from raftkit.worlds.app import _http, _mistakes
from raftkit.worlds.app._network import AppCall, AppReply
from raftkit.worlds.app._server import AppServer
from raftkit.worlds.app.packages.seams import replaces, use_servers_module

if hasattr(httpx._client, "time"):  # for Response.elapsed, since httpx 0.28
    use_servers_module(httpx._client, "time")


@replaces(httpx.HTTPTransport, "__init__")
@replaces(httpx.AsyncHTTPTransport, "__init__")
def _construct(server: AppServer, transport: Any, *_: Any, **__: Any) -> None:
    """A real pool loads all certificates, which is slow. An empty stack can be entered and closed, too."""
    transport._pool = ExitStack() if isinstance(transport, httpx.HTTPTransport) else AsyncExitStack()
    transport._raftkit_calls = []
    transport._pool.callback(_abort_all, transport._raftkit_calls)


def _abort_all(calls: list[AppCall]) -> None:
    """Closing a client ends the requests that its coroutines wait for. A thread would not wake up from its read."""
    for call in calls:
        call.abort()


@replaces(httpx.HTTPTransport, "handle_request")
def _handle(server: AppServer, transport: Any, request: httpx.Request) -> httpx.Response:
    call = _send(server, request, request.read())
    try:
        return _response(call.wait(_timeout(request, call)))
    except OSError as error:
        raise _error(error, call) from None


@replaces(httpx.AsyncHTTPTransport, "handle_async_request")
async def _handle_async(server: AppServer, transport: Any, request: httpx.Request) -> httpx.Response:
    call = _send(server, request, await request.aread())
    transport._raftkit_calls.append(call)
    try:
        return _response(await call.wait_async(_timeout(request, call)))
    except OSError as error:
        raise _error(error, call) from None
    finally:
        transport._raftkit_calls.remove(call)


def _send(server: AppServer, request: httpx.Request, body: bytes) -> AppCall:
    url = request.url
    if url.scheme == "https":
        server.refuse(_mistakes.unsupported("TLS"))
    if url.scheme != "http":
        raise httpx.UnsupportedProtocol("Request URL is missing an 'http://' or 'https://' protocol.")
    address, path = f"{url.host}:{url.port or 80}", url.raw_path.decode()
    return _http.send(server, address, request.method, path, request.headers.multi_items(), body)


def _timeout(request: httpx.Request, call: AppCall) -> Any:
    return request.extensions.get("timeout", {}).get("read" if call.is_connected else "connect")


def _response(reply: AppReply) -> httpx.Response:
    return httpx.Response(reply.status, headers=_http.all_headers(reply), stream=httpx.ByteStream(reply.body))


def _error(error: OSError, call: AppCall) -> httpx.TransportError:
    if isinstance(error, ConnectionResetError):
        return httpx.RemoteProtocolError("Server disconnected without sending a response.")
    if isinstance(error, ConnectionAbortedError):
        return httpx.ReadError("")
    if isinstance(error, TimeoutError):
        return (httpx.ReadTimeout if call.is_connected else httpx.ConnectTimeout)(str(error))
    return httpx.ConnectError(str(error))
