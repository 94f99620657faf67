"""The clerks of one test: starts their calls, waits for them, and checks the service by what they saw."""

from collections.abc import Callable, Sequence
from random import Random

from raftkit.cluster import Cluster, ClusterTask
from raftkit.cluster.clerks._calls import CallKind, Calls
from raftkit.cluster.clerks._every_server import GetState, ServerTour
from raftkit.cluster.clerks._failures import never_returned, not_linearizable
from raftkit.cluster.clients import search_history
from raftkit.contract import DataModel
from raftkit.errors import RunFailed
from raftkit.linearizability import Register, check_versions
from raftkit.model import MS, SECOND
from raftkit.simulator import random_stream

PATIENCE_NS = 20 * SECOND
"""How long a call may take without faults: a few elections, and a clerk's timeout at each server."""
LOOK_NS = 10 * MS
QUIET_NS = 2 * SECOND
WRITE_EVERY_NS = 200 * MS
"""After a test has waited ``QUIET_NS`` for a call, another clerk writes this often. The lab allows a handler to wait
until another command takes its index."""
STATE_FACTOR = 8
"""The lab's bound on the saved state, in times of the limit that the service is given."""
TRIM_NS = 5 * SECOND
"""How long servers may take to catch up and to trim their logs."""
MIX = {CallKind.GET: 40, CallKind.APPEND: 50, CallKind.PUT: 5, CallKind.REFUSED: 5}


