"""The service above each server: it takes what is applied, and in 2D makes snapshots.

One task for each incarnation reads the apply channel. Because it calls ``snapshot`` itself, it takes no
further message until that call has returned, just as in the lab: an implementation that holds a lock
over ``apply_ch.put`` which its ``snapshot`` needs stands still here.
"""

from collections import deque
from collections.abc import Callable
from typing import Any

import msgspec

from raftkit.cluster import Cluster
from raftkit.cluster.raft_group._applied_logs import AppliedLogs
from raftkit.cluster.raft_group._snapshot_bytes import SnapshotSizes, make_snapshot, read_snapshot
from raftkit.errors import RunFailed
from raftkit.model import MS, Remark
from raftkit.oracles.shared.applied_in_order import check_snapshot
from raftkit.trace import Applied, Restored, SnapshotApplied, SnapshotTaken
from raftkit.worlds import ApplyMessage, Snapshot, TakeApply

SNAPSHOT_EVERY = 10
STAGGER = 3
"""Indexes by which the snapshots of neighbours lie apart, where they do; it shares no factor with ten."""
SLOW_NS = 250 * MS
"""The time that a slow service needs for an entry: enough that a snapshot arrives while others wait behind it."""
SLOW_FOR = 20
"""Entries after which it is another server's turn to be slow."""
SLOW_EVERY = 5
CONSTRUCTOR_POLL_NS = 1 * MS
"""How often a service looks whether a constructor that already applies entries has returned."""
RESUME_POLL_NS = 10 * MS
RESUME_POLLS = 100
"""How long a service waits for another server to apply the entries that its own server skips after a restart."""
ADAPTER_IMAGE = b"\x00service"
"""Marks the saved state of a Go adapter (``imageStart`` in service.go). Its library's snapshot is one of the service
and the commands since, so a newer one may contain an older one of the service."""
_decode = msgspec.msgpack.Decoder().decode


class ServiceOptions(msgspec.Struct, frozen=True, kw_only=True):
    """How the services of a group behave.

    Attributes:
        snapshots: Whether a service makes snapshots.
        every: After how many applied entries it makes the next.
        sizes: Draws the sizes to which snapshots are padded; None for no padding.
        staggered: Whether each service makes its snapshots at different indexes.
        slow: Whether one service at a time is slow for some entries.
        loose_applies: Whether a service allows what the lab's tester allowed until 2021; see :class:`TesterService`.
    """

    snapshots: bool = False
    every: int = SNAPSHOT_EVERY
    sizes: SnapshotSizes | None = None
    staggered: bool = False
    slow: bool = False
    loose_applies: bool = False


class _Reading:
    def __str__(self) -> str:
        return "an ApplyMsg"


_READING = _Reading()


