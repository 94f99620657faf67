"""grpcio's server for threads. The app's generated code, servicers and interceptors run on it as they are."""

from collections.abc import Iterable, Iterator
from contextlib import contextmanager, nullcontext
from functools import partial
from types import SimpleNamespace
from typing import Any
from weakref import ref

import grpc

from raftkit.model import SECOND
from raftkit.worlds.app import _mistakes
from raftkit.worlds.app._network import (
    AppReply,
    AppRequest,
    Listener,
    SendReply,
    Served,
    host_and_port,
)
from raftkit.worlds.app._server import AppServer
from raftkit.worlds.app._workers import Workers
from raftkit.worlds.app.packages._grpc_messages import (
    Metadatum,
    SizeLimits,
    converted,
    fields_of,
    status_reply,
)
from raftkit.worlds.app.packages.seams import replaces

TOO_LATE = status_reply(grpc.StatusCode.DEADLINE_EXCEEDED, "Deadline Exceeded")


class HandlerContext:
    """What a handler gets beside its request, with the methods of ``grpc.ServicerContext``."""

    def __init__(self, server: AppServer, request: AppRequest) -> None:
        self._server, self._request = server, request
        self._began_ns = server.space.clock_ns()
        self._code: Any = None
        self._details: str | None = None
        self._metadata: Any = ()
        self._is_aborted = False

    def invocation_metadata(self) -> tuple[Metadatum, ...]:
        """Return what the caller has sent beside its request."""
        return tuple(map(Metadatum._make, self._request.headers))

    def peer(self) -> str:
        """Return the caller's address, which is the same for all."""
        return "ipv4:127.0.0.1:40000"

    def time_remaining(self) -> float | None:
        """Return the seconds until the deadline, which counts from the request's arrival."""
        timeout, passed = self._request.timeout, (self._server.space.clock_ns() - self._began_ns) / SECOND
        return None if timeout is None else max(0.0, timeout - passed)

    def is_active(self) -> bool:
        """Whether the caller still waits."""
        return self.time_remaining() != 0

    def set_code(self, code: Any) -> None:
        """Choose the status with which the call ends."""
        self._code = code

    def code(self) -> Any:
        """Return that status, if one is chosen."""
        return self._code

    def set_details(self, details: str) -> None:
        """Choose the text of the status."""
        self._details = details

    def set_trailing_metadata(self, metadata: Any) -> None:
        """Add metadata to the status."""
        self._metadata = metadata

    def abort(self, code: Any, details: str = "") -> Any:
        """End the handler, and the call with this status."""
        self._code, self._details, self._is_aborted = code, details, True
        raise Exception  # as plain as grpcio's

    def __getattr__(self, name: str) -> Any:
        """A missing method would fail the call, and look like the app's own bug."""
        if hasattr(grpc.ServicerContext, name) or hasattr(grpc.aio.ServicerContext, name):
            self._server.refuse(_mistakes.unsupported(f"{name}() of a gRPC context"))
        raise AttributeError(f"the context of a call has no attribute {name!r}")

    def returned(self, handler: Any, response: Any, limits: SizeLimits) -> Served:
        """Return the reply of a handler that has returned."""
        if self._code not in (None, grpc.StatusCode.OK):
            return status_reply(self._code, self._details or "", self._metadata)
        try:
            body = converted(handler.response_serializer, response)
        except Exception:
            return status_reply(grpc.StatusCode.INTERNAL, "Failed to serialize response!")
        return limits.refusal_to_send(body) or (AppReply(0, [*self._metadata], body), fields_of(response))

    def raised(self, error: Exception, details: str) -> Served:
        """Return the reply of a handler that has raised."""
        if not self._is_aborted:
            self._server.on_handler_error(error)
        details = details if self._details is None else self._details
        return status_reply(self._code or grpc.StatusCode.UNKNOWN, details, self._metadata)


