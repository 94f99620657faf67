"""An app's end of the simulated network: its ports, the calls that it makes, and those that it gets."""

import asyncio
import re
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass
from functools import lru_cache, partial
from typing import TYPE_CHECKING, Any

import msgspec

from raftkit.contract.app_adapter import AppAdapter
from raftkit.model import SECOND
from raftkit.simulator import Wait
from raftkit.simulator.race import SyncPoint
from raftkit.worlds.app import _mistakes
from raftkit.worlds.app._views import packed_view, request_view, title_of
from raftkit.worlds.messages import ConnectLost, DeliverRequest, Reach, RpcReply, RpcRequest
from raftkit.worlds.python._calls import spawn
from raftkit.worlds.python._handles import report_lock_over_call
from raftkit.worlds.python._waits import loop_future

if TYPE_CHECKING:
    from raftkit.worlds.app._server import AppServer

GRPC = "gRPC"
"""The verb of a request that is not HTTP's."""
REFUSED, DROPPED = -1, -2
"""The status of a reply if nothing listens at the port, and if the server closes the connection without an answer."""
LOOPBACK_NS = 100_000
"""The time of a call that does not leave its machine."""
_THIS_MACHINE = frozenset({"", "localhost", "0.0.0.0", "127.0.0.1", "[::]", "[::1]", "::", "::1"})
_ADDRESS = re.compile(r"(?:\w+:/{2,3}|dns:|ipv[46]:)?(.*):(\d{1,5})/?")


class AppRequest(msgspec.Struct, array_like=True, gc=False):
    """A request of gRPC or HTTP. Only gRPC tells the server its ``timeout``."""

    verb: str
    path: str
    headers: list[tuple[str, Any]]
    body: bytes
    timeout: float | None = None


class AppReply(msgspec.Struct, array_like=True, gc=False):
    """A reply, with a status of HTTP or a code of gRPC."""

    status: int
    headers: list[tuple[str, Any]] = []
    body: bytes = b""


Served = tuple[AppReply, Any]
"""A reply, and its fields for the trace."""
SendReply = Callable[[Served], None]
_encode = msgspec.msgpack.Encoder().encode
_decode_request = msgspec.msgpack.Decoder(tuple[int, AppRequest]).decode
_decode_reply = msgspec.msgpack.Decoder(AppReply).decode


@dataclass(frozen=True, slots=True)
class Listener:
    """A server of one of the packages.

    Attributes:
        serve: Takes an ``AppRequest``, and returns a ``Served``. With a ``loop``, it is a coroutine function. Its
            second argument sends the reply earlier, for a handler that goes on after it has written it.
        holdings: Objects in which the app's state may be, such as a servicer.
        grpc_methods: The handlers by their paths; None for HTTP.
    """

    serve: Callable[[AppRequest, SendReply], Any]
    loop: Any = None
    holdings: tuple[Any, ...] = ()
    grpc_methods: dict[str, Any] | None = None


@lru_cache(maxsize=1024)
def host_and_port(address: str) -> tuple[str, int] | None:
    """Split an address such as ``dns:///node1:5001``. All names for the machine itself become one."""
    match = _ADDRESS.fullmatch(address.strip().lower())
    return match and ("localhost" if match[1] in _THIS_MACHINE else match[1], int(match[2]))


class AppLinks:
    """What one server meets when it connects to the others, as the harness has last told."""

    def __init__(self) -> None:
        self.crashes = Counter[int]()  # of each server, as far as this one has seen them
        self._targets: tuple[Reach, ...] = ()
        self._watchers: dict[Callable[[], None], None] = {}

    def reach(self, target: int) -> Reach:
        """Return what it meets at a server."""
        return self._targets[target] if self._targets else Reach.OPEN

    def set_reach(self, targets: tuple[Reach, ...]) -> None:
        """Take a change."""
        self.crashes.update(
            i for i, now in enumerate(targets) if now is Reach.REFUSED and self.reach(i) is not now
        )
        self._targets, watchers, self._watchers = targets, self._watchers, {}
        for watcher in watchers:
            watcher()

    def on_next_change(self, watcher: Callable[[], None]) -> None:
        """Call a function once, at the next change."""
        self._watchers[watcher] = None


