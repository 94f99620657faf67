"""The service above each server: it takes what is applied, and in 2D makes snapshots.

One task a server instance reads the apply channel. Because it calls ``snapshot`` itself, it takes no
further message until that call has returned, just as in the lab: an implementation that holds a lock
over ``apply_ch.put`` which its ``snapshot`` needs stands still here.
"""

from collections import deque
from typing import TYPE_CHECKING, Any

import msgspec

from raftkit.errors import RunFailed
from raftkit.model import MS, Remark
from raftkit.simulator import Task
from raftkit.trace import Applied, Restored, SnapshotApplied, SnapshotTaken
from raftkit.worlds import ApplyMessage, TakeApply

if TYPE_CHECKING:
    from raftkit.cluster._cluster import Cluster

SNAPSHOT_EVERY = 10
STAGGER = 3
"""Indexes by which the snapshots of neighbours lie apart, where they do; it shares no factor with ten."""
SLOW_NS = 250 * MS
"""So long does a slow service need for an entry: enough that a snapshot arrives while others wait behind it."""
SLOW_FOR = 20
"""Entries after which it is another server's turn to be slow."""
SLOW_EVERY = 5
RESUME_POLL_NS = 10 * MS
RESUME_POLLS = 100
"""How long a service waits for another server to apply the entries that its own server skips after a restart."""
_encode = msgspec.msgpack.Encoder().encode
_decode = msgspec.msgpack.Decoder().decode
_decode_snapshot = msgspec.msgpack.Decoder(tuple[int, list[Any]]).decode


class _Reading:
    def __str__(self) -> str:
        return "an ApplyMsg"


_READING = _Reading()


