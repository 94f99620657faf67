"""Crashes a server before every save that differs in kind, once for each sort of loss.

ALICE (Pillai and others, OSDI 2014) and CrashMonkey (Mohan and others, OSDI 2018) cut a short workload at every place.
Most places of a Raft's workload repeat each other, so here a place is a pair: an operation, and the one before it.

Some bugs need more than one crash. A crash in a compaction leaves a temporary file, and recovery ignores it. The next
compaction appends to that file, and only a restart before the third compaction reads the result. So with ``again``, a
server gets through the interrupted save at its second attempt, and crashes before the third. That is the latest
moment, so the server has made the most promises that rest on the result.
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
SPARED_SAVES = 40
"""Enough for two snapshots of a test that takes one every few entries. Some saves never happen again."""


@dataclass(slots=True)
class _SecondAttempt:
    """Follows a server that has crashed before a save. No new place crashes it meanwhile: that could hide the harm."""

    interrupted: Kind
    is_repeated: bool = False
    saves: int = 0

    def ends_at(self, save: Kind) -> bool:
        """Count a save of the server, and return whether it should crash before this one."""
        is_third_attempt = self.is_repeated and save == self.interrupted
        self.is_repeated |= save == self.interrupted
        self.saves += 1
        return is_third_attempt or self.saves > SPARED_SAVES


@dataclass(frozen=True, kw_only=True)
class CrashAtEachOperation(Fault):
    """Crash servers at each new place, also while they recover, and restart them. No ``servers`` means all.

    Attributes:
        again: Whether a server that has crashed at a kind of save crashes again when it comes there the third time.
        crashes: How many there have been at each place.
    """

    kind: ClassVar[str] = "crash_at_each_operation"

    again: bool = False
    crashes: Counter[Hashable] = field(default_factory=Counter)

    def begin(self, cluster: Cluster, random: Random, bite: OnEffect) -> End:
        """Watch all saves."""
        last: dict[int, Kind] = {}
        restarts: list[ClusterTask] = []
        attempts: dict[int, _SecondAttempt] = {}

        def come_back(server: int, was_connected: bool) -> None:
            cluster.sleep(DOWN_NS)
            restart_and_connect(cluster, [(server, was_connected)])

        def crash(server: int, text: str) -> None:
            bite(text)
            restarts.append(cluster.spawn(come_back, server, cluster.is_connected(server), name="a restart"))
            cluster.crash(server)

        def watch(server: int, point: CrashPoint) -> None:
            if point is not CrashPoint.SAVING or not (
                cluster.is_alive(server) or cluster.is_starting(server)
            ):
                return
            if self.servers and server not in self.servers:
                return
            save, losses = kind_of_save(cluster, server), cluster.folders.possible_losses(server)
            place = last.pop(server, None), save
            attempt = attempts.get(server)
            if attempt is None and (tried := self.crashes[place]) < len(losses):
                self.crashes[place] += 1
                if self.again and not cluster.is_starting(server):
                    attempts[server] = _SecondAttempt(save)
                cluster.folders.next_losses[server] = losses[tried]
                crash(server, f"S{server} crashes just before it {save[0]}")
            elif attempt is not None and attempt.ends_at(save):
                del attempts[server]
                self.crashes["again"] += 1  # the server may now come to new places
                crash(server, f"S{server} crashes again, just before it {save[0]}")
            else:
                last[server] = save

        def end() -> None:
            remove()
            for restart in restarts:
                restart.join()

        remove = cluster.points.watch(watch)
        return end
