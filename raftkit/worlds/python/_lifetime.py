"""The beginning and the end of a server: its constructor, its event loop, and ``kill``."""

from functools import partial

from raftkit.model import OptionalParts
from raftkit.worlds.messages import Answer, CreateServer, Declared
from raftkit.worlds.python._calls import NO_VALUE, call_and_wait, invoke, spawn
from raftkit.worlds.python._reports import report_error, report_out_of_shape
from raftkit.worlds.python._server import Server
from raftkit.worlds.python._service import ServiceServer


def construct(server: Server, message: CreateServer) -> None:
    """Load the implementation, make its instance, and answer; this is the server's first thread."""
    server.load()
    if (names := server.names) is not None:
        server.world.emit(names)
    if server.parts != OptionalParts() or server.assumes_order:
        server.world.emit(Declared(server.number, server.incarnation, server.parts, server.assumes_order))
    answer = Answer(message.call, server.number, NO_VALUE)
    make = partial(server.construct, message)
    if server.is_async:
        server.loop = server.space.import_module("asyncio").new_event_loop()
        server.loop_task = spawn(server, "event loop", _run_loop, server)
        if type(server) is not ServiceServer:
            invoke(server, "its constructor", make, lambda _: server.world.emit(answer))
            return
    call_and_wait(server, "its constructor", make)
    if type(server) is ServiceServer:
        server.construct_service(message)
    server.world.hand_over(server.constructed)
    server.world.emit(answer)


def _run_loop(server: Server) -> None:
    server.loop.run_forever()
    server.loop.abandon()
    report_out_of_shape(
        server,
        "its event loop was stopped",
        "an event loop that runs until the server ends",
        "find the call of stop() on the event loop, and remove it",
    )


def end(server: Server) -> None:
    """Crash a server: cut it off, call its ``kill``, and end its threads wherever they stand."""
    server.world.kernel.thaw(server.group)
    server.cut = True  # first, so that nothing that ``kill()`` does has an effect outside the server
    if server.instance is not None:
        ending = spawn(server, "kill()", server.call_kill)
        server.world.kernel.run_now(ending)
        if ending.error is not None:  # an exception in ``kill()`` is still reported
            report_error(server, "kill()", ending.error)
    server.world.kernel.kill_group(server.group)
    server.close()


def call_kill(server: Server) -> None:
    """Call an instance's ``kill`` like any other method: it may wait, and continues when it can."""
    if type(server) is ServiceServer and server.kv is not None:
        invoke(server, "kill()", server.kv.kill, lambda _: None, in_thread=True)
    invoke(server, "kill()", lambda: server.method("kill")(), lambda _: None)