class Service:
    """The state machine above one incarnation of a server.

    Until 2021, the lab's tester accepted a command a second time, remembered over a restart what a server had applied,
    and never read a saved snapshot. With ``ClusterOptions.loose_applies``, this service allows the same, and remarks
    on it.

    Attributes:
        last_applied: Highest index that it has taken; 0 at first.
    """

    def __init__(self, cluster: "Cluster", server: int, incarnation: int, *, snapshots: bool) -> None:
        self._cluster = cluster
        self._server = server
        self._incarnation = incarnation
        self._snapshots = snapshots
        self._offset = STAGGER * server if cluster.options.staggered else 0
        self._inbox: deque[ApplyMessage] = deque()
        self._log: list[Any] = [None]
        self.last_applied = 0
        self._may_resume = cluster.options.loose_applies and incarnation > 1
        self._has_unread_snapshot = False
        self.task: Task = cluster.kernel.spawn(self._read, name=f"service of S{server}")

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
        if self.task.waits_for is _READING:
            self._cluster.kernel.wake(self.task)

    def restore(self, snapshot: bytes) -> None:
        """Start from the snapshot that the server has saved."""
        if not snapshot:
            return
        if self._may_resume and _contents(snapshot) is None:
            self._has_unread_snapshot = True
            self._remark(
                "SnapshotSavedInOwnForm",
                f"server {self._server} saves a snapshot in a form of its own, which its service cannot read",
                expected="after a restart, the service reads the bytes that it passed to Snapshot from the persister",
                advice="save the snapshot's bytes unchanged, and its index and term with the Raft state",
            )
            return
        index, commands = self._open(snapshot)
        self._log = commands
        self.last_applied = index
        self._cluster.remember(self._server, commands)
        self._cluster.service_began(self._server, self.commands)
        self._cluster.trace.emit(Restored(self._cluster.now_ns, self._server, self._incarnation, index))

    def stop(self) -> None:
        """The server is gone."""
        self._cluster.kernel.kill(self.task)

    def _read(self) -> None:
        while True:
            if not self._inbox:
                self._cluster.kernel.park(_READING)
                continue
            message = self._inbox.popleft()
            self._cluster.world.send(TakeApply(self._server))
            if message.command is not None:
                self._apply(message.index, _command(message.command))
                if self._cluster.options.slow and self._is_slow_at(message.index):
                    self._cluster.sleep(SLOW_NS)
            elif message.snapshot is not None:
                self._install(message.index, message.term, message.snapshot)

    def _apply(self, index: int, command: Any) -> None:
        cluster = self._cluster
        if cluster.options.loose_applies and index <= self.last_applied:
            self._ignore(index, command)
            return
        if self._may_resume and index > self.last_applied + 1:
            self._resume(index)
        self._may_resume = False
        cluster.trace.emit(Applied(cluster.kernel.now_ns, self._server, self._incarnation, index, command))
        cluster.record(self._server, self._incarnation, index, command, self.last_applied)
        self.last_applied = index
        self._log.append(command)
        cluster.service_took(self._server, command)
        if self._snapshots and (index + 1 + self._offset) % SNAPSHOT_EVERY == 0:
            snapshot = _encode((index, self._log))
            cluster.trace.emit(SnapshotTaken(cluster.now_ns, self._server, index, len(snapshot)))
            cluster.snapshot(self._server, index, snapshot)

    def _ignore(self, index: int, command: Any) -> None:
        """Drop an old command. It must still be the one that was applied at its index."""
        if index > 0:
            self._cluster.check_command(self._server, index, command)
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
            if index - 1 in cluster.committed_command:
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
        self._log += [cluster.committed_command[each][1] for each in range(self.last_applied + 1, index)]
        self.last_applied = index - 1
        cluster.remember(self._server, self._log)
        cluster.service_began(self._server, self.commands)

    def _remark(self, kind: str, summary: str, *, advice: str, expected: str = "") -> None:
        self._cluster.on_remark(
            Remark(
                kind=kind,
                summary=summary,
                expected=expected or f"index {self.last_applied + 1} comes next (Raft §5.3)",
                observed="the tester of this lab's edition allows this; from 2022 on, it is an error",
                advice=advice,
                at_ns=self._cluster.now_ns,
            )
        )

    def _is_slow_at(self, index: int) -> bool:
        turn = index // SLOW_FOR % self._cluster.n
        return turn == self._server and index % SLOW_EVERY == 0

    def _install(self, index: int, term: int, snapshot: bytes) -> None:
        if index == 0 and not snapshot:
            return  # some implementations hand over an empty snapshot when they start
        cluster = self._cluster
        cluster.trace.emit(
            SnapshotApplied(cluster.now_ns, self._server, self._incarnation, index, term, len(snapshot))
        )
        if not self._snapshots:
            return
        inside, commands = self._open(snapshot)
        if inside != index:
            raise RunFailed.of(
                "SnapshotMismatch",
                f"server {self._server} gave its service a snapshot with the wrong index",
                expected=f"snapshot_index={inside}, the last index inside the snapshot's bytes",
                observed=f"snapshot_index={index}",
                advice="save the snapshot's bytes and its last included index together, and read back both",
            )
        if index < self.last_applied:
            raise RunFailed.of(
                "SnapshotWentBack",
                f"server {self._server} gave its service an old snapshot",
                expected=f"a snapshot up to index {self.last_applied} or later, because the service has already "
                "applied this index (Raft §7)",
                observed=f"a snapshot that ends at index {index}",
                advice="ignore a snapshot that ends at or before last_applied",
            )
        if index > self.last_applied:
            self._may_resume = False
        self._log = commands
        self.last_applied = index
        cluster.remember(self._server, commands)
        cluster.service_began(self._server, self.commands)

    def _open(self, snapshot: bytes) -> tuple[int, list[Any]]:
        if (contents := _contents(snapshot)) is None:
            raise RunFailed.of(
                "SnapshotCorrupt",
                f"server {self._server} gave its service a snapshot that no service had made",
                expected="the bytes that were passed to snapshot(index, snapshot), unchanged",
                observed=f"{len(snapshot)} other bytes"
                if snapshot
                else "no bytes at all: the snapshot was not saved with the state, or not sent",
                advice="save and send the bytes of a snapshot unchanged",
            )
        return contents


def _contents(snapshot: bytes) -> tuple[int, list[Any]] | None:
    """The index and the commands in a snapshot; None if no service has made these bytes."""
    try:
        index, commands = _decode_snapshot(snapshot)
    except (msgspec.DecodeError, UnicodeDecodeError):
        return None
    return (index, commands) if index == len(commands) - 1 else None


def _command(data: bytes) -> Any:
    try:
        return _decode(data)
    except (msgspec.DecodeError, UnicodeDecodeError, RecursionError):
        return data
