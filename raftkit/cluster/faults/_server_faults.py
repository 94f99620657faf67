"""Faults of servers: crashes now or at a certain point, pauses, stalled services, wrong clocks and failing disks."""

from collections.abc import Callable
from random import Random
from typing import ClassVar

from raftkit.cluster import Cluster, CrashPoint
from raftkit.cluster.faults._injector import End, Fault, OnEffect
from raftkit.cluster.network import Link, SentMessage
from raftkit.model import machine_name
from raftkit.support.fields_only import fields_only


@fields_only
class CrashServers(Fault):
    """Crash servers, and start and connect them again at the end; short ones that follow each other are a storm."""

    kind: ClassVar[str] = "down"

    def begin(self, cluster: Cluster, random: Random, bite: OnEffect) -> End:
        """Crash those that run."""
        struck = [(each, cluster.is_connected(each)) for each in self.servers if cluster.is_alive(each)]
        for server, _ in struck:
            bite(f"S{server} crashes")
            cluster.crash(server)

        return lambda: restart_and_connect(cluster, struck)


def restart_and_connect(cluster: Cluster, struck: list[tuple[int, bool]]) -> None:
    """Start servers that are down; connect those that were."""
    for server, was_connected in struck:
        if cluster.is_alive(server):
            continue  # a step or another fault has restarted it
        cluster.restart(server)
        if was_connected:
            cluster.connect(server)


WHENS: dict[str, CrashPoint] = {
    "before_save": CrashPoint.SAVING,
    "after_save": CrashPoint.SAVED,
    "after_snapshot": CrashPoint.SNAPSHOT_SAVED,
    "before_reply": CrashPoint.REPLYING,
    "during_apply": CrashPoint.APPLYING,
}
"""Points at which a server may crash, by the names that suites use.

``before_save``: its disk loses what it was about to hold, and no other server learns of it. ``after_save``: the disk
has it, and nothing that follows happens. ``before_reply``: its reply is not sent, though what it speaks of was saved
since the last one. ``during_apply``: the service never takes the entry.
"""


@fields_only
class CrashAtPoint(Fault):
    """Crash the first of some servers that comes to a point, the nth time that one of them does.

    Attributes:
        when: One of ``WHENS``.
        nth: Which time, from 1.
        comes_back: Whether it is started and connected again at the end, instead of staying down.
    """

    kind: ClassVar[str] = "crash"

    when: str
    nth: int = 1
    comes_back: bool = False

    def begin(self, cluster: Cluster, random: Random, bite: OnEffect) -> End:
        """Lie in wait."""
        watch = _CrashPointWatcher(self, cluster, bite)
        watch.remove = cluster.points.watch(watch)

        def end() -> None:
            watch.remove()
            if self.comes_back:
                restart_and_connect(cluster, watch.struck)

        return end

    def is_spent(self, bites: int) -> bool:
        """Whether the server has crashed, and only a step of the suite starts it again."""
        return bites > 0 and not self.comes_back


class _CrashPointWatcher:
    """Counts how often servers come to a point, and crashes one there."""

    def __init__(self, fault: CrashAtPoint, cluster: Cluster, bite: OnEffect) -> None:
        self._fault = fault
        self._cluster = cluster
        self._bite = bite
        self._point = WHENS[fault.when]
        self._left = fault.nth
        self.struck: list[tuple[int, bool]] = []
        """Each server that it has crashed, and whether the server was connected."""
        self._have_saved: set[int] = set()
        self.remove: Callable[[], None] = lambda: None

    def __call__(self, server: int, point: CrashPoint) -> None:
        """A server has come to a point."""
        if server not in self._fault.servers:
            return
        is_there = point is self._point
        if self._point is CrashPoint.REPLYING:  # between a save and the reply that speaks of it
            is_there = is_there and server in self._have_saved
            self._note_save(server, point)
        if not is_there:
            return
        self._left -= 1
        if self._left == 0:
            self._bite(f"S{server} crashes, {self._fault.when.replace('_', ' ')}")
            self.struck.append((server, self._cluster.is_connected(server)))
            self._cluster.crash(server)

    def _note_save(self, server: int, point: CrashPoint) -> None:
        if point is CrashPoint.SAVED:
            self._have_saved.add(server)
        elif point is CrashPoint.REPLYING:
            self._have_saved.discard(server)


@fields_only
class Freeze(Fault):
    """Let processes stand still: no thread of theirs runs, their clocks move on, and all that reaches them waits.

    What was due meanwhile is due at once when they go on. It bites when a message has to wait.
    """

    kind: ClassVar[str] = "freeze"

    def begin(self, cluster: Cluster, random: Random, bite: OnEffect) -> End:
        """Stop them."""
        for server in self.servers:
            cluster.freeze(server)
        remove = cluster.network.rules.add(_FrozenTraffic(frozenset(self.servers), cluster.n, bite))

        def end() -> None:
            remove()
            for server in self.servers:
                cluster.thaw(server)

        return end


