"""Calls into a server's instance, in a thread or in its event loop, and checks what the methods return."""

import inspect
from collections.abc import Callable
from contextlib import suppress
from typing import Any

import msgspec

from raftkit.simulator import Task, TaskKilled, Wait
from raftkit.simulator.race import SyncPoint
from raftkit.worlds.messages import Answer, Snapshot
from raftkit.worlds.python._answers import SHAPES, WrongShape
from raftkit.worlds.python._reports import report_out_of_shape, report_raised
from raftkit.worlds.python._server import Server
from raftkit.worlds.python._tracebacks import definition, safe_repr

_encode = msgspec.msgpack.Encoder().encode
NO_VALUE = _encode(None)
_RUN_ENDS = Wait("the end of the run")


def spawn(server: Server, name: str, fn: Callable[..., None], *args: Any) -> Task:
    """Start a thread for a server that the world, and not the implementation, has asked for."""
    task = server.world.kernel.spawn(fn, *args, name=name, group=server.group)
    task.served = True
    return task


def invoke(
    server: Server,
    name: str,
    method: Callable[[], Any],
    then: Callable[[Any], None],
    *,
    may_be_late: bool = False,
    in_thread: bool = False,
) -> Task:
    """Call into an instance, in a new thread or in its event loop, and pass the result to ``then``."""
    if server.loop is None or in_thread:
        task = server.world.kernel.spawn(
            _run, server, method, then, name=name, group=server.group, may_be_late=may_be_late
        )
        task.served = True
        return task
    assert server.loop_task is not None
    if not server.loop.is_closed():
        server.loop.begin(_await(server, name, method, then), name)
    return server.loop_task


def call_and_wait(server: Server, name: str, method: Callable[[], Any]) -> Any:
    """Call into an instance for the running thread: directly, or in its event loop."""
    task, mark = server.world.kernel.current, SyncPoint()
    assert task is not None
    if server.loop is None:
        return method()

    def resume(value: Any) -> None:
        server.world.hand_over(mark)
        server.world.kernel.wake(task, value)

    invoke(server, name, method, resume)
    value = server.world.kernel.park(Wait(f"{name} in the event loop of its Raft"))
    server.world.take_over(mark)
    return value


def _run(server: Server, method: Callable[[], Any], then: Callable[[Any], None]) -> None:
    if server.constructor is not None:
        server.world.kernel.join(server.constructor)  # no call reaches the instance before it is constructed
    if server.world.watch is not None:
        server.world.take_over(server.constructed)
    then(method())


async def _await(server: Server, name: str, method: Callable[[], Any], then: Callable[[Any], None]) -> None:
    try:
        value = method()
        then(await value if inspect.isawaitable(value) else value)
    except (TaskKilled, GeneratorExit):
        raise
    except BaseException as error:
        report_raised(server, name, error)


def call_raft(server: Server, method: str, *args: Any) -> Any:
    """Call a Raft for a thread of its key/value service. After a violation of the contract this never returns."""
    if method != "snapshot" or _has_snapshot(server):
        value = call_and_wait(server, f"{method}()", lambda: server.method(method)(*args))
        with suppress(WrongShape):
            return _plain_result(server, method, value)
    return server.world.kernel.park(_RUN_ENDS)


def ask(server: Server, call: int, method: str, *args: Any) -> None:
    """Call a method of the contract, and answer the harness with its result."""

    def answer(value: Any) -> None:
        with suppress(WrongShape):
            plain = _plain_result(server, method, value)
            server.world.emit(Answer(call, server.number, _encode(plain)))

    invoke(server, f"{method}()", lambda: server.method(method)(*args), answer, in_thread=server.world.is_app)


def ask_for_snapshot(server: Server, message: Snapshot) -> None:
    """Call ``snapshot`` for the harness's service, and answer when it has returned."""
    if not _has_snapshot(server):
        return

    def answer(_: Any) -> None:
        server.snapshot_task = None
        server.world.hand_over(server.service)
        server.world.emit(Answer(message.call, server.number, NO_VALUE))

    def call() -> Any:
        server.world.take_over(server.service)
        if server.world.recorder is not None:
            server.world.recorder.received(server, message.line)
        if server.folder is not None:
            server.folder.expect_snapshot()
        return server.method("snapshot")(message.index, message.snapshot)

    server.snapshot_task = invoke(server, "snapshot()", call, answer)


def _plain_result(server: Server, method: str, value: Any) -> Any:
    """Convert a method's result to plain data.

    Raises:
        WrongShape: The contract does not allow it. The harness has been told.
    """
    shape = SHAPES[method]
    try:
        return shape.convert(value, len(server.peers))
    except WrongShape:
        report_out_of_shape(
            server,
            f"{method}() returned {safe_repr(value)}",
            shape.text,
            f"{method}() must always return {shape.text}",
            definition(server.cls, method),
        )
        raise


def _has_snapshot(server: Server) -> bool:
    """Whether the Raft has the method; if not, tell the harness."""
    if hasattr(server.cls, "snapshot"):
        return True
    wanted = "def snapshot(self, index, snapshot) -> None"
    advice = "add this method to your class: the tests of 2D call it"
    report_out_of_shape(server, "there is no method snapshot", wanted, advice, lacks_snapshots=True)
    return False
