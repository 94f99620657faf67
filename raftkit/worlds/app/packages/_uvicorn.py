"""uvicorn: it reads its options as usual, and raftkit calls the app by ASGI in its server's place."""

import asyncio
import importlib
import inspect
from typing import Any
from urllib.parse import unquote

import uvicorn
import uvicorn.importer

from raftkit.worlds.app import _http, _mistakes
from raftkit.worlds.app._network import AppRequest, Listener, SendReply, Served
from raftkit.worlds.app._server import AppServer
from raftkit.worlds.app.packages.seams import replaces, turn_off, use_servers_module

EXIT_LOOK_SECONDS = 1.0
_ASGI = {"version": "3.0", "spec_version": "2.3"}

use_servers_module(uvicorn.importer, "importlib")
turn_off(uvicorn.Config, "configure_logging")


@replaces(uvicorn, "run")
@replaces(importlib.import_module("uvicorn.main"), "run")
def _run_app(server: AppServer, app: Any, *, app_dir: str | None = None, **options: Any) -> None:
    if (options.get("workers") or 1) > 1:
        server.refuse(_mistakes.unsupported("several worker processes of uvicorn"))
    if app_dir:
        server.space.path.insert(0, app_dir)
    _run(server, uvicorn.Server(uvicorn.Config(app, **options | {"reload": False})))


@replaces(uvicorn.Server, "run")
def _run(server: AppServer, self: Any, sockets: Any = None) -> None:
    server.space.import_module("asyncio").run(self.serve())


@replaces(uvicorn.Server, "serve")
async def _serve(server: AppServer, self: Any, sockets: Any = None) -> None:
    config = self.config
    app = uvicorn.importer.import_from_string(config.app)
    is_factory = config.factory or (inspect.isfunction(app) and not inspect.iscoroutinefunction(app))
    site = _AsgiServer(server, app() if is_factory else app, config)
    await site.start()
    self.started = True
    while not self.should_exit:
        await asyncio.sleep(EXIT_LOOK_SECONDS)
    server.network.listeners.pop(int(config.port), None)


class _AsgiServer:
    def __init__(self, server: AppServer, app: Any, config: Any) -> None:
        self._server, self._app, self._config = server, app, config
        self._loop = asyncio.get_running_loop()
        self._state: dict[str, Any] = {}
        self._requests = 0

    async def start(self) -> None:
        if self._config.lifespan != "off":
            await self._begin_lifespan()
        own_state = getattr(getattr(self._app, "state", None), "_state", None)
        listener = Listener(self._serve, self._loop, (self._state, own_state))
        self._server.network.listen(int(self._config.port), listener)

    async def _begin_lifespan(self) -> None:
        inbox, answer = asyncio.Queue[Any](), self._loop.create_future()
        inbox.put_nowait({"type": "lifespan.startup"})

        async def send(event: dict[str, Any]) -> None:
            if not answer.done():
                answer.set_result(event["type"])

        scope = {"type": "lifespan", "asgi": _ASGI, "state": self._state}
        lifespan = self._loop.create_task(self._app(scope, inbox.get, send), name="lifespan")
        await asyncio.wait([lifespan, answer], return_when=asyncio.FIRST_COMPLETED)
        if not answer.done():
            lifespan.exception()  # by ASGI, such an app has no lifespan
        elif answer.result() == "lifespan.startup.failed":
            await lifespan
            raise SystemExit(3)

    async def _serve(self, request: AppRequest, send_reply: SendReply) -> Served:
        """The app has a task of its own, because its background tasks run on after the reply."""
        limit = self._config.limit_concurrency
        if limit is not None and self._requests + 1 >= limit:
            return _http.served(503, [], b"Service Unavailable")
        replied: asyncio.Future[Served] = self._loop.create_future()
        self._requests += 1
        self._loop.create_task(self._call_app(request, replied, send_reply))
        return await replied

    async def _call_app(
        self, request: AppRequest, replied: "asyncio.Future[Served]", send_reply: SendReply
    ) -> None:
        unread, sent = [{"type": "http.request", "body": request.body}], list[dict[str, Any]]()

        async def receive() -> Any:
            if unread:
                return unread.pop()
            await asyncio.wait([replied])
            return {"type": "http.disconnect"}

        async def send(event: dict[str, Any]) -> None:
            sent.append(event)
            if event["type"] == "http.response.body" and not event.get("more_body") and not replied.done():
                headers = [
                    (name.decode(), value.decode("latin-1")) for name, value in sent[0].get("headers", ())
                ]
                body = b"".join(each.get("body", b"") for each in sent)
                replied.set_result(_http.served(sent[0]["status"], headers, body))
                send_reply(replied.result())

        try:
            await self._app(self._scope(request), receive, send)
        except Exception as error:
            self._server.on_handler_error(error)
        finally:
            self._requests -= 1
            if not replied.done():
                replied.set_result(_http.served(500, [], b"Internal Server Error"))

    def _scope(self, request: AppRequest) -> dict[str, Any]:
        path, _, query = request.path.partition("?")
        return {
            "type": "http",
            "asgi": _ASGI,
            "http_version": "1.1",
            "scheme": "http",
            "method": request.verb,
            "root_path": "",
            "path": unquote(path),
            "raw_path": path.encode(),
            "query_string": query.encode(),
            "headers": [
                (name.encode(), value.encode("latin-1")) for name, value in _http.all_headers(request)
            ],
            "client": _http.CLIENT,
            "server": ("localhost", self._config.port),
            "state": dict(self._state),
        }