class AppCall:
    """A request that is under way.

    Waiting for it returns the reply, or raises what a socket would: ``TimeoutError``, ``ConnectionRefusedError``,
    ``ConnectionResetError``, or after ``abort`` a ``ConnectionAbortedError``.

    Attributes:
        is_connected: False if the server was down or cut off when the call began. The package's timeout and errors for
            connecting then apply. The request is in the trace all the same, as a lost one.
    """

    def __init__(self, server: "AppServer", wait: str) -> None:
        self._server, self._wait = server, wait
        self._reply: AppReply | None = None
        self._on_end: Callable[[], object] = lambda: None
        self._is_given_up = self._is_aborted = False
        self.is_connected = True
        self.number = 0

    def abort(self) -> None:
        """End the wait for the reply, because the caller has closed its connection."""
        if self._reply is None and not self._is_given_up:
            self._is_given_up = self._is_aborted = True
            self._on_end()

    def end(self, data: bytes | None, status_if_lost: int = REFUSED) -> None:
        """Take the reply, or None if the network has lost the call."""
        self._reply = AppReply(status_if_lost) if data is None else _decode_reply(data)
        if not self._is_given_up:
            self._on_end()
        elif data is not None:
            self._server.log.on_topic(
                "WARN", f"{self._wait} comes after the caller has given up, and is not read", {}
            )

    def wait(self, timeout: float | None) -> AppReply:
        """Block the running thread until the call has ended."""
        kernel = self._server.world.kernel
        task, since_ns = kernel.current, kernel.now_ns
        assert task is not None
        if self._reply is None and not self._is_aborted:
            self._on_end = lambda: kernel.wake(task)
            kernel.park(Wait(self._wait), None if timeout is None else max(0, round(timeout * SECOND)))
            self._is_given_up = True
        if self._server.world.locks.contended:
            report_lock_over_call(self._server, self._wait, since_ns)
        return self._outcome()

    async def wait_async(self, timeout: float | None) -> AppReply:
        """Like ``wait``, while other coroutines run."""
        if self._reply is None and not self._is_aborted:
            ended, self._on_end = loop_future()
            timer = None if timeout is None else asyncio.get_running_loop().call_later(timeout, self._on_end)
            try:
                await ended
            finally:
                self._is_given_up = True
                if timer is not None:
                    timer.cancel()
        return self._outcome()

    def _outcome(self) -> AppReply:
        if self._is_aborted:
            raise ConnectionAbortedError(103, "Software caused connection abort")
        if self._reply is None:
            raise TimeoutError("timed out")
        if (recorder := self._server.world.recorder) is not None:
            recorder.call_ended(self._server, self.number)
        if self._reply.status == REFUSED:
            raise ConnectionRefusedError(111, "Connection refused")  # Linux's numbers, so that traces agree
        if self._reply.status == DROPPED:
            raise ConnectionResetError(104, "Connection reset by peer")
        return self._reply