class Clerks:
    """The clerks of a cluster, numbered from 0. Steps cannot use the last one: it makes the calls of the checks."""

    def __init__(self, cluster: Cluster, model: DataModel, seed: str) -> None:
        self._cluster = cluster
        self._seed = seed
        self._calls = Calls(cluster, model)
        self._tasks: dict[int, ClusterTask] = {}
        self._is_stopping = False
        self._rounds = 0
        self._judged = -1
        self.count = cluster.options.clerks - 1

    def is_busy(self, clerk: int) -> bool:
        """Whether a clerk has work; it makes one call at a time."""
        return clerk in self._tasks and not self._tasks[clerk].done

    def call(self, clerk: int, kind: CallKind, key: str, *, wait: bool, size: int = 0) -> None:
        """Make one call through an idle clerk.

        Raises:
            RunFailed: It does not return in time.
        """
        self._begin(clerk, self._calls.make, clerk, kind, key, size)
        if wait:
            self._wait([clerk], writer=0 if clerk == self.count else self.count)

    def start(self, clerks: Sequence[int], keys: int, pause_ns: tuple[int, int]) -> None:
        """Let idle clerks make random calls until :meth:`check`."""
        self._rounds += 1
        for clerk in clerks:
            rng = random_stream(f"{self._seed}/clerk {clerk}/{self._rounds}")
            self._begin(clerk, self._work, clerk, keys, pause_ns, rng)

    def limit(self, clerk: int, servers: Sequence[int]) -> None:
        """Let a clerk reach only these servers."""
        self._cluster.network.limit(self._cluster.n + clerk, servers)

    def check(self, snapshot_bytes: int | None) -> None:
        """Stop the clerks of a cluster without faults. Check that calls return, the sizes, and the value of each key.

        Raises:
            RunFailed: A check has failed.
        """
        for clerk in range(self.count):
            self.limit(clerk, range(self._cluster.n))
        self._is_stopping = True
        self._wait(range(self.count), writer=self.count)
        self._wait([self.count], writer=None)
        self._is_stopping = False
        self.judge()
        self._check_sizes(snapshot_bytes)
        self._read_all()

    def check_every_server(self, get_state: GetState) -> None:
        """After :meth:`check`, read each key at each server. A server that does not become leader gets a warning.

        Raises:
            RunFailed: A call does not return, or the history is not linearizable.
        """

        def write() -> None:
            if not self.is_busy(0):
                self.call(0, CallKind.PUT, "other", wait=False)

        for server in ServerTour(self._cluster, get_state, write, self._read_all).run():
            self._cluster.warn(f"the state of server {server} was not read, because it did not become leader")
        self._wait([0], writer=self.count)
        self.judge()

    def _read_all(self) -> None:
        for key in list(self._calls.versions):
            self.call(self.count, CallKind.GET, key, wait=True)
        self._wait([0], writer=None)
        self.judge()

    def judge(self) -> None:
        """Check that the history so far is linearizable. Open calls may or may not have taken effect.

        Raises:
            RunFailed: It is not, or the search has not finished.
        """
        history = self._calls.history
        answered = sum(each.returned_ns is not None for each in history)
        if answered == self._judged:
            return
        self._judged = answered
        found = check_versions(history) if self._calls.has_versions else search_history(history, Register())
        if found is not None:
            raise not_linearizable(found, history)

    def _begin(self, clerk: int, work: Callable[..., None], *args: object) -> None:
        assert not self.is_busy(clerk)
        self._tasks[clerk] = self._cluster.spawn(work, *args, name=f"clerk {clerk}")

    def _work(self, clerk: int, keys: int, pause_ns: tuple[int, int], rng: Random) -> None:
        while True:
            self._cluster.sleep(rng.randint(*pause_ns))
            if self._is_stopping:
                return
            # A request that follows another at once finds the servers still busy with the first.
            for kind in rng.choices(list(MIX), list(MIX.values()), k=rng.choice((1, 1, 2, 3))):
                key = f"k{rng.randrange(keys)}"
                if kind is CallKind.REFUSED and not self._calls.versions.get(key):
                    kind = CallKind.GET
                if not self._is_stopping:
                    self._calls.make(clerk, kind, key)

    def _wait(self, clerks: Sequence[int], *, writer: int | None) -> None:
        """Wait until these clerks are idle. If that takes long, ``writer`` makes writes meanwhile."""
        cluster, began_ns = self._cluster, self._cluster.now_ns
        for clerk in clerks:
            while self.is_busy(clerk) and not self._tasks[clerk].join(WRITE_EVERY_NS):
                if cluster.now_ns >= max(began_ns, cluster.slowness.until_ns) + PATIENCE_NS:
                    self._check_overdue(clerks)
                if writer is not None and cluster.now_ns >= began_ns + QUIET_NS and not self.is_busy(writer):
                    self.call(writer, CallKind.PUT, "other", wait=False)

    def _check_overdue(self, clerks: Sequence[int]) -> None:
        history, now_ns = self._calls.history, self._cluster.now_ns
        numbers = [n for n, each in enumerate(history) if each.returned_ns is None and each.client in clerks]
        if numbers and history[numbers[0]].called_ns <= now_ns - PATIENCE_NS:
            self.judge()  # a wrong answer says more than a missing one
            raise never_returned(history, numbers, now_ns, PATIENCE_NS)

    def _check_sizes(self, snapshot_bytes: int | None) -> None:
        cluster, limit = self._cluster, self._cluster.options.max_state

        def largest(part: int) -> tuple[int, int]:
            server = max(range(cluster.n), key=lambda each: len(cluster.disk(each)[part]))
            return server, len(cluster.disk(server)[part])

        until_ns = cluster.now_ns + TRIM_NS
        while limit > 0 and cluster.largest_saved_state() > STATE_FACTOR * limit:
            if cluster.now_ns >= until_ns:
                server, size = largest(0)
                most = f"at most {STATE_FACTOR * limit:,}"
                raise RunFailed.of(
                    "ServiceStateTooLarge",
                    f"server {server} has saved {size:,} bytes of Raft state, but {most} are allowed",
                    expected=f"{most} bytes: the service takes a snapshot when the state nears the limit",
                    observed=f"{size:,} bytes, {TRIM_NS // SECOND} s after the last call has returned",
                    servers=[server],
                )
            cluster.sleep(LOOK_NS)
        if snapshot_bytes is not None and largest(1)[1] > snapshot_bytes:
            # The snapshot holds more than the keys and one record for each clerk.
            server, size = largest(1)
            raise RunFailed.of(
                "SnapshotTooLarge",
                f"server {server} has saved a snapshot of {size:,} bytes, but the limit is {snapshot_bytes:,}",
                expected=f"at most {snapshot_bytes:,} bytes for the few short keys and values of this test",
                observed=f"{size:,} bytes",
                servers=[server],
            )
