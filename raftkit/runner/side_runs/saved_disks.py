"""Starts clones of a test's servers from what these have saved, and hands them requests for votes."""

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Sequence
from contextlib import closing
from functools import partial
from typing import Any

from raftkit.cluster import Cluster
from raftkit.cluster.raft_group import RaftGroup
from raftkit.model import MS
from raftkit.oracles import Record
from raftkit.runner.instruments.instrument import Instrument
from raftkit.runner.side_runs.restarted_clone import Disk, RestartedClone
from raftkit.runner.simulated_run import SimulatedRun
from raftkit.trace import Event, Persisted, ServerCreated
from raftkit.trace.clones import Numbers

MOST_BYTES = 64 << 20
"""Of all saves together. Later ones are not kept."""
QUICK_LOOK_NS = MS
"""All questions should have their answers before the clone's own election timeout."""


class SavedDisks(Instrument):
    """Keeps the state and the snapshot of each server after each save and each start."""

    def listen(self, group: RaftGroup, record: Record) -> None:
        self._disks: dict[int, list[tuple[int, Disk | None]]] = defaultdict(
            list
        )  # by server, each with its line
        self._bytes = 0
        group.cluster.trace.subscribe(partial(self._keep, group.cluster), Persisted, ServerCreated)

    def on_begin(self, run: SimulatedRun) -> None:
        self._run = run

    def _keep(self, cluster: Cluster, event: Event) -> None:
        assert isinstance(event, Persisted | ServerCreated)
        self._bytes += event.state_bytes + (event.snapshot_bytes or 0)
        disk = (*cluster.disk(event.server), None) if self._bytes <= MOST_BYTES else None
        self._disks[event.server].append((cluster.trace.lines, disk))

    def ask(self, server: int, line: int, method: str, requests: Sequence[Numbers]) -> list[Any]:
        """Return the replies of a clone that starts from the disk which a server had at a line of the trace."""
        disks = self._disks[server]
        count = bisect_right(disks, line, key=lambda each: each[0])
        disk = disks[count - 1][1] if count else None
        return [] if disk is None else ask_for_votes(self._run, server, disk, requests)


def side_run_of(run: SimulatedRun) -> RestartedClone:
    """Return a new side run for clones of a run's servers."""
    return RestartedClone(run.request, run.test, run.group, run.oracle_runner.record.reader)


def ask_for_votes(run: SimulatedRun, server: int, disk: Disk, requests: Sequence[Numbers]) -> list[Any]:
    """Return the replies of a clone that starts from a disk, up to the first request that it does not answer."""
    ballot = run.promises.ballot
    if ballot is None or run.edition.is_app:  # an app's request is bytes on a connection
        return []
    clone = side_run_of(run)
    sender = next(other for other in range(run.test.servers) if other != server)

    def main() -> None:
        clone.start(server, disk)
        for numbers in requests:
            own_numbers = clone.cluster.network.names.own_vote_numbers(numbers)
            if own_numbers is None or not clone.ask(sender, server, ballot, own_numbers, QUICK_LOOK_NS):
                break

    with closing(clone.trace):
        clone.run(main)
    # A clone that stands for election at once has a new term and a vote, whatever its disk had.
    return [] if clone.sent else clone.replies
