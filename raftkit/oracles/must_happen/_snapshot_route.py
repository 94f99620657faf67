"""Whether snapshots travel without InstallSnapshot, for example inside AppendEntries.

Then a fault that is aimed at InstallSnapshot can never take effect, and no change to the Raft or the seed helps.
"""

from raftkit.oracles.shared.by_kind import TakesByKind
from raftkit.trace import Event, RpcSent, SnapshotApplied, SnapshotTaken
from raftkit.trace.messages import MessageKind, kind_of


class SnapshotRoute(TakesByKind):
    """Follows the snapshots, until an InstallSnapshot is sent.

    Attributes:
        avoids_install_snapshot: Whether a service has got another one's snapshot, and no InstallSnapshot was sent.
        on_done: Called at the first InstallSnapshot.
    """

    def __init__(self) -> None:
        self.avoids_install_snapshot = False
        self._makers: dict[int, set[int]] = {}
        """By index, the servers whose services have taken a snapshot there."""
        super().__init__(dict.fromkeys((RpcSent, SnapshotTaken, SnapshotApplied), self._on_event))

    def _on_event(self, event: Event) -> None:
        if type(event) is SnapshotTaken:
            self._makers.setdefault(event.index, set()).add(event.server)
        elif type(event) is SnapshotApplied:
            # After a restart, a Raft may give its service the service's own snapshot. That one has not travelled.
            if event.index in self._makers and event.server not in self._makers[event.index]:
                self.avoids_install_snapshot = True
        elif type(event) is RpcSent and kind_of(event.method) is MessageKind.INSTALL_SNAPSHOT:
            self.avoids_install_snapshot = False
            self.on_done()
