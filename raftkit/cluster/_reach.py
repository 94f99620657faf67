"""Tells each server of an app what an attempt to connect to the others would meet.

An app can ask that without sending anything, as by gRPC's ``channel_ready``. And which of its timeouts ends a call
depends on whether the call has got a connection.
"""

from raftkit.cluster._server_state import ServerRecord
from raftkit.cluster.network import Network
from raftkit.worlds import World
from raftkit.worlds.messages import Reach, SetReach


class ReachReporter:
    """Sends a ``SetReach`` to each running server whenever the network changes."""

    def __init__(self, network: Network, world: World, servers: list[ServerRecord]) -> None:
        self._network, self._world, self._servers = network, world, servers
        self._told: dict[int, SetReach] = {}
        self._have_started: set[int] = set()
        network.on_change = network.rules.on_change = self._tell_changes

    def message_for(self, server: int) -> SetReach:
        """Return what a server must know now. The caller sends it."""
        targets = tuple(self._reach(server, target) for target in range(len(self._servers)))
        self._told[server] = SetReach(server, targets)
        return self._told[server]

    def _tell_changes(self) -> None:
        self._have_started.update(filter(self._network.is_up, range(len(self._servers))))
        for server, told in self._told.items():
            if self._servers[server].runs and (message := self.message_for(server)) != told:
                self._world.send(message)

    def _reach(self, source: int, target: int) -> Reach:
        # A test starts each server only when the one before is up, so none may have to wait for a later one.
        if target not in self._have_started:
            return Reach.OPEN
        if not self._network.is_up(target):
            return Reach.REFUSED
        return Reach.CUT if self._network.is_cut(source, target) else Reach.OPEN
