"""What the services of a group have applied, checked as the lab's tester checks it."""

from collections.abc import Sequence
from typing import Any, Protocol

import msgspec

from raftkit.cluster.raft_group._tester_check_failures import never_offered, not_what_was_applied
from raftkit.oracles.shared.applied_in_order import check_next, check_same, is_same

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
