"""Points in a server's work at which a fault may crash it."""

from collections.abc import Callable
from enum import StrEnum

from raftkit.model.evidence import SaveCrash


class CrashPoint(StrEnum):
    """Where a server stands; the harness comes to know of it at that very moment."""

    SAVING = "saving"  # it hands bytes to its persister: the disk has not got them yet
    FAILED = "failed"  # it was told that its disk has not taken a save
    UNREADABLE = "unreadable"  # it was told that its snapshot cannot be read
    SAVED = "saved"  # the disk has them; whatever follows in that thread has not been heard of
    SNAPSHOT_SAVED = "snapshot saved"  # the same, if the disk has a new snapshot
    SENDING = "sending"  # it calls another machine; the request has not left
    REPLYING = "replying"  # a handler has returned; its reply has not left
    APPLYING = "applying"  # it hands an entry or a snapshot to its service, which has not taken it


Watcher = Callable[[int, CrashPoint], None]
"""Called with a server and a point; it may crash that server there."""


class CrashPointWatchers:
    """The faults that wait for a crash point.

    Attributes:
        watchers: Empty in most runs.
        output: The message of the world that has led to the latest point.
        crashes: Those after each kind of save so far.
        only_sites: Such crashes come only after the saves at these sites; None for all.
    """

    def __init__(self) -> None:
        self.watchers: list[Watcher] = []
        self.output: object = None
        self.crashes: list[SaveCrash] = []
        self.only_sites: tuple[str, ...] | None = None

    def watch(self, watcher: Watcher) -> Callable[[], None]:
        """Call ``watcher`` at each crash point, until the returned function is called."""
        self.watchers.append(watcher)
        return lambda: self.watchers.remove(watcher)

    def reached(self, server: int, point: CrashPoint, output: object = None) -> None:
        """A server has come to a point."""
        self.output = output
        for watcher in list(self.watchers):
            watcher(server, point)
