"""Crashes a server at every save that differs in kind, once for each sort of loss, and makes a snapshot arrive late.

ALICE (Pillai and others, OSDI 2014) and CrashMonkey (Mohan and others, OSDI 2018) cut a short workload at every place.
Most places of a Raft's workload repeat each other, so here a place is a pair: an operation, and the one before it.

Some bugs need more than one crash. A crash in a compaction leaves a temporary file, and recovery ignores it. The next
compaction appends to that file, and only a restart before the third compaction reads the result. So with ``again``, a
server gets through the interrupted save at its second attempt, and crashes before the third. That is the latest
moment, so the server has made the most promises that rest on the result.
"""

from collections import Counter
from collections.abc import Hashable
from dataclasses import field
from random import Random
from typing import ClassVar

import msgspec

from raftkit.cluster import Cluster, ClusterTask, CrashPoint
from raftkit.cluster.faults._injector import End, Fault, OnEffect
from raftkit.cluster.faults._rare_events import Kind, kind_of_save
from raftkit.cluster.faults._server_faults import restart_and_connect
from raftkit.cluster.network import RpcCall
from raftkit.model import MS, SECOND
from raftkit.model.evidence import SaveCrash
from raftkit.support.fields_only import fields_only
from raftkit.trace.messages import MessageKind, kind_of
from raftkit.worlds.messages import SaveDone

DOWN_NS = 1 * MS
"""Short, so that the leader asks the server for what it has promised before a snapshot replaces that."""
ALONE_NS = 1000 * MS
"""Longer than most election timeouts."""
VARYING_BYTES = 8
"""A state can shrink by so much without losing an entry, as when a vote for "nobody" becomes a number."""
SPARED_SAVES = 40
"""Enough for two snapshots of a test that takes one every few entries. Some saves never happen again."""


class _SecondAttempt(msgspec.Struct):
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


@fields_only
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


@fields_only
class CrashAfterEachSave(CrashAtEachOperation):
    """Crash servers right after each new kind of save, and restart them.

    A save that shortens the log or brings a snapshot gets a second crash, after which the server is alone for a while.
    It then stands for election with what it has restored, before a leader can repair that.
    """

    def begin(self, cluster: Cluster, random: Random, bite: OnEffect) -> End:
        """Watch all saves."""
        watcher = _SaveWatcher(self, cluster, bite)
        remove, cluster.network.holds = cluster.points.watch(watcher), watcher.late_snapshot.holds

        def end() -> None:
            remove()
            for restart in watcher.restarts:
                restart.join()
            cluster.network.holds = None
            watcher.late_snapshot.release()

        return end