class AppNetwork:
    """The network as one server of an app has it.

    Attributes:
        listeners: By their ports.
        port: The one at which the other servers call it.
        has_called_later_server: Whether it has tried to reach a server that a test starts after it.
        default_timeout: What the app has given to ``socket.setdefaulttimeout``.
    """

    def __init__(self, server: "AppServer", adapter: AppAdapter) -> None:
        self._server = server
        self._addresses = [str(adapter.address(each)) for each in adapter.servers]
        self._ends = [end for address in self._addresses if (end := host_and_port(address))]
        if len(set(self._ends)) != len(self._addresses):
            server.refuse(_mistakes.unusable_addresses(self._addresses))
        self._unreachable = {host_and_port(address) for address in adapter.unreachable}
        self._listening = SyncPoint()
        self.listeners: dict[int, Listener] = {}
        self.own_host, self.port = self._ends[server.number]
        self.ports_of_servers = {port for _, port in self._ends}
        self.default_timeout: float | None = None
        self.has_called_later_server = False

    def listen(self, port: int, listener: Listener) -> None:
        """Give the requests for a port to a listener."""
        self.listeners[port] = listener
        self.note_port(port)
        self._server.world.hand_over(self._listening)
        self._server.on_listening(listener.loop, *listener.holdings)

    def note_port(self, port: int) -> None:
        """Remember that this machine has a port, which may be one for clients, or a client's own."""
        self._server.shared.port_owners.setdefault(port, {})[self._server.number] = None

    # -- calls that it makes -------------------------------------------------------

    def call(self, address: str, request: AppRequest, fields: Any, method: str = "") -> AppCall:
        """Send a request, whose ``fields`` the trace shows. Without a ``method``, its path names it."""
        server, world = self._server, self._server.world
        server.programs.before_sending(request.path.encode() + request.body)
        target, port = self.find(address)
        if target in (None, server.number):
            return self.call_itself(port, request)
        assert target is not None
        title = title_of(method or request.path)
        view = server.state.without_dummy(request_view(fields, server.number))
        call = AppCall(server, f"the reply of S{target} to {title}")
        call.is_connected = server.links.reach(target) is Reach.OPEN
        if not server.cut:
            call.number = world.begin_call(partial(self._end, call, target, server.links.crashes[target]))
            # The receiver adds the usual Host again. On the network, it would count as the Raft's own bytes.
            usual_host = self._host_header(target, port)
            request.headers = [each for each in request.headers if each != usual_host]
            data = _encode((port, request))
            world.emit(
                RpcRequest(
                    call.number, server.number, server.incarnation, target, title, data, packed_view(view)
                )
            )
            server.state.on_sent(target, title, view)
        return call

    def _end(self, call: AppCall, target: int, crashes_before: int, data: bytes | None) -> None:
        is_reset = data is None and call.is_connected and self._server.links.crashes[target] > crashes_before
        call.end(data, DROPPED if is_reset else REFUSED)

    def call_itself(self, port: int, request: AppRequest) -> AppCall:
        """Send a request to this very server. No fault strikes it, and the trace does not show it."""
        server, title = self._server, title_of(request.path)
        call, kernel = AppCall(server, f"its own reply to {title}"), server.world.kernel

        def answer(reply: AppReply, _: Any) -> None:
            kernel.call_at(kernel.now_ns + LOOPBACK_NS, call.end, _encode(reply))

        self._serve(port, request, f"{title} from a client", None, answer)
        return call

    def reach(self, address: str) -> Reach:
        """Return what an attempt to connect to an address meets now."""
        target, _ = self.find(address)
        if target is None:
            return Reach.REFUSED
        return Reach.OPEN if target == self._server.number else self._server.links.reach(target)

    def try_to_connect(self, address: str) -> None:
        """Begin to connect without a request. Only a cut link has to know of that."""
        server, (target, _) = self._server, self.find(address)
        if target is not None and self.reach(address) is Reach.CUT and not server.cut:
            server.world.emit(ConnectLost(server.number, server.incarnation, target))

    def host_of(self, server: int) -> str:
        """Return the host from which a server's connections and datagrams come."""
        host = self._ends[server][0]
        return "127.0.0.1" if host == "localhost" else host

    def _host_header(self, server: int, port: int) -> tuple[str, str]:
        """Return the header of a request to the address that the adapter gives."""
        host = self._addresses[server].rpartition(":")[0].rpartition("/")[2]
        return "host", f"{host or 'localhost'}:{port}"

    def find(self, address: str) -> tuple[int | None, int]:
        """Return the server at an address, and the port. A server may have more ports, as one for its clients."""
        end = host_and_port(address)
        if end is None:
            return self._on_unknown(address)
        if self._server.programs.running is not None:
            return self._server.number, self._server.programs.redirect(end)[1]
        target, port = self._find_known(*end) or self._on_unknown(address)
        self.has_called_later_server |= target is not None and target > self._server.number
        return target, port

    def _find_known(self, host: str, port: int) -> tuple[int | None, int] | None:
        me = self._server.number
        if (host, port) in self._ends:
            return self._ends.index((host, port)), port
        if (host, port) in self._unreachable:
            return None, -1
        hosts = [each for each, _ in self._ends]
        if hosts.count(host) == 1 and host != "localhost":
            return hosts.index(host), port
        if host == "localhost" and port in self.listeners:
            return me, port
        owners = self._server.shared.port_owners.get(port)
        if owners and port not in self.ports_of_servers:
            return me if me in owners else next(iter(owners)), port
        return None

    def _on_unknown(self, address: str) -> tuple[int | None, int]:
        self._server.refuse_wrong_port()
        return self._server.refuse(_mistakes.unknown_address(address, self._addresses))

    # -- calls that it gets --------------------------------------------------------

    def deliver(self, message: DeliverRequest) -> None:
        """Run the handler of another server's request."""
        server = self._server

        def answer(reply: AppReply, view: Any) -> None:
            if not server.cut:
                server.state.on_replied(message.method, view)
                data = _encode(reply)
                server.world.emit(
                    RpcReply(message.call, server.number, server.incarnation, data, packed_view(view))
                )

        name = f"{message.method} from S{message.source}"
        self._serve(*_decode_request(message.args), name, message, answer)

    def _serve(
        self,
        port: int,
        request: AppRequest,
        name: str,
        message: DeliverRequest | None,
        answer: Callable[[AppReply, Any], None],
    ) -> None:
        server, world, listener = self._server, self._server.world, self.listeners.get(port)
        if listener is None and port in server.sockets.ports:
            server.report(_mistakes.unsupported("a package of gRPC or HTTP to call a plain socket"))
        if listener is None or not _takes(listener, request):
            spawn(server, name, answer, AppReply(REFUSED), {"error": "connection refused"})
            return
        if request.verb != GRPC and "host" not in dict(request.headers):
            request = msgspec.structs.replace(
                request, headers=[self._host_header(server.number, port), *request.headers]
            )
        has_replied = False

        def reply(served: Served) -> None:
            nonlocal has_replied
            if not has_replied:
                has_replied = True
                answer(*served)

        def handle() -> Any:
            world.take_over(self._listening)
            if message is not None and world.recorder is not None:
                world.recorder.received(server, message.line)
            if message is not None and world.debugger is not None:
                world.debugger.before_handler(server.number, message.method, message.call)
            return listener.serve(request, reply)

        async def handle_in_loop() -> None:
            reply(await handle())

        if listener.loop is not None:
            listener.loop.begin(handle_in_loop(), name)
        else:
            task = world.kernel.spawn(
                lambda: reply(handle()), name=name, group=server.group, may_be_late=True
            )
            task.served = message is not None


def _takes(listener: Listener, request: AppRequest) -> bool:
    is_running = listener.loop is None or not listener.loop.is_closed()
    return is_running and (request.verb == GRPC) == (listener.grpc_methods is not None)
