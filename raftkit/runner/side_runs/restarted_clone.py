"""Clones of a test's servers, started from what the servers had saved."""

from collections.abc import Callable
from typing import Any

from raftkit.cluster import Saving
from raftkit.cluster.raft_group import RaftGroup
from raftkit.model import MS, SECOND
from raftkit.model.files import FolderMoment
from raftkit.runner.request import RunRequest
from raftkit.runner.setup.assemble import assemble_side_run, run_unjudged
from raftkit.suite import Test
from raftkit.trace import RpcReplied, RpcSent, Trace
from raftkit.trace.calls import Call, CallReader, read_request
from raftkit.trace.clones import Numbers

LONGEST_NS = 3 * SECOND
LOOK_NS = 20 * MS

Disk = tuple[bytes, bytes, FolderMoment | None]
"""Saved state, snapshot and folder."""
Request = tuple[str, bytes]
"""The method and the arguments with which a handler was called in the test's own run."""


class RestartedClone:
    """A side run whose servers start from given disks. ``first`` is the group of the test itself.

    Attributes:
        reader: That of the test's own run, which knows what this Raft's replies mean.
        sent: The requests that the clones have sent by themselves.
        replies: What their handlers have answered.
    """

    def __init__(self, request: RunRequest, test: Test, first: RaftGroup, reader: CallReader) -> None:
        seed = f"{request.seed}/{test.id}/second life"
        self.trace = Trace()
        self.reader = reader
        group = assemble_side_run(request, test, seed, self.trace, needs_log=first.cluster.options.needs_log)
        group.logs.offered, group.logs.committed_command = first.logs.offered, first.logs.committed_command
        group.logs.snapshot_indexes = first.logs.snapshot_indexes
        self.cluster = group.cluster
        self.cluster.network.names = first.cluster.network.names
        app = first.cluster.app
        if app and self.cluster.app:
            self.cluster.app.first = app.first  # or all of a saved log would count as committed
            if app.saving is Saving.LOADS_LATE:
                self.cluster.app.saving = app.saving
        self.is_over = False
        self._folders = first.cluster.folders
        self.sent: list[Call] = []
        self.replies: list[Any] = []
        self.trace.subscribe(self._on_sent, RpcSent)
        self.trace.subscribe(self._on_replied, RpcReplied)

    def run(self, main: Callable[[], None]) -> None:
        """Call ``main`` as a task of the side run, which ends with it."""
        run_unjudged(self.cluster.simulation, main, 2 * LONGEST_NS)

    def start(self, server: int, disk: Disk) -> None:
        """Start a server from a disk."""
        state, snapshot, files = disk
        folder = None if files is None else self._folders.for_clone(server, files)
        self.cluster.insert_disk(server, state, snapshot, folder)
        self.cluster.restart(server)
        self.cluster.connect(server)

    def ask(
        self,
        sender: int,
        server: int,
        request: Request,
        numbers: Numbers | None = None,
        look_ns: int = LOOK_NS,
    ) -> bool:
        """Hand a request to a clone, perhaps with other numbers in its fields. Return whether one reply has come."""
        expected = len(self.replies) + 1
        self.cluster.network.hand_in(sender, server, *request, numbers)
        self.wait(lambda: len(self.replies) >= expected, look_ns)
        return len(self.replies) == expected

    def wait(self, is_done: Callable[[], bool], look_ns: int = LOOK_NS) -> None:
        """Let time pass until ``is_done`` returns True, ``is_over`` is set, or the time is up."""
        while not (is_done() or self.is_over) and self.cluster.now_ns < LONGEST_NS:
            self.cluster.sleep(look_ns)

    def _on_sent(self, event: Any) -> None:
        self.sent.append(read_request(event))

    def _on_replied(self, event: Any) -> None:
        self.replies.append(event.reply)