class _FrozenTraffic:
    """Sees messages that reach those who stand still, and lets them pass."""

    def __init__(self, servers: frozenset[int], n: int, bite: OnEffect) -> None:
        self._n = n
        self._servers = servers
        self._bite = bite

    def on_sent(self, message: SentMessage) -> None:
        """Leave it alone."""

    def on_arrival(self, link: Link) -> str:
        """Let it in."""
        if link[1] in self._servers:
            self._bite(f"a message from {machine_name(link[0], self._n)} to S{link[1]} has to wait")
        return ""


@fields_only
class SkewClocks(Fault):
    """Set servers' clocks wrong; a restart does not fix them. It counts as effective at once: harm shows later.

    Attributes:
        ahead_ns: How far the clock on the wall jumps; back, below 0. Clocks of the other kind do not jump.
        drift_ppm: How many microseconds all their clocks gain a second, or lose, and with them whatever waits.
    """

    kind: ClassVar[str] = "clock"

    ahead_ns: int = 0
    drift_ppm: int = 0

    def begin(self, cluster: Cluster, random: Random, bite: OnEffect) -> End:
        """Set them wrong."""
        for server in self.servers:
            cluster.set_clock(server, ahead_ns=self.ahead_ns, drift_ppm=self.drift_ppm)
            bite(f"the clocks of S{server} are skewed")

        def end() -> None:
            for server in self.servers:
                cluster.set_clock(server)

        return end


MOST_SAVES = 1_000_000
"""More saves than any test has: a fault with a smaller chance never strikes."""


@fields_only
class FailDisks(Fault):
    """Let saves raise OSError: nothing of them is kept, and the server knows.

    It may raise the error, and goes down as in a crash; or go on, but must not promise anything that it could not
    save. A server that went down is started and connected again at the end.

    Attributes:
        nth: Each server's nth save from the beginning, and no other; None for a chance.
        chance: The share of saves that fail, 0 to 1; unused with ``nth``.
        is_partial: Whether a failing write to a file first writes a part of its data, which is kept.
    """

    kind: ClassVar[str] = "disk_error"

    nth: int | None = None
    chance: float = 1.0
    is_partial: bool = False

    def begin(self, cluster: Cluster, random: Random, bite: OnEffect) -> End:
        """Let disks fail from now on."""
        struck: dict[int, bool] = {}

        def watch(server: int, point: CrashPoint) -> None:
            if point is not CrashPoint.FAILED or server not in self.servers:
                return
            bite(f"S{server} cannot save")
            struck.setdefault(server, cluster.is_connected(server))
            if self.nth is None:
                cluster.fail_save(server, self._next(random), is_partial=self.is_partial)

        remove = cluster.points.watch(watch)
        for server in self.servers:
            cluster.fail_save(server, self._next(random), is_partial=self.is_partial)

        def end() -> None:
            remove()
            for server in self.servers:
                cluster.fail_save(server, -1)
            restart_and_connect(cluster, list(struck.items()))

        return end

    def _next(self, random: Random) -> int:
        """How many saves go well before one fails."""
        if self.nth is not None:
            return self.nth - 1
        good = 0
        while good < MOST_SAVES and random.random() >= self.chance:
            good += 1
        return good


@fields_only
class FailSnapshotReads(Fault):
    """Let reads of the saved snapshot raise OSError. A server that goes down over that comes back at the end."""

    kind: ClassVar[str] = "unreadable_snapshot"

    def begin(self, cluster: Cluster, random: Random, bite: OnEffect) -> End:
        """Let reads fail from now on."""
        struck: dict[int, bool] = {}

        def watch(server: int, point: CrashPoint) -> None:
            if point is CrashPoint.UNREADABLE and server in self.servers:
                bite(f"S{server} cannot read its snapshot")
                struck.setdefault(server, cluster.is_connected(server))

        remove = cluster.points.watch(watch)
        for server in self.servers:
            cluster.fail_reads(server, begins=True)

        def end() -> None:
            remove()
            for server in self.servers:
                cluster.fail_reads(server, begins=False)
            restart_and_connect(cluster, list(struck.items()))

        return end


@fields_only
class StallServices(Fault):
    """Keep services from taking what their Rafts apply, as during a long write. It bites when a message waits."""

    kind: ClassVar[str] = "stall"

    def begin(self, cluster: Cluster, random: Random, bite: OnEffect) -> End:
        """Stop them."""

        def watch(server: int, point: CrashPoint) -> None:
            if point is CrashPoint.APPLYING and server in self.servers:
                bite(f"a message for the service of S{server} has to wait")

        remove = cluster.points.watch(watch)
        for server in self.servers:
            cluster.stall(server, begins=True)

        def end() -> None:
            remove()
            for server in self.servers:
                cluster.stall(server, begins=False)

        return end
