"""``grpc.aio``: the channels and the server of grpcio for asyncio."""

import asyncio
import inspect
from collections.abc import Callable, Generator
from typing import Any, Self

import grpc

from raftkit.worlds.app._network import AppRequest, SendReply, Served
from raftkit.worlds.app._server import AppServer
from raftkit.worlds.app.packages._grpc_client import BaseChannel, Invocation, Method
from raftkit.worlds.app.packages._grpc_messages import converted
from raftkit.worlds.app.packages._grpc_server import TOO_LATE, BaseServer, HandlerContext
from raftkit.worlds.app.packages.seams import replaces


class _Call:
    """A call runs in a task of its own, whether or not the app awaits it."""

    def __init__(self, invocation: Invocation) -> None:
        self._invocation = invocation
        self._task = asyncio.get_running_loop().create_task(self._run())
        self.cancel, self.cancelled, self.done = self._task.cancel, self._task.cancelled, self._task.done
        self.time_remaining = invocation.time_remaining
        invocation.channel.open_calls[self._task] = None

    async def _run(self) -> None:
        invocation = self._invocation
        try:
            while invocation.reply is None:
                try:
                    invocation.receive(await invocation.send().wait_async(invocation.time_remaining()))
                except OSError as error:
                    if pause := invocation.fail(error):
                        await asyncio.sleep(pause)
        finally:
            invocation.channel.open_calls.pop(self._task, None)

    def __hash__(self) -> int:
        return hash(self._task)

    def __await__(self) -> Generator[Any, None, Any]:
        yield from self._task.__await__()
        invocation = self._invocation
        if invocation.code() is grpc.StatusCode.OK:
            return invocation.response()
        trailing = grpc.aio.Metadata(*invocation.trailing_metadata())
        raise grpc.aio.AioRpcError(invocation.code(), grpc.aio.Metadata(), trailing, invocation.details())

    async def code(self) -> Any:
        await asyncio.wait([self._task])
        return self._invocation.code()

    async def details(self) -> str:
        await self.code()
        return self._invocation.details()

    def add_done_callback(self, callback: Callable[[Self], object]) -> None:
        self._task.add_done_callback(lambda _: callback(self))


class _Method(Method):
    def __call__(self, *args: Any, **options: Any) -> _Call:
        if self.channel.is_closed:
            raise grpc.aio.UsageError("Channel is closed.")
        return _Call(Invocation(self, *args, **options))


@replaces(grpc.aio, "insecure_channel")
class _Channel(BaseChannel):
    method = _Method

    def get_state(self, try_to_connect: bool = False) -> Any:
        return self.connectivity.state(try_to_connect)

    async def wait_for_state_change(self, last_observed_state: Any) -> None:
        if self.is_closed:
            raise grpc.aio.UsageError("Channel is closed.")
        await self.connectivity.wait_for_change_async(last_observed_state)

    async def channel_ready(self) -> None:
        while (state := self.get_state(try_to_connect=True)) is not grpc.ChannelConnectivity.READY:
            await self.wait_for_state_change(state)

    async def close(self, grace: float | None = None) -> None:
        self.is_closed = True
        if grace and self.open_calls:
            await asyncio.wait(list(self.open_calls), timeout=grace)
        self._close()

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()


class _Context(HandlerContext):
    async def abort(self, code: Any, details: str = "", trailing_metadata: Any = ()) -> None:
        self._code, self._details, self._is_aborted = code, details, True
        self._metadata = trailing_metadata or self._metadata
        raise grpc.aio.AbortError("Locally aborted.")

    def cancelled(self) -> bool:
        return not self.is_active()


@replaces(grpc.aio, "server")
class _Server(BaseServer):
    def __init__(self, server: AppServer, *args: Any, **options: Any) -> None:
        super().__init__(server, *args, **options)
        self._stopped = asyncio.Event()

    async def start(self) -> None:
        self._listen(self._serve, asyncio.get_running_loop())

    async def stop(self, grace: float | None) -> None:
        self._stop_listening()
        self._stopped.set()

    async def wait_for_termination(self, timeout: float | None = None) -> bool:
        try:
            async with asyncio.timeout(timeout):
                return not await self._stopped.wait()
        except TimeoutError:
            return True

    async def _find(self, call: Any) -> Any:
        return self._methods.get(call.method)

    async def _serve(self, request: AppRequest, send_reply: SendReply) -> Served:
        context: HandlerContext = _Context(self._server, request)
        handler = await self._intercepted(self._find, request, context)
        if refusal := self._refusal(handler, request):
            return refusal
        deadline = asyncio.timeout(request.timeout)  # at it, grpcio cancels the handler
        with self._counted():
            try:
                async with deadline:
                    message = converted(handler.request_deserializer, request.body)
                    if inspect.iscoroutinefunction(handler.unary_unary):
                        return context.returned(
                            handler, await handler.unary_unary(message, context), self._limits
                        )
                    context, loop = HandlerContext(self._server, request), asyncio.get_running_loop()
                    response = await loop.run_in_executor(self._pool, handler.unary_unary, message, context)
                    return context.returned(handler, response, self._limits)
            except Exception as error:
                return (
                    TOO_LATE
                    if deadline.expired()
                    else context.raised(error, f"Unexpected {type(error)}: {error}")
                )
