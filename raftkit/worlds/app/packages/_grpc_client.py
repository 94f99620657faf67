"""grpcio's channels for threads. The real ones are in C, with sockets and threads of their own, so these stand in.

A channel's states are as in gRPC's "Connectivity Semantics and API".
"""

from collections.abc import Callable
from contextlib import suppress
from typing import Any, NoReturn, Self

import grpc
from grpc import ChannelConnectivity as State
from grpc._channel import _InactiveRpcError, _RPCState

from raftkit.model import SECOND
from raftkit.simulator import Wait
from raftkit.worlds.app import _mistakes
from raftkit.worlds.app._network import GRPC, AppCall, AppReply, AppRequest
from raftkit.worlds.app._server import AppServer
from raftkit.worlds.app.packages._grpc_messages import (
    CODES,
    Metadatum,
    SizeLimits,
    converted,
    request_fields,
    status_reply,
)
from raftkit.worlds.app.packages.seams import replaces
from raftkit.worlds.messages import Reach
from raftkit.worlds.python._waits import loop_future

RECONNECT_SECONDS = 0.1
"""The time between two tries of a call with ``wait_for_ready``."""
_CLOSED, _ = status_reply(grpc.StatusCode.CANCELLED, "Channel closed!")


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
        self._body = converted(method.serialize, request)
        self._fields = request_fields(request)
        self.channel = method.channel
        self._call: AppCall | None = None
        refusal = self.channel.limits.refusal_to_send(self._body)
        self.reply = refusal[0] if refusal else None

    def time_remaining(self) -> float | None:
        """Return the seconds until its deadline."""
        return None if self._deadline is None else max(0.0, self._deadline - self._now())

    def send(self) -> AppCall:
        """Send the request."""
        request = AppRequest(GRPC, self._method.path, self._metadata, self._body, self.time_remaining())
        self.channel.connectivity.state(try_to_connect=True)
        self._call = self.server.network.call(self.channel.target, request, self._fields)
        return self._call

    def receive(self, reply: AppReply) -> None:
        """Take the server's reply."""
        refusal = None if reply.status else self.channel.limits.refusal_to_receive(reply.body)
        self.reply = refusal[0] if refusal else reply

    def cancel(self) -> None:
        """End the call for the thread that waits for it, because its channel is closed."""
        self.reply = self.reply or _CLOSED
        if self._call is not None:
            self._call.abort()

    def fail(self, error: OSError) -> float:
        """Take the status for an error of the network; or return the pause before another try."""
        left = self.time_remaining()
        if isinstance(error, TimeoutError) or left == 0:
            self.reply, _ = status_reply(grpc.StatusCode.DEADLINE_EXCEEDED, "Deadline Exceeded")
        elif isinstance(
            error, ConnectionResetError
        ):  # wait_for_ready does not repeat a call that has been sent
            self.reply, _ = status_reply(grpc.StatusCode.UNAVAILABLE, "Socket closed")
        elif not self._waits_for_ready:
            self.reply, _ = status_reply(grpc.StatusCode.UNAVAILABLE, "failed to connect to all addresses")
        return 0 if self.reply else min(RECONNECT_SECONDS, left or RECONNECT_SECONDS)

    def begin(self) -> None:
        """Send the request of a thread, unless it is too large."""
        self.channel.open_calls[self] = None
        if self.reply is None:
            self.send()

    def wait(self) -> None:
        """Block until the call has a status."""
        while self.reply is None:
            try:
                self.receive((self._call or self.send()).wait(self.time_remaining()))
            except OSError as error:
                self._call = None
                if self.reply is None and (pause := self.fail(error)):
                    self.server.world.kernel.sleep(round(pause * SECOND))
        del self.channel.open_calls[self]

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


# -- grpcio's futures for threads: that of a call, and that of a channel which becomes ready

LEAVES_NS = 50_000
"""No reply comes sooner. A future that is dropped later may be one that a candidate with a majority does not need."""
_real_ready_future = grpc.channel_ready_future


def _finish(future: Any) -> None:
    if future.set_running_or_notify_cancel():
        future.set_result(None)