class BaseServer:
    """The ports and the methods of a server, for threads and for asyncio."""

    def __init__(
        self,
        server: AppServer,
        thread_pool: Any = None,
        handlers: Any = None,
        interceptors: Any = None,
        options: Any = None,
        maximum_concurrent_rpcs: int | None = None,
        **more: Any,
    ) -> None:
        self._server = server
        self._pool: Any = thread_pool or more.get("migration_thread_pool")
        self._interceptors = list(interceptors or ())
        self._most_calls, self._calls = maximum_concurrent_rpcs, 0
        self._methods: dict[str, Any] = {}
        self._limits = SizeLimits(options)
        self._ports: list[int] = []
        self.add_generic_rpc_handlers(handlers or ())

    def add_generic_rpc_handlers(self, services: Iterable[Any]) -> None:
        """Take the methods of servicers, as generated code passes them."""
        for service in services:
            if not hasattr(service, "_method_handlers"):
                self._server.refuse(_mistakes.unsupported("a GenericRpcHandler of its own"))
            self._methods.update(service._method_handlers)

    def add_registered_method_handlers(self, service_name: str, method_handlers: dict[str, Any]) -> None:
        """Take them as newer generated code passes them, too."""
        self._methods.update({f"/{service_name}/{name}": each for name, each in method_handlers.items()})

    def add_insecure_port(self, address: str) -> int:
        """Listen at this port once the server has started."""
        if (end := host_and_port(address)) is None:
            raise RuntimeError(f"Failed to bind to address {address}")
        self._ports.append(end[1])
        return end[1]

    def add_secure_port(self, *_: Any) -> int:
        """End the run: TLS is not simulated."""
        self._server.refuse(_mistakes.unsupported("TLS"))

    def _listen(self, serve: Any, loop: Any = None) -> None:
        servicers = tuple(getattr(each.unary_unary, "__self__", None) for each in self._methods.values())
        for port in self._ports:
            self._server.network.listen(port, Listener(serve, loop, servicers, self._methods))

    def _stop_listening(self) -> None:
        for port in self._ports:
            self._server.network.listeners.pop(port, None)

    def _intercepted(self, find: Any, request: AppRequest, context: HandlerContext) -> Any:
        for interceptor in reversed(self._interceptors):
            find = partial(interceptor.intercept_service, find)
        return find(SimpleNamespace(method=request.path, invocation_metadata=context.invocation_metadata()))

    def _refusal(self, handler: Any, request: AppRequest) -> Served | None:
        if handler is None:
            return status_reply(grpc.StatusCode.UNIMPLEMENTED, "Method not found!")
        if handler.unary_unary is None:
            self._server.refuse(_mistakes.unsupported(f"the gRPC stream {request.path}"))
        if self._calls == self._most_calls:
            return status_reply(grpc.StatusCode.RESOURCE_EXHAUSTED, "Concurrent RPC limit exceeded!")
        return self._limits.refusal_to_receive(request.body)

    @contextmanager
    def _counted(self) -> Iterator[None]:
        self._calls += 1
        try:
            yield
        finally:
            self._calls -= 1


class _Server(BaseServer):
    def __init__(self, server: AppServer, *args: Any, **options: Any) -> None:
        super().__init__(server, *args, **options)
        self._workers = Workers(server, self._pool._max_workers)
        self._pool = ref(self._pool)
        self.stopped = server.space.import_module("threading").Event()
        self.is_serving = False

    def start(self) -> None:
        self.is_serving = True
        self._listen(self._serve)

    def stop(self, grace: float | None) -> Any:
        self.is_serving = False
        self._stop_listening()
        self.stopped.set()
        return self.stopped

    def _serve(self, request: AppRequest, send_reply: SendReply) -> Served:
        context = HandlerContext(self._server, request)
        handler = self._intercepted(lambda call: self._methods.get(call.method), request, context)
        if refusal := self._refusal(handler, request):
            return refusal
        with self._counted():
            # The executor still exists if the app can give it other work, too. Otherwise only its size matters.
            if (pool := self._pool()) is None:
                with self._workers:
                    return self._handle(handler, request, context)
            recorder = self._server.world.recorder
            as_caller = recorder.as_running_thread() if recorder else nullcontext()

            def work() -> Served:
                with as_caller:
                    send_reply(reply := self._handle(handler, request, context))
                return reply

            served: Served = pool.submit(work).result()
            return served

    def _handle(self, handler: Any, request: AppRequest, context: HandlerContext) -> Served:
        if not context.is_active():
            return TOO_LATE
        try:
            response = handler.unary_unary(converted(handler.request_deserializer, request.body), context)
        except Exception as error:
            return context.raised(error, f"Exception calling application: {error}")
        return context.returned(handler, response, self._limits)


@replaces(grpc, "server")
class _ServerHandle:
    """What the app holds of its server. raftkit does not hold it, and so notices when the app drops it."""

    _inner: Any = None

    def __init__(self, server: AppServer, *args: Any, **options: Any) -> None:
        self._inner = _Server(server, *args, **options)

    def __getattr__(self, name: str) -> Any:
        return getattr(self._inner, name)

    def wait_for_termination(self, timeout: float | None = None) -> bool:
        return not self._inner.stopped.wait(timeout)

    def __del__(self) -> None:
        if self._inner is not None and self._inner.is_serving:
            self._inner._server.warn(
                "the app drops what grpc.server() returns. grpcio then stops that server, although raftkit does not: "
                "keep it in a variable, or call wait_for_termination()"
            )
