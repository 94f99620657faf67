"""grpcio's channels for threads. The real ones are in C, with sockets and threads of their own, so these stand in."""

from collections.abc import Callable
from contextlib import suppress
from typing import TYPE_CHECKING, Any, NoReturn, Self

import grpc
from grpc._channel import _InactiveRpcError, _RPCState

from raftkit.model import SECOND
from raftkit.worlds.inline.app import _mistakes
from raftkit.worlds.inline.app._network import GRPC, AppCall, AppReply, AppRequest
from raftkit.worlds.inline.app.packages._grpc_messages import (
    CODES,
    Metadatum,
    converted,
    fields_of,
    status_reply,
)
from raftkit.worlds.inline.app.packages.seams import replaces

if TYPE_CHECKING:
    from raftkit.worlds.inline.app._server import AppServer

RECONNECT_SECONDS = 0.1
"""The time between two tries of a call with ``wait_for_ready``."""


class Invocation:
    """One unary call, for threads and for asyncio. Its request is serialized at once, as grpcio's is."""

    def __init__(
        self,
        method: "Method",
        request: Any,
        timeout: float | None = None,
        metadata: Any = None,
        **options: Any,
    ) -> None:
        self._method, self.server = method, method.channel.server
        self._deadline = None if timeout is None else self._now() + timeout
        self._waits_for_ready = options.get("wait_for_ready")
        self._metadata = [tuple(each) for each in metadata or ()]
        self._body, self._fields = converted(method.serialize, request), fields_of(request)
        self.reply: AppReply | None = None

    def time_remaining(self) -> float | None:
        """Return the seconds until its deadline."""
        return None if self._deadline is None else max(0.0, self._deadline - self._now())

    def send(self) -> AppCall:
        """Send the request."""
        request = AppRequest(GRPC, self._method.path, self._metadata, self._body, self.time_remaining())
        return self.server.network.call(self._method.channel.target, request, self._fields)

    def fail(self, error: OSError) -> float:
        """Take the status for an error of the network; or return the pause before another try."""
        left = self.time_remaining()
        if isinstance(error, TimeoutError) or left == 0:
            self.reply, _ = status_reply(grpc.StatusCode.DEADLINE_EXCEEDED, "Deadline Exceeded")
        elif not self._waits_for_ready:
            self.reply, _ = status_reply(grpc.StatusCode.UNAVAILABLE, "failed to connect to all addresses")
        return 0 if self.reply else min(RECONNECT_SECONDS, left or RECONNECT_SECONDS)

    def wait(self, call: AppCall) -> None:
        """Block until the call has a status."""
        while self.reply is None:
            try:
                self.reply = call.wait(self.time_remaining())
            except OSError as error:
                if pause := self.fail(error):
                    self.server.world.kernel.sleep(round(pause * SECOND))
                    call = self.send()

    def code(self) -> Any:
        """Return the status of a call that has ended."""
        return CODES[self.reply.status] if self.reply else grpc.StatusCode.CANCELLED

    def details(self) -> str:
        """Return the text of that status."""
        return self.reply.body.decode() if self.reply and self.reply.status else ""

    def trailing_metadata(self) -> tuple[Metadatum, ...]:
        """Return what the handler has added to that status."""
        return tuple(map(Metadatum._make, self.reply.headers if self.reply else ()))

    def response(self) -> Any:
        """Return the reply's message, or raise grpcio's own error."""
        if self.reply is None or self.reply.status:
            raise _InactiveRpcError(_RPCState((), (), self.trailing_metadata(), self.code(), self.details()))
        return converted(self._method.deserialize, self.reply.body)

    def _now(self) -> float:
        return self.server.space.clock_ns() / SECOND