class _Future:
    """What the futures of grpcio have in common."""

    def __init__(self, server: AppServer) -> None:
        self._future = server.space.import_module("concurrent.futures").Future()
        self.cancel, self.cancelled, self.done = (
            self._future.cancel,
            self._future.cancelled,
            self._future.done,
        )
        self._serial = server.space.kernel.serial()

    def __hash__(self) -> int:
        return self._serial

    def running(self) -> bool:
        return not self.done()

    def result(self, timeout: float | None = None) -> Any:
        try:
            self._future.result(timeout)
        except Exception:
            raise (grpc.FutureCancelledError if self.cancelled() else grpc.FutureTimeoutError)() from None

    def add_done_callback(self, callback: Callable[[Self], object]) -> None:
        self._future.add_done_callback(lambda _: callback(self))

    def exception(self, timeout: float | None = None) -> Any:
        try:
            self.result(timeout)
        except grpc.RpcError as error:
            return error
        return None


class CallFuture(_Future):
    """What ``method.future()`` returns. A thread waits for the reply, and runs the callbacks."""

    def __init__(self, invocation: Invocation) -> None:
        super().__init__(invocation.server)
        self._invocation, self.time_remaining = invocation, invocation.time_remaining
        self._began_ns = invocation.server.world.kernel.now_ns
        invocation.begin()
        thread = invocation.server.space.import_module("threading").Thread
        thread(target=self._run, args=(invocation, self._future), name="gRPC").start()

    @staticmethod
    def _run(invocation: Invocation, future: Any) -> None:
        invocation.wait()
        _finish(future)

    def __del__(self) -> None:
        """grpcio cancels the call. Whether its request has left by then is a race, so this is only a warning."""
        server = self._invocation.server
        is_young = server.world.kernel.now_ns - self._began_ns < LEAVES_NS
        if is_young and self._invocation.reply is None and self._future._state == "PENDING":
            server.warn(
                "the app drops what .future() returns. grpcio then cancels the call, so on a real network it often "
                "never arrives: keep the future, or give it a callback"
            )

    def result(self, timeout: float | None = None) -> Any:
        super().result(timeout)
        return self._invocation.response()

    def code(self) -> Any:
        """Wait for the call to end, and return its status."""
        with suppress(grpc.FutureCancelledError):
            self.exception()
        return grpc.StatusCode.CANCELLED if self.cancelled() else self._invocation.code()

    def details(self) -> str:
        """Wait likewise, and return the text of that status."""
        self.code()
        return self._invocation.details()


class _ReadyFuture(_Future):
    """grpcio's own would wait in real time, and takes a lock whenever the garbage collector finds it."""

    def __init__(self, server: AppServer, channel: Any) -> None:
        super().__init__(server)
        self._channel = channel
        channel.subscribe(self._update, try_to_connect=True)

    def _update(self, state: Any) -> None:
        if state is grpc.ChannelConnectivity.READY:
            self._channel.unsubscribe(self._update)
            _finish(self._future)

    def result(self, timeout: float | None = None) -> None:
        try:
            super().result(timeout)
        except (
            grpc.FutureTimeoutError
        ) as error:  # by this cause it counts as a failed call, which may end a thread
            raise error from TimeoutError("the channel is not ready")


@replaces(grpc, "channel_ready_future")
def _ready_future(server: AppServer, channel: Any) -> Any:
    return _ReadyFuture(server, channel)


# -- Methods and channels


class Method:
    """A unary method of a stub."""

    def __init__(self, channel: "BaseChannel", path: str, serialize: Any, deserialize: Any) -> None:
        self.channel, self.path, self.serialize, self.deserialize = channel, path, serialize, deserialize

    def __call__(self, *args: Any, **options: Any) -> Any:
        return self.with_call(*args, **options)[0]

    def with_call(self, *args: Any, **options: Any) -> tuple[Any, Invocation]:
        """Make the call, and also return its status."""
        invocation = self._invoke(*args, **options)
        invocation.begin()
        invocation.wait()
        return invocation.response(), invocation

    def future(self, *args: Any, **options: Any) -> CallFuture:
        """Begin the call."""
        return CallFuture(self._invoke(*args, **options))

    def _invoke(self, *args: Any, **options: Any) -> Invocation:
        if self.channel.is_closed:
            raise ValueError("Cannot invoke RPC on closed channel!")
        return Invocation(self, *args, **options)


