"""What the services of a group have applied, checked as the lab's tester checks it."""

from collections.abc import Sequence
from typing import Any, Protocol

import msgspec

from raftkit.errors import RunFailed
from raftkit.model import LATE_INDEX_NS
from raftkit.model.evidence import LateIndex
from raftkit.oracles.shared.applied_in_order import check_next, check_same, is_same
from raftkit.support.text import short_repr
from raftkit.worlds.messages import ApplyMessage, TakeApply, World

_encode = msgspec.msgpack.Encoder().encode


class ApplyObserver(Protocol):
    """Follows the commands that each service takes."""

    def begin(self, server: int, commands: list[Any], /) -> None:
        """A service starts anew with these commands: none, or those in a snapshot."""
        ...

    def apply(self, server: int, command: Any, /) -> None:
        """A service has taken one more command."""
        ...


class AppliedLogs:
    """The commands that the members' services have applied.

    Attributes:
        applied: Each member's commands, by index.
        committed_command: For each index, the first server that applied it, and the command.
        offered: All commands that were passed to ``start``, encoded.
        accepted_indexes: All indexes that ``start`` has returned for them.
        checks_offers: Whether each applied command must be among them.
        snapshot_indexes: By its checksum, the indexes at which a snapshot was taken whose bytes do not tell.
        highest_offered: For a member that has crashed, the highest index that its services were offered until then.
        gap: The server and the index, after a server has skipped an index.
    """

    def __init__(self, members: Sequence[int]) -> None:
        self.applied: dict[int, dict[int, Any]] = {server: {} for server in members}
        self.committed_command: dict[int, tuple[int, Any]] = {}
        self.offered: set[bytes] = set()
        self.accepted_indexes: set[int] = set()
        self.checks_offers = True
        self.snapshot_indexes: dict[int, set[int]] = {}
        self.highest_applied = 0
        self.highest_offered: dict[int, int] = {}
        self.gap: tuple[int, int] | None = None
        self.observers: list[ApplyObserver] = []

    def record(self, server: int, index: int, command: Any, last_applied: int) -> None:
        """Note that a service has taken a command, and check its order and agreement."""
        if index != last_applied + 1:
            self.gap = (server, last_applied + 1) if index > last_applied else None
        check_next(server, index, command, last_applied)
        self.check_command(server, index, command)
        self.committed_command.setdefault(index, (server, command))
        self.applied[server][index] = command
        if index > self.highest_applied:
            self.highest_applied = index

    def check_command(self, server: int, index: int, command: Any) -> None:
        """Check that a client has offered a command, and that no server has applied another at its index."""
        if self.checks_offers and self.is_unknown(index, command):
            raise never_offered(server, index, command)
        check_same(index, self.committed_command.get(index), server, command)

    def is_unknown(self, index: int, command: Any) -> bool:
        """Whether a command is the first at its index, and no client has offered it."""
        return index not in self.committed_command and _encode(command) not in self.offered

    def allow(self, command: Any) -> None:
        """Let a command that a Raft has made itself count as offered."""
        self.offered.add(_encode(command))

    def remember(self, server: int, commands: list[Any]) -> None:
        """Note that a service has taken a snapshot, and check its ``commands``, which begin at index 0."""
        for index, command in enumerate(commands):
            known = self.committed_command.get(index)
            if index and (known is None or not is_same(known[1], command)):
                raise not_what_was_applied(server, index, known, command)
        self.applied[server] = {index: command for index, command in enumerate(commands) if index}
        self.highest_applied = max(self.highest_applied, len(commands) - 1)


def never_offered(server: int, index: int, command: Any) -> RunFailed:
    """A command came from nowhere."""
    return RunFailed.of(
        "UnknownCommand",
        f"server {server} applied a command that no client sent",
        expected="only commands that were passed to start(), one at each index",
        observed=f"command {short_repr(command)} at index {index}",
        servers=[server],
        index=index,
    )


def not_what_was_applied(server: int, index: int, known: tuple[int, Any] | None, command: Any) -> RunFailed:
    """A snapshot says what no service has applied."""
    applied = (
        "no server has applied that index"
        if known is None
        else f"server {known[0]} applied {short_repr(known[1])}"
    )
    return RunFailed.of(
        "SnapshotDiffers",
        f"the snapshot of server {server} holds a command at index {index} that was never applied there",
        expected="at each index, a snapshot has the command that was applied there (Raft §7, §5.4.3)",
        observed=f"the snapshot has {short_repr(command)} at index {index}; {applied}",
        servers=[server],
        index=index,
    )


def corrupt_snapshot(server: int, snapshot: bytes) -> RunFailed:
    """A snapshot has bytes that no service has made."""
    return RunFailed.of(
        "SnapshotCorrupt",
        f"server {server} gave its service a snapshot that no service had made",
        expected="the bytes that were passed to snapshot(index, snapshot), unchanged",
        observed=f"{len(snapshot)} other bytes"
        if snapshot
        else "no bytes at all: the snapshot was not saved with the state, or not sent",
        servers=[server],
    )


def snapshot_mismatch(server: int, claimed_index: int, real_index: int) -> RunFailed:
    """A snapshot comes with the index of another."""
    return RunFailed.of(
        "SnapshotMismatch",
        f"server {server} gave its service a snapshot with the wrong index",
        expected=f"snapshot_index={real_index}, the last index inside the snapshot's bytes",
        observed=f"snapshot_index={claimed_index}",
        servers=[server],
        index=claimed_index,
    )


# What becomes of an index that a service has not got: it comes a moment later, or never.
#
# It is looked for after the failure to which it led: the servers run on for a moment, without the network, and
# nothing of that is recorded or judged.


class MissingIndex(msgspec.Struct, frozen=True):
    """An index that a service should have got next.

    Attributes:
        waiting: What the service has not taken yet.
    """

    server: int
    index: int
    at_ns: int
    waiting: Sequence[ApplyMessage]

    def fate(self, world: World) -> LateIndex | None:
        """Find out whether it comes; None if the world ends before that is known."""
        try:
            came_ns = self._look(world)
        except (RunFailed, MemoryError):
            return None
        return LateIndex(None if came_ns is None else came_ns - self.at_ns)

    def _look(self, world: World) -> int | None:
        now_ns, end_ns = self.at_ns, self.at_ns + LATE_INDEX_NS
        messages = list(self.waiting)
        while True:
            for message in messages:
                if message.index == self.index and message.command is not None:
                    return now_ns
                world.send(TakeApply(self.server))
            if now_ns >= end_ns:
                return None
            idle = world.run_until(end_ns)
            now_ns = idle.now_ns
            messages = [
                each for each in idle.outputs if type(each) is ApplyMessage and each.server == self.server
            ]