class _SaveWatcher:
    def __init__(self, fault: CrashAfterEachSave, cluster: Cluster, bite: OnEffect) -> None:
        self._fault, self._cluster, self._bite = fault, cluster, bite
        self._saves: dict[int, tuple[Kind, bool]] = {}
        """By server: its latest, and whether that has cut the log."""
        self.late_snapshot = LateSnapshot(cluster)
        self._alone: set[int] = set()
        self.restarts: list[ClusterTask] = []

    def __call__(self, server: int, point: CrashPoint) -> None:
        cluster, save = self._cluster, self._cluster.points.output
        is_running = cluster.is_alive(server) or cluster.is_starting(server)
        if not is_running or server in self._alone or server not in (self._fault.servers or (server,)):
            return
        if point is CrashPoint.SAVING:
            state, snapshot = cluster.disk(server)
            is_shorter = type(save) is SaveDone and len(save.state) < len(state) - VARYING_BYTES
            if has_new_snapshot := type(save) is SaveDone and save.snapshot not in (None, snapshot):
                self.late_snapshot.count_snapshot(server)
            self._saves[server] = kind_of_save(cluster, server), is_shorter or has_new_snapshot
        elif point is CrashPoint.SAVED:
            self._crash_if_new(server, save.site if type(save) is SaveDone else "")

    def _crash_if_new(self, server: int, site: str) -> None:
        cluster, points, crashes = self._cluster, self._cluster.points, self._fault.crashes
        (kind, cuts_log), gets_old_request = self._saves[server], self.late_snapshot.is_overtaken_at(server)
        place = site, kind, bool(cluster.disk(server)[1]), cuts_log and gets_old_request
        if crashes[place] >= (2 if cuts_log else 1):
            return
        crashes[place] += 1
        if crashes[place] == 2:
            self._alone.add(server)
            gets_old_request = False
        if self.late_snapshot.is_from(server):
            self.late_snapshot.release()  # onto a link that is cut by then: labrpc delivers nothing for the dead
        # A server that is spared is treated alike otherwise: the old request alone may be what a failure needs.
        self.restarts.append(
            cluster.spawn(
                self._come_back, server, cluster.is_connected(server), gets_old_request, name="a restart"
            )
        )
        if points.only_sites is None or site in points.only_sites:
            self._bite(f"S{server} crashes just after a save")
            points.crashes.append(SaveCrash(server, cluster.now_ns, site, gets_old_request))
            cluster.crash(server)
        else:
            cluster.disconnect(server)

    def _come_back(self, server: int, was_connected: bool, gets_old_request: bool) -> None:
        cluster = self._cluster
        cluster.sleep(DOWN_NS)
        restart_and_connect(cluster, [(server, False)])
        if server in self._alone:
            cluster.sleep(ALONE_NS)
            self._alone.discard(server)
        if was_connected:
            cluster.connect(server)
        if gets_old_request:
            self.late_snapshot.release()


# This part holds an InstallSnapshot back, so that it reaches a server which has restarted from a newer snapshot.
#
# Such a server may not yet have the commit index that tells it that the request is old. Like labrpc, this repeats no
# request. So a leader that sends only one at a time is never overtaken by itself.

LONGEST_NS = 2 * SECOND
REST_NS = 3 * SECOND
"""From one held request to the next. A leader that waits for each answer gets its snapshots through in between."""
OVERTAKING_SNAPSHOTS = 2
"""The receiver's first new snapshot is mostly the leader's retry, which is no newer than the held one."""


class LateSnapshot:
    """At most one request is held at a time."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._held: RpcCall | None = None
        self._snapshots_since = 0
        self._rests_until_ns = 0

    def holds(self, call: RpcCall) -> bool:
        """Decide on a request that has just been sent."""
        kind, now_ns = kind_of(call.title), self._cluster.now_ns
        if kind is MessageKind.REQUEST_VOTE:
            self.release()  # after an election, its old term would give it away
        if kind is not MessageKind.INSTALL_SNAPSHOT or now_ns < self._rests_until_ns:
            return False
        if self._may_rely_on_order(call):
            return False
        self._held, self._snapshots_since, self._rests_until_ns = call, 0, now_ns + REST_NS
        self._cluster.kernel.call_at(now_ns + LONGEST_NS, self.release)
        return True

    def count_snapshot(self, server: int) -> None:
        """Note that a server saves a new snapshot."""
        if self._held and self._held.target == server:
            self._snapshots_since += 1

    def is_overtaken_at(self, server: int) -> bool:
        """Whether the held request is for this server, and is likely to be older than its snapshot."""
        is_receiver = self._held is not None and self._held.target == server
        return is_receiver and self._snapshots_since >= OVERTAKING_SNAPSHOTS

    def is_from(self, server: int) -> bool:
        """Whether this server has sent the held request."""
        return self._held is not None and self._held.source == server

    def release(self) -> None:
        """Let the held request go on, if there is one."""
        if self._held:
            self._cluster.network.release(self._held)
            self._held = None

    def _may_rely_on_order(self, call: RpcCall) -> bool:
        """An app keeps the order by connections, and an adapter by stamps. Neither outlasts a restart."""
        return self._cluster.options.is_app or (type(call.shown) is dict and "stamp" in call.shown)