class _Future:
    """What ``method.future()`` returns. A thread waits for the reply, and runs the callbacks."""

    def __init__(self, invocation: Invocation) -> None:
        space = invocation.server.space
        self._invocation, self._future = invocation, space.import_module("concurrent.futures").Future()
        self.cancel, self.cancelled, self.done = (
            self._future.cancel,
            self._future.cancelled,
            self._future.done,
        )
        self.time_remaining, self._serial = invocation.time_remaining, space.kernel.serial()
        space.import_module("threading").Thread(
            target=self._run, args=(invocation.send(),), name="gRPC"
        ).start()

    def __hash__(self) -> int:
        return self._serial

    def _run(self, call: AppCall) -> None:
        self._invocation.wait(call)
        if self._future.set_running_or_notify_cancel():
            self._future.set_result(None)

    def running(self) -> bool:
        return not self.done()

    def result(self, timeout: float | None = None) -> Any:
        try:
            self._future.result(timeout)
        except Exception:
            raise (grpc.FutureCancelledError if self.cancelled() else grpc.FutureTimeoutError)() from None
        return self._invocation.response()

    def exception(self, timeout: float | None = None) -> Any:
        try:
            self.result(timeout)
        except grpc.RpcError as error:
            return error
        return None

    def code(self) -> Any:
        with suppress(grpc.FutureCancelledError):
            self.exception()
        return grpc.StatusCode.CANCELLED if self.cancelled() else self._invocation.code()

    def details(self) -> str:
        self.code()
        return self._invocation.details()

    def add_done_callback(self, callback: Callable[[Self], object]) -> None:
        self._future.add_done_callback(lambda _: callback(self))


class Method:
    """A unary method of a stub."""

    def __init__(self, channel: "BaseChannel", path: str, serialize: Any, deserialize: Any) -> None:
        self.channel, self.path, self.serialize, self.deserialize = channel, path, serialize, deserialize

    def __call__(self, *args: Any, **options: Any) -> Any:
        return self.with_call(*args, **options)[0]

    def with_call(self, *args: Any, **options: Any) -> tuple[Any, Invocation]:
        """Make the call, and also return its status."""
        invocation = self._invoke(*args, **options)
        invocation.wait(invocation.send())
        return invocation.response(), invocation

    def future(self, *args: Any, **options: Any) -> _Future:
        """Begin the call."""
        return _Future(self._invoke(*args, **options))

    def _invoke(self, *args: Any, **options: Any) -> Invocation:
        if self.channel.is_closed:
            raise ValueError("Cannot invoke RPC on closed channel!")
        return Invocation(self, *args, **options)


class BaseChannel:
    """A channel that is always connected: whether a server can be reached shows at each call."""

    method: type[Method] = Method

    def __init__(self, server: "AppServer", target: str, *_: Any, **options: Any) -> None:
        self.server, self.target, self.is_closed = server, target, False
        if options.get("interceptors"):
            server.refuse(_mistakes.unsupported("interceptors on a channel of grpc.aio"))

    def unary_unary(
        self,
        method: str,
        request_serializer: Any = None,
        response_deserializer: Any = None,
        *_: Any,
        **__: Any,
    ) -> Method:
        """Return a method for a stub."""
        return self.method(self, method, request_serializer, response_deserializer)

    def stream_stream(self, method: str, *_: Any, **__: Any) -> Callable[..., NoReturn]:
        """Return a method that is refused when it is called. A stub may have streams that no test needs."""
        return lambda *_, **__: self.server.refuse(_mistakes.unsupported(f"the gRPC stream {method}"))

    unary_stream = stream_unary = stream_stream


@replaces(grpc, "insecure_channel")
class _Channel(BaseChannel):
    def subscribe(self, callback: Callable[[Any], object], try_to_connect: bool = False) -> None:
        callback(grpc.ChannelConnectivity.READY)

    def unsubscribe(self, callback: object) -> None:
        pass

    def __enter__(self) -> Self:
        return self

    def close(self, *_: object) -> None:
        self.is_closed = True

    __exit__ = close


@replaces(grpc, "secure_channel")
@replaces(grpc.aio, "secure_channel")
def _refuse_tls(server: "AppServer", *_: Any, **__: Any) -> NoReturn:
    server.refuse(_mistakes.unsupported("TLS"))
