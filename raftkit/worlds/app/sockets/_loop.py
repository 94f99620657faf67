"""An app's event loop. asyncio's own transports, servers and streams run on the simulated sockets."""

import asyncio
from asyncio import base_events, selector_events
from selectors import SelectorKey
from typing import TYPE_CHECKING, Any, NoReturn
from weakref import WeakValueDictionary, ref

from raftkit.simulator import ModuleSpace
from raftkit.simulator.stand_ins import SimLoop
from raftkit.worlds.app import _mistakes
from raftkit.worlds.app.packages.seams import replaces, use_servers_module
from raftkit.worlds.app.sockets._connection import Connection
from raftkit.worlds.app.sockets._select import SocketSelector

if TYPE_CHECKING:
    from raftkit.worlds.app._server import AppServer

_SelectorLoop: Any = selector_events.BaseSelectorEventLoop
_Reader: Any = asyncio.StreamReader
_set_transport, _after_read = _Reader.set_transport, _Reader._maybe_resume_transport
use_servers_module(base_events, "socket")


class _LoopSelector(SocketSelector):
    """Adds sockets to the wait of a simulated loop."""

    def __init__(self, waiter: Any) -> None:
        super().__init__()
        self._waiter, self.wake = waiter, waiter.wake

    @property
    def task(self) -> Any:
        return self._waiter.task

    def on_change(self) -> None:
        if self.task is not None:
            self.wake()

    def select(self, timeout: float | None = None) -> list[tuple[SelectorKey, int]]:
        self._waiter.select(0 if timeout == 0 or self.ready() else timeout)
        return self.ready()


class AppLoop(SimLoop):
    """A simulated loop that has the methods of asyncio's selector loop, too."""

    _selector: Any

    def __init__(self, space: ModuleSpace) -> None:
        super().__init__(space)
        self._selector = _LoopSelector(self._selector)
        self._transports: WeakValueDictionary[int, Any] = WeakValueDictionary()

    async def getaddrinfo(self, host: Any, port: Any, **options: int) -> Any:
        """Look up an address; that needs no thread here."""
        return self._space.import_module("socket").getaddrinfo(host, port, **options)

    def _make_datagram_transport(self, sock: Any, protocol: Any, *args: Any, **options: Any) -> Any:
        self._space.app.on_listening(self, protocol)  # it may be the node, and nothing else may hold it
        return _SelectorLoop._make_datagram_transport(self, sock, protocol, *args, **options)

    def _make_ssl_transport(self, *_: Any, **__: Any) -> NoReturn:
        server: AppServer = self._space.app
        server.refuse(_mistakes.unsupported("TLS"))


# Inheriting would not do: SimLoop refuses the public methods, and the selector loop's constructor opens a real pipe.
for _name in (
    *(vars(_SelectorLoop).keys() - vars(AppLoop).keys() - {"close", "_write_to_self"}),
    *("connect_accepted_socket", "create_connection", "create_datagram_endpoint", "create_server"),
):
    if not _name.startswith("__"):
        setattr(AppLoop, _name, getattr(_SelectorLoop, _name))


@replaces(_Reader, "set_transport")
def _read_one_message_ahead(server: "AppServer", reader: Any, transport: Any) -> None:
    """Two messages must not meet in the buffer of a stream either, unless the app waits for more."""
    _set_transport(reader, transport)
    connection, weak = server.sockets.endpoints.get(getattr(transport, "_sock_fd", -1)), ref(reader)
    if isinstance(connection, Connection):
        reader._raftkit_connection = connection
        connection.is_buffer_full = lambda: bool((each := weak()) and each._buffer and each._waiter is None)


@replaces(_Reader, "_maybe_resume_transport")
def _note_reader(server: "AppServer", reader: Any) -> None:
    """Each read of a stream ends with this call, in the task that gets the message."""
    _after_read(reader)
    if hasattr(reader, "_raftkit_connection"):
        reader._raftkit_connection.note_reader()
