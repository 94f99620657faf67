"""grpcio's futures for threads: that of a call, and that of a channel which becomes ready."""

from collections.abc import Callable
from contextlib import suppress
from typing import TYPE_CHECKING, Any, Self

import grpc

from raftkit.model import schedules
from raftkit.worlds.inline.app.packages.seams import replaces

if TYPE_CHECKING:
    from raftkit.worlds.inline.app._server import AppServer
    from raftkit.worlds.inline.app.packages._grpc_client import Invocation

_real_ready_future = grpc.channel_ready_future


class _Future:
    """What the futures of grpcio have in common."""

    def __init__(self, server: "AppServer") -> None:
        self._future = server.space.import_module("concurrent.futures").Future()
        self.cancel, self.cancelled, self.done = (
            self._future.cancel,
            self._future.cancelled,
            self._future.done,
        )
        self._serial = server.space.kernel.serial()

    def __hash__(self) -> int:
        return self._serial

    def _finish(self) -> None:
        if self._future.set_running_or_notify_cancel():
            self._future.set_result(None)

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

    def __init__(self, invocation: "Invocation") -> None:
        super().__init__(invocation.server)
        self._invocation, self.time_remaining = invocation, invocation.time_remaining
        invocation.begin()
        invocation.server.space.import_module("threading").Thread(target=self._run, name="gRPC").start()

    def _run(self) -> None:
        self._invocation.wait()
        self._finish()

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

    def __init__(self, server: "AppServer", channel: Any) -> None:
        super().__init__(server)
        self._channel = channel
        channel.subscribe(self._update, try_to_connect=True)

    def _update(self, state: Any) -> None:
        if state is grpc.ChannelConnectivity.READY:
            self._channel.unsubscribe(self._update)
            self._finish()

    def result(self, timeout: float | None = None) -> None:
        try:
            super().result(timeout)
        except (
            grpc.FutureTimeoutError
        ) as error:  # by this cause it counts as a failed call, which may end a thread
            raise error from TimeoutError("the channel is not ready")


@replaces(grpc, "channel_ready_future")
def _ready_future(server: "AppServer", channel: Any) -> Any:
    if schedules.APP_CONNECTIONS.is_in(server.world.schedule):
        return _ReadyFuture(server, channel)
    return _real_ready_future(channel)
