"""The world of an app. It differs from the Python world in who takes a request, and in what is no verdict."""

from functools import partial
from typing import Any

from raftkit.contract import WATCHING_ADAPTER_FILE, Location
from raftkit.simulator import Task
from raftkit.worlds.app._machine import SharedFacts
from raftkit.worlds.app._server import AppServer
from raftkit.worlds.app._watched_server import WatchedServer
from raftkit.worlds.app.sockets import is_from_socket
from raftkit.worlds.messages import DeliverRequest, DeliverSegment, KillServer, Role, SetReach
from raftkit.worlds.python._world import PythonWorld


class AppWorld(PythonWorld):
    """A world whose servers run an app."""

    def __init__(self, location: Location, seed: str, **options: Any) -> None:
        super().__init__(location, seed, **options)
        machine = WatchedServer if location.path.name == WATCHING_ADAPTER_FILE else AppServer
        self._machines = {Role.RAFT: partial(machine, SharedFacts())}
        self._running: AppServer | None = None
        self._takers[DeliverRequest] = self._deliver
        self._takers[DeliverSegment] = self._deliver_segment
        self._takers[SetReach] = self._set_reach
        self.kernel.observe(self._before_step, self._after_step)
        self.kernel.on_polling = self._on_polling

    def _kill(self, message: KillServer) -> None:
        if isinstance(server := self._servers.get(message.server), AppServer):
            server.sockets.on_kill()  # first: the threads close their sockets as they end
        super()._kill(message)

    def _deliver(self, message: DeliverRequest) -> None:
        server = self._servers[message.target]
        assert isinstance(server, AppServer)
        (server.sockets.calls if is_from_socket(message) else server.network).deliver(message)

    def _deliver_segment(self, message: DeliverSegment) -> None:
        if isinstance(server := self._servers.get(message.server), AppServer):
            server.sockets.on_segment(message)

    def _set_reach(self, message: SetReach) -> None:
        if isinstance(server := self._servers.get(message.server), AppServer):
            server.links.set_reach(message.targets)

    def _before_step(self, task: Task) -> None:
        if isinstance(server := self._server_of(task), AppServer):
            self._running = server
            server.before_step(task)

    def _after_step(self, task: Task) -> None:
        server, self._running = self._running, None
        if server is not None:
            server.after_step(task)

    def _on_polling(self, task: Task) -> None:
        if self._running is not None:
            self._running.on_polling(task)

    def _allows(self, event: str, arguments: tuple[Any, ...]) -> bool:
        return event == "urllib.Request" or super()._allows(event, arguments)

    def _on_refused(self, what: str, call: str) -> None:
        if self._running is not None:
            self._running.on_refused(what, call)
