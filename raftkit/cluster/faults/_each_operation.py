"""Crashes a server before every save that differs in kind, once for each sort of loss.

ALICE (Pillai and others, OSDI 2014) and CrashMonkey (Mohan and others, OSDI 2018) cut a short workload at every place.
Most places of a Raft's workload repeat each other, so here a place is a pair: an operation, and the one before it.
"""

from collections import Counter
from collections.abc import Hashable
from dataclasses import dataclass, field
from random import Random
from typing import ClassVar

from raftkit.cluster import Cluster, ClusterTask, CrashPoint
from raftkit.cluster.faults._fault import End, Fault, OnEffect
from raftkit.cluster.faults._rare_events import Kind, kind_of_save
from raftkit.cluster.faults._server_faults import restart_and_connect
from raftkit.model import MS

DOWN_NS = 1 * MS
"""Short, so that the leader asks the server for what it has promised before a snapshot replaces that."""


@dataclass(frozen=True, kw_only=True)
class CrashAtEachOperation(Fault):
    """Crash servers at each new place, also while they recover, and restart them.

    Attributes:
        crashes: How many there have been at each place.
    """

    kind: ClassVar[str] = "crash_at_each_operation"

    crashes: Counter[Hashable] = field(default_factory=Counter)

    def begin(self, cluster: Cluster, random: Random, bite: OnEffect) -> End:
        """Watch all saves."""
        last: dict[int, Kind] = {}
        restarts: list[ClusterTask] = []

        def come_back(server: int, was_connected: bool) -> None:
            cluster.sleep(DOWN_NS)
            restart_and_connect(cluster, [(server, was_connected)])

        def watch(server: int, point: CrashPoint) -> None:
            if point is not CrashPoint.SAVING or not (
                cluster.is_alive(server) or cluster.is_starting(server)
            ):
                return
            save, losses = kind_of_save(cluster, server), cluster.folders.possible_losses(server)
            place = last.pop(server, None), save
            if (tried := self.crashes[place]) >= len(losses):
                last[server] = save
                return
            self.crashes[place] += 1
            bite(f"S{server} crashes just before it {save[0]}")
            restarts.append(cluster.spawn(come_back, server, cluster.is_connected(server), name="a restart"))
            cluster.folders.next_losses[server] = losses[tried]
            cluster.crash(server)

        def end() -> None:
            remove()
            for restart in restarts:
                restart.join()

        remove = cluster.points.watch(watch)
        return end