class TesterService:
    """The state machine above one incarnation of a server.

    Until 2021, the lab's tester accepted a command a second time, remembered over a restart what a server had applied,
    and never read a saved snapshot. With ``ServiceOptions.loose_applies``, this service allows the same, and remarks
    on it.

    Attributes:
        last_applied: Highest index that it has taken; 0 at first.
    """

    def __init__(
        self,
        cluster: Cluster,
        logs: AppliedLogs,
        server: int,
        incarnation: int,
        options: ServiceOptions,
        on_remark: Callable[[Remark], None],
    ) -> None:
        self._cluster = cluster
        self._server = server
        self._incarnation = incarnation
        self._logs = logs
        self._options = options
        self._on_remark = on_remark
        self._offset = STAGGER * server if options.staggered else 0
        self._inbox: deque[ApplyMessage] = deque()
        self._log: list[Any] = [None]
        self.last_applied = 0
        self._may_resume = options.loose_applies and incarnation > 1
        self._has_unread_snapshot = False
        self._task = cluster.kernel.spawn(self._read, name=f"service of S{server}")

    @property
    def commands(self) -> list[Any]:
        """All that it has taken, from index 1 on."""
        return self._log[1:]

    @property
    def waiting(self) -> list[ApplyMessage]:
        """What the server has handed over, and this has not taken yet."""
        return list(self._inbox)

    def offer(self, message: ApplyMessage) -> None:
        """The server wants to hand over a message."""
        self._inbox.append(message)
        self.resume()

    def resume(self) -> None:
        """Look again whether there is a message to take."""
        if self._task.waits_for is _READING:
            self._cluster.kernel.wake(self._task)

    def on_snapshot_shrunk(self, old: bytes, new: bytes) -> None:
        """Remark on a saved snapshot that goes back. It does harm only if the server restarts before the next one."""
        if ADAPTER_IMAGE in self._cluster.disk(self._server)[0]:
            return
        if (before := read_snapshot(old)) and (after := read_snapshot(new)) and after[0] < before[0]:
            self._remark(
                "OlderSnapshotSaved",
                "a server replaces its saved snapshot with an older one",
                expected="a server keeps the snapshot with the higher index (Raft §7, Figure 13)",
                observed=f"server {self._server} replaced a snapshot up to index {before[0]} with a "
                f"snapshot up to index {after[0]}",
                advice="hold the lock from the comparison of the two snapshots' indexes until the save",
            )

    def restore(self) -> None:
        """Start from the snapshot that the server has saved, if there is one."""
        self._notify_of_log()
        _, snapshot = self._cluster.disk(self._server)
        if not (self._options.snapshots and snapshot):
            return
        if self._may_resume and read_snapshot(snapshot) is None:
            self._has_unread_snapshot = True
            self._remark(
                "SnapshotSavedInOwnForm",
                f"server {self._server} saves a snapshot in a form of its own, which its service cannot read",
                expected="after a restart, the persister returns the same bytes that the service passed to Snapshot",
                advice="save the snapshot's bytes unchanged, and its index and term with the Raft state",
            )
            return
        index, commands = self._open(snapshot)
        self._log = commands
        self.last_applied = index
        self._logs.remember(self._server, commands)
        self._notify_of_log()
        self._cluster.trace.emit(Restored(self._cluster.now_ns, self._server, self._incarnation, index))

    def stop(self) -> None:
        """End the service, because its server has crashed."""
        if self._task is not self._cluster.kernel.current:
            self._cluster.kernel.kill(self._task)

    def _notify_of_log(self) -> None:
        """Tell the observers that this service starts anew with its present commands."""
        for observer in self._logs.observers:
            observer.begin(self._server, self.commands)

    def _read(self) -> None:
        while True:
            if not self._inbox or self._cluster.is_stalled(self._server):
                self._cluster.kernel.park(_READING)
                continue
            message = self._inbox.popleft()
            self._cluster.world.send(TakeApply(self._server))
            if message.command is not None:
                self._apply(message.index, _command(message.command))
                if self._options.slow and self._is_slow_at(message.index):
                    self._cluster.sleep(SLOW_NS)
            elif message.snapshot is not None:
                self._install(message.index, message.term, message.snapshot)

    def _apply(self, index: int, command: Any) -> None:
        cluster = self._cluster
        if self._options.loose_applies and index <= self.last_applied:
            self._ignore(index, command)
            return
        if self._may_resume and index > self.last_applied + 1:
            self._resume(index)
        self._may_resume = False
        cluster.trace.emit(Applied(cluster.kernel.now_ns, self._server, self._incarnation, index, command))
        self._logs.record(self._server, index, command, self.last_applied)
        self.last_applied = index
        self._log.append(command)
        for observer in self._logs.observers:
            observer.apply(self._server, command)
        if self._options.snapshots and (index + 1 + self._offset) % self._options.every == 0:
            self._take_snapshot(index)

    def _take_snapshot(self, index: int) -> None:
        """Make a snapshot, and pass it to the server's Raft once its constructor has returned."""
        cluster, server = self._cluster, self._server
        snapshot = make_snapshot(index, self._log, self._options.sizes)
        cluster.trace.emit(SnapshotTaken(cluster.now_ns, server, index, len(snapshot)))
        while cluster.is_starting(server):
            cluster.sleep(CONSTRUCTOR_POLL_NS)
        cluster.ask(server, "snapshot()", lambda call: Snapshot(call, server, index, snapshot))

    def _ignore(self, index: int, command: Any) -> None:
        """Drop an old command. It must still be the one that was applied at its index."""
        if index > 0:
            self._logs.check_command(self._server, index, command)
        self._remark(
            "OldCommandApplied",
            f"server {self._server} applies index {index} after index {self.last_applied}",
            advice="apply commands and snapshots in one goroutine, or let your service ignore old commands",
        )

    def _resume(self, index: int) -> None:
        """Take the commands before ``index`` as applied by an earlier incarnation.

        A crash may have come between the save of lastApplied and the ApplyMsg. The lab's tester still got that message
        from the old goroutine. Here the command comes from another server.
        """
        cluster = self._cluster
        for _ in range(RESUME_POLLS):
            if index - 1 in self._logs.committed_command:
                break
            cluster.sleep(RESUME_POLL_NS)
        else:
            return
        if not self._has_unread_snapshot:
            self._remark(
                "LogNotAppliedAgain",
                f"after a restart, server {self._server} begins to apply at index {index}, not {self.last_applied + 1}",
                advice="do not save lastApplied: a service that keeps its state in memory needs all commands again",
            )
        self._log += [self._logs.committed_command[each][1] for each in range(self.last_applied + 1, index)]
        self.last_applied = index - 1
        self._logs.remember(self._server, self._log)
        self._notify_of_log()

    def _remark(
        self, kind: str, summary: str, *, advice: str, expected: str = "", observed: str = ""
    ) -> None:
        self._on_remark(
            Remark(
                kind=kind,
                summary=summary,
                expected=expected or f"index {self.last_applied + 1} comes next (Raft §5.3)",
                observed=observed
                or "the tester of this lab's edition allows this; from 2022 on, it is an error",
                advice=advice,
                at_ns=self._cluster.now_ns,
                servers=(self._server,),
            )
        )

    def _is_slow_at(self, index: int) -> bool:
        members = list(self._logs.applied)
        return members[index // SLOW_FOR % len(members)] == self._server and index % SLOW_EVERY == 0

    def _install(self, index: int, term: int, snapshot: bytes) -> None:
        if index == 0 and not snapshot:
            return  # some implementations hand over an empty snapshot when they start
        cluster = self._cluster
        known_term = None if "SnapshotTerm int" in cluster.lacking_fields else term
        cluster.trace.emit(
            SnapshotApplied(cluster.now_ns, self._server, self._incarnation, index, known_term, len(snapshot))
        )
        if not self._options.snapshots:
            return
        inside, commands = self._open(snapshot)
        if inside != index:
            raise RunFailed.of(
                "SnapshotMismatch",
                f"server {self._server} gave its service a snapshot with the wrong index",
                expected=f"snapshot_index={inside}, the last index inside the snapshot's bytes",
                observed=f"snapshot_index={index}",
                servers=[self._server],
                index=index,
            )
        check_snapshot(self._server, index, self.last_applied)
        if index > self.last_applied:
            self._may_resume = False
        self._log = commands
        self.last_applied = index
        self._logs.remember(self._server, commands)
        self._notify_of_log()

    def _open(self, snapshot: bytes) -> tuple[int, list[Any]]:
        if (contents := read_snapshot(snapshot)) is None:
            raise RunFailed.of(
                "SnapshotCorrupt",
                f"server {self._server} gave its service a snapshot that no service had made",
                expected="the bytes that were passed to snapshot(index, snapshot), unchanged",
                observed=f"{len(snapshot)} other bytes"
                if snapshot
                else "no bytes at all: the snapshot was not saved with the state, or not sent",
                servers=[self._server],
            )
        return contents


def _command(data: bytes) -> Any:
    try:
        return _decode(data)
    except (msgspec.DecodeError, UnicodeDecodeError, RecursionError):
        return data
