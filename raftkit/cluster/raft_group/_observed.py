"""A Raft group below a key/value service of the user's. The world reports what passes between service and Raft.

The reports become the events of the harness's own service, and get the same checks. The bytes of a snapshot are the
service's own, so only their index, size and checksum are known.
"""

from collections.abc import Sequence
from typing import Any
from zlib import crc32

from raftkit.cluster import Cluster
from raftkit.cluster.raft_group._group import RaftGroup
from raftkit.cluster.raft_group._service import ServiceOptions
from raftkit.course.testers import ApplyFault
from raftkit.errors import RunFailed
from raftkit.oracles.shared.applied_in_order import check_snapshot
from raftkit.trace import Applied, Restored, SnapshotApplied, SnapshotTaken, Started, decode_for_display
from raftkit.worlds.messages import ApplySeen, SnapshotSeen, StartSeen


class ObservedGroup(RaftGroup):
    """Servers that each run a key/value server on a Raft."""

    def __init__(self, cluster: Cluster, members: Sequence[int], options: ServiceOptions) -> None:
        super().__init__(cluster, members, options)
        self.logs.checks_offers = False  # a command may be applied before its start() is reported
        for server in members:
            cluster.set_service(server, self._observe)

    def fate_of_gap(self) -> None:
        """Leave it unknown: the world reports only what a service has taken."""

    def _observe(self, server: int, incarnation: int) -> "_ObservedService":
        service = self._services[server] = _ObservedService(self, server, incarnation, self._options)
        return service


class _ObservedService:
    """Follows the service above one incarnation of a server.

    The course's tests of a service do not look at ``applyCh``. Where raftkit allows old commands, it allows old
    snapshots, too: the service must ignore both.
    """

    def __init__(self, group: ObservedGroup, server: int, incarnation: int, options: ServiceOptions) -> None:
        self._group = group
        self._cluster = group.cluster
        self._server = server
        self._incarnation = incarnation
        self._options = options
        self._is_loose = options.is_as_course or ApplyFault.OLD_COMMAND in options.tester.allows
        self._last_snapshot = 0
        self._restored = self._saved_indexes()
        """The indexes at which the saved snapshot may end, until the first command shows which it is."""
        self.last_applied = min(self._restored, default=0)
        self.commands: list[Any] = []
        self.waiting: list[Any] = []
        if len(self._restored) == 1:
            self._restore(self.last_applied)

    def offer(self, message: StartSeen | ApplySeen | SnapshotSeen) -> None:
        """Take a report of the world."""
        if isinstance(message, SnapshotSeen):
            self._on_snapshot_taken(message)
        elif isinstance(message, ApplySeen):
            if message.command is None:
                self._on_snapshot_applied(message)
            else:
                self._on_applied(message.index, decode_for_display(message.command))
        elif message.is_accepted:  # the reply to the clerk shows a refusal
            command = decode_for_display(message.command)
            self._cluster.trace.emit(
                Started(self._cluster.now_ns, self._server, command, message.index, message.term, True)
            )

    def on_made(self) -> None:
        """Do nothing: the user's service reads the saved snapshot itself."""

    def on_snapshot_shrunk(self, old: bytes, new: bytes) -> None:
        """Do nothing: only the user's service can read its snapshots."""

    def resume(self) -> None:
        """Do nothing: the world ends a stall of this service."""

    def stop(self) -> None:
        """Do nothing: the world ends the service."""

    def _saved_indexes(self) -> set[int]:
        snapshot, known = self._cluster.disk(self._server)[1], self._group.logs.snapshot_indexes
        if not snapshot:
            return set()
        return set(known.get(crc32(snapshot)) or {0}.union(*known.values()))  # a Raft may wrap the bytes

    def _restore(self, index: int) -> None:
        self.last_applied, self._restored = index, set()
        if index:
            self._cluster.trace.emit(Restored(self._cluster.now_ns, self._server, self._incarnation, index))

    def _on_applied(self, index: int, command: Any) -> None:
        if index - 1 in self._restored:
            self._restore(index - 1)
        if self._is_loose and index <= self.last_applied:
            if index > 0:
                self._group.logs.check_command(self._server, index, command)
            return
        self._cluster.trace.emit(
            Applied(self._cluster.now_ns, self._server, self._incarnation, index, command)
        )
        self._group.logs.record(self._server, index, command, self.last_applied)
        self.last_applied = index

    def _on_snapshot_applied(self, seen: ApplySeen) -> None:
        if seen.index == 0 or (self._is_loose and seen.index < self.last_applied):
            return
        self._cluster.trace.emit(
            SnapshotApplied(
                self._cluster.now_ns,
                self._server,
                self._incarnation,
                seen.index,
                None if "SnapshotTerm int" in self._cluster.lacking_fields else seen.term,
                None if "Snapshot []byte" in self._cluster.lacking_fields else seen.snapshot_size,
            )
        )
        check_snapshot(self._server, seen.index, self.last_applied)
        self.last_applied, self._restored = seen.index, set()

    def _on_snapshot_taken(self, seen: SnapshotSeen) -> None:
        if not self._options.snapshots:
            raise _unwanted_snapshot(seen)
        if seen.index > max([self.last_applied, *self._restored]):
            raise _snapshot_ahead(seen, self.last_applied)
        self._group.logs.snapshot_indexes.setdefault(seen.checksum, set()).add(seen.index)
        if seen.index > self._last_snapshot:  # a service may offer the same snapshot many times
            self._last_snapshot = seen.index
            self._cluster.trace.emit(SnapshotTaken(self._cluster.now_ns, self._server, seen.index, seen.size))


def _unwanted_snapshot(seen: SnapshotSeen) -> RunFailed:
    return RunFailed.of(
        "UnwantedSnapshot",
        f"server {seen.server} takes a snapshot, although its limit for the Raft state is -1",
        expected="no snapshot: -1 means that there is no limit",
        observed=f"a snapshot up to index {seen.index}",
        advice="check for -1 before you compare the size of the Raft state with the limit",
        servers=[seen.server],
    )


def _snapshot_ahead(seen: SnapshotSeen, last_applied: int) -> RunFailed:
    return RunFailed.of(
        "SnapshotAhead",
        f"server {seen.server} takes a snapshot up to index {seen.index}, which its service has not applied",
        expected="the index of the last command that the snapshot contains (Raft §7)",
        observed=f"its Raft has applied the log only up to index {last_applied}",
        advice="use the index of the last ApplyMsg that the service has executed, not one that start() has returned",
        servers=[seen.server],
    )