class BaseChannel:
    """A channel, for threads and for asyncio.

    Attributes:
        open_calls: Those that closing it would cancel, in the order in which they began.
    """

    method: type[Method] = Method

    def __init__(self, server: AppServer, target: str, options: Any = None, *_: Any, **more: Any) -> None:
        self.server, self.target, self.is_closed = server, target, False
        self.connectivity = Connectivity(server, target)
        self.limits = SizeLimits(options)
        self.open_calls: dict[Any, None] = {}
        if more.get("interceptors"):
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

    def _close(self) -> None:
        self.is_closed = True
        self.connectivity.shut_down()
        for call in list(self.open_calls):
            call.cancel()


@replaces(grpc, "insecure_channel")
class _Channel(BaseChannel):
    def __init__(self, *args: Any, **options: Any) -> None:
        super().__init__(*args, **options)
        self._subscribers: dict[
            Callable[[Any], object], Any
        ] = {}  # each with the state that it was last told
        self._is_watched = False

    def subscribe(self, callback: Callable[[Any], object], try_to_connect: bool = False) -> None:
        self._subscribers[callback] = None
        self.connectivity.state(try_to_connect)
        if self._is_watched:
            self.connectivity.wake_waiters()
        else:
            self._is_watched = True
            self.server.space.import_module("threading").Thread(target=self._watch, name="gRPC").start()

    def unsubscribe(self, callback: Callable[[Any], object]) -> None:
        self._subscribers.pop(callback, None)

    def _watch(self) -> None:
        """Tell the subscribers each new state. As in grpcio, one thread does that for a channel."""
        while self._subscribers and not self.is_closed:
            state = self.connectivity.state()
            behind = [callback for callback, told in self._subscribers.items() if told is not state]
            self._subscribers.update(dict.fromkeys(behind, state))
            for callback in behind:
                callback(state)
            if not behind:
                self.connectivity.wait_for_change(state)
        self._is_watched = False

    def __enter__(self) -> Self:
        return self

    def close(self, *_: object) -> None:
        self._close()

    __exit__ = close


@replaces(grpc, "secure_channel")
@replaces(grpc.aio, "secure_channel")
def _refuse_tls(server: AppServer, *_: Any, **__: Any) -> NoReturn:
    server.refuse(_mistakes.unsupported("TLS"))


class Connectivity:
    """The state of one channel. It connects at once when it can, without gRPC's pauses between attempts."""

    def __init__(self, server: AppServer, target: str) -> None:
        self._server, self._target = server, target
        self._state = State.IDLE
        self._waiters: list[Callable[[], object]] = []

    def state(self, try_to_connect: bool = False) -> Any:
        """Return the state. As in grpcio, an idle channel that is told to connect still answers that it is idle."""
        self._update()
        state = self._state
        if try_to_connect and state not in (State.READY, State.SHUTDOWN):
            self._server.network.try_to_connect(self._target)
        if try_to_connect and state is State.IDLE:
            self._enter(State.CONNECTING)
            self._update()
        return state

    def shut_down(self) -> None:
        """The channel is closed."""
        self._enter(State.SHUTDOWN)

    def wait_for_change(self, last: Any) -> None:
        """Block the running thread until the state is another one."""
        kernel = self._server.world.kernel
        task = kernel.current
        assert task is not None
        if self.state() is last:
            self._on_change(lambda: kernel.wake(task))
            kernel.park(Wait(f"a change of its channel to {self._target}, which is {last.name}"))

    async def wait_for_change_async(self, last_observed_state: Any) -> None:
        """Like ``wait_for_change``, while other coroutines run."""
        if self.state() is last_observed_state:
            changed, wake = loop_future()
            self._on_change(wake)
            await changed

    def wake_waiters(self) -> None:
        """End all waits for a change."""
        waiters, self._waiters = self._waiters, []
        for wake in waiters:
            wake()

    def _on_change(self, wake: Callable[[], object]) -> None:
        self._waiters.append(wake)
        self._update()

    def _update(self) -> None:
        if self._state in (State.IDLE, State.SHUTDOWN):
            return
        # A cut link changes nothing: a connection does not notice it, and an attempt to connect gets no answer.
        match self._server.network.reach(self._target):
            case Reach.OPEN:
                self._enter(State.READY)
            case Reach.REFUSED:
                self._enter(State.IDLE if self._state is State.READY else State.TRANSIENT_FAILURE)
        if self._waiters:
            self._server.links.on_next_change(self._update)

    def _enter(self, state: Any) -> None:
        if state is not self._state:
            self._state = state
            self.wake_waiters()
