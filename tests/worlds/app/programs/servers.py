"""A server for each package. All have the same methods: echo, slow, broken and refusing.

Those for gRPC also have large and soon. Those for HTTP also have host, and after, which blocks when it has replied.
"""

import asyncio
import json
import time
from concurrent.futures import ThreadPoolExecutor
from functools import partial

SLOW_SECONDS = 600


def grpc_service(**methods):
    import grpc

    methods |= {"large": lambda *_: bytes(5_000_000), "soon": lambda *_: time.sleep(0.1) or b"soon"}
    handlers = {name: grpc.unary_unary_rpc_method_handler(method) for name, method in methods.items()}
    return [grpc.method_handlers_generic_handler("Probe", handlers)]


def with_grpc(port, workers=8):
    import grpc

    service = grpc_service(
        echo=lambda request, context: request + dict(context.invocation_metadata())["x-tag"].encode(),
        slow=lambda *_: time.sleep(SLOW_SECONDS),
        broken=lambda *_: {}["key"],
        refusing=lambda _, context: context.abort(grpc.StatusCode.FAILED_PRECONDITION, "no leader"),
    )
    server = grpc.server(ThreadPoolExecutor(workers), service)
    server.add_insecure_port(f"127.0.0.1:{port}")
    server.start()
    server.wait_for_termination()


def with_grpc_aio(port):
    import grpc

    async def echo(request, context):
        return request + dict(context.invocation_metadata())["x-tag"].encode()

    async def slow(request, context):
        await asyncio.sleep(SLOW_SECONDS)

    async def broken(request, context):
        return {}["key"]

    async def refusing(request, context):
        await context.abort(grpc.StatusCode.FAILED_PRECONDITION, "no leader")

    async def serve():
        server = grpc.aio.server(
            handlers=grpc_service(echo=echo, slow=slow, broken=broken, refusing=refusing)
        )
        server.add_insecure_port(f"127.0.0.1:{port}")
        await server.start()
        await server.wait_for_termination()

    asyncio.run(serve())


def with_flask(port, threaded=True):
    from flask import Flask, request

    app = Flask(__name__)
    app.post("/echo", endpoint="echo")(lambda: [request.json, request.args["q"], request.headers["X-Tag"]])
    app.post("/slow", endpoint="slow")(lambda: time.sleep(SLOW_SECONDS))
    app.post("/broken", endpoint="broken")(lambda: {}["key"])
    app.post("/refusing", endpoint="refusing")(lambda: ({"detail": "no leader"}, 409))
    app.post("/host", endpoint="host")(lambda: [request.headers["Host"].replace(str(port), "PORT")])

    @app.post("/after")
    def after():
        response = app.make_response([])
        response.call_on_close(lambda: time.sleep(SLOW_SECONDS))
        return response

    app.run("127.0.0.1", port, threaded=threaded)


def with_fastapi(port, has_middleware=True):
    import uvicorn
    from fastapi import BackgroundTasks, FastAPI, HTTPException, Request

    app = FastAPI()

    async def pass_on(request, call_next):
        return await call_next(request)

    if has_middleware:
        app.middleware("http")(pass_on)

    @app.post("/echo")
    def echo(body: dict, q: str, request: Request, later: BackgroundTasks):
        later.add_task(asyncio.sleep, SLOW_SECONDS)
        return [body, q, request.headers["X-Tag"]]

    @app.post("/refusing")
    async def refusing():
        raise HTTPException(409, "no leader")

    @app.post("/host")
    async def host(request: Request):
        return [request.url.netloc.replace(str(port), "PORT")]

    async def block():
        time.sleep(SLOW_SECONDS)

    @app.post("/after")
    async def after(later: BackgroundTasks):
        later.add_task(block)

    app.post("/slow")(lambda: time.sleep(SLOW_SECONDS))
    app.post("/broken")(lambda: {}["key"])
    uvicorn.run(app, host="127.0.0.1", port=port)


def with_aiohttp(port):
    from aiohttp import web

    async def echo(request):
        return web.json_response([await request.json(), request.query["q"], request.headers["X-Tag"]])

    async def slow(request):
        await asyncio.sleep(SLOW_SECONDS)

    async def broken(request):
        return {}["key"]

    async def refusing(request):
        return web.json_response({"detail": "no leader"}, status=409)

    async def host(request):
        return web.json_response([request.host.replace(str(port), "PORT")])

    async def after(request):
        response = web.json_response([])
        await response.prepare(request)
        await response.write_eof()
        time.sleep(SLOW_SECONDS)

    app = web.Application()
    app.add_routes(
        [web.post(f"/{each.__name__}", each) for each in (echo, slow, broken, refusing, host, after)]
    )
    web.run_app(app, host="127.0.0.1", port=port)


def with_http_server(port, threaded=True):
    from http.server import BaseHTTPRequestHandler, HTTPServer, ThreadingHTTPServer

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self):
            body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            path, _, query = self.path.partition("?q=")
            if path == "/slow":
                time.sleep(SLOW_SECONDS)
            if path in ("/host", "/after"):
                host = self.headers["Host"].replace(str(port), "PORT").encode()
                self.send_response(200)
                self.send_header("Content-Length", len(host))
                self.end_headers()
                self.wfile.write(host)
                time.sleep(SLOW_SECONDS if path == "/after" else 0)
                return
            self.send_response({"/echo": 200, "/refusing": 409, "/unknown": 404}[path])
            self.end_headers()
            self.wfile.write(json.dumps([body, query, self.headers["X-Tag"]]).encode())

    (ThreadingHTTPServer if threaded else HTTPServer)(("127.0.0.1", port), Handler).serve_forever()


SERVERS = {
    "grpc": with_grpc,
    "grpc.aio": with_grpc_aio,
    "flask": with_flask,
    "fastapi": with_fastapi,
    "plain fastapi": partial(with_fastapi, has_middleware=False),
    "aiohttp": with_aiohttp,
    "http.server": with_http_server,
    "grpc, one worker": partial(with_grpc, workers=1),
    "flask, one worker": partial(with_flask, threaded=False),
    "http.server, one worker": partial(with_http_server, threaded=False),
}
