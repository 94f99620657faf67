"""What the harness knows of a server, and of the questions that it has asked one."""

from collections.abc import Callable
from typing import TYPE_CHECKING, Any, Protocol

import msgspec

from raftkit.simulator import Task

if TYPE_CHECKING:
    from raftkit.cluster.folders._saved import SavedFolder


class ServiceProtocol(Protocol):
    """What the cluster needs of the service above one incarnation of a server."""

    def offer(self, message: Any, /) -> None: ...
    def on_made(self) -> None: ...
    def on_snapshot_shrunk(self, old: bytes, new: bytes, /) -> None: ...
    def resume(self) -> None: ...
    def stop(self) -> None: ...


ServiceFactory = Callable[[int, int], ServiceProtocol]
"""Starts the service for a server and an incarnation."""


class ServerRecord(msgspec.Struct):
    """What the harness knows of one server over all its incarnations.

    It *runs* from the moment it is created, and is *alive* when its constructor has returned: only
    then can it be asked, or reached by its peers.

    Attributes:
        has_bad_disk: Whether a fault makes its saves fail.
        stalls: How many faults keep its service from taking messages.
        stall_ended_ns: When the last of them ended.
        bad_reads: How many faults make its saved snapshot unreadable.
        applied_late: The highest index that one of its incarnations has applied after its crash.
    """

    incarnation: int = 0
    runs: bool = False
    alive: bool = False
    connected: bool = False
    frozen: bool = False
    has_bad_disk: bool = False
    disk_failed: bool = False
    stalls: int = 0
    stall_ended_ns: int = 0
    bad_reads: int = 0
    ahead_ns: int = 0
    drift_ppm: int = 0
    state: bytes = b""
    snapshot: bytes = b""
    folder: "SavedFolder | None" = None
    crashed_ns: int = 0
    snapshots_saved: int = 0
    applied_late: int = 0
    make_service: ServiceFactory | None = None
    service: ServiceProtocol | None = None

    def is_current(self, incarnation: int) -> bool:
        """Whether it runs in this incarnation. The outputs of earlier incarnations are ignored."""
        return self.runs and self.incarnation == incarnation


class PendingQuery(msgspec.Struct, frozen=True):
    """A question that a task of the harness waits for."""

    server: int
    what: str
    task: Task
    since_ns: int
    may_wait: bool = False

    def __str__(self) -> str:
        return f"{self.what} of server {self.server}"
