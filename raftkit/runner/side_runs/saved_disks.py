"""Keeps what the servers of a checked run save, so that a rule on fields can have a copy started from any save."""

from contextlib import closing
from functools import partial

from raftkit.cluster import Cluster
from raftkit.cluster.raft_group import RaftGroup
from raftkit.contract import locate
from raftkit.field_rules.copies import COPY_NS
from raftkit.field_rules.recording.life import TraceMark
from raftkit.field_rules.recording.records import Recording
from raftkit.oracles import Record
from raftkit.runner.instruments.instrument import Instrument
from raftkit.runner.purpose import ForCheck
from raftkit.runner.side_runs.collector import RecordCollector
from raftkit.runner.side_runs.recording_parts import InvalidRecording
from raftkit.runner.side_runs.restarted_copy import RestartedCopy
from raftkit.runner.simulated_run import SimulatedRun
from raftkit.trace import Event, Persisted, ServerCreated

MOST_BYTES = 64 << 20
"""Of all saves together. Later ones are not kept."""


class SavedDisks(Instrument):
    """The state and the snapshot of a server after each save and each start, by the line of that event."""

    def __init__(self) -> None:
        self._disks: dict[int, tuple[bytes, bytes]] = {}
        self._bytes = 0

    def listen(self, group: RaftGroup, record: Record) -> None:
        self._disks.clear()  # those of an earlier try
        self._bytes = 0
        group.cluster.trace.subscribe(partial(self._keep, group.cluster), Persisted, ServerCreated)

    def on_begin(self, run: SimulatedRun) -> None:
        self._run = run

    def _keep(self, cluster: Cluster, event: Event) -> None:
        assert isinstance(event, Persisted | ServerCreated)
        self._bytes += event.state_bytes + (event.snapshot_bytes or 0)
        if self._bytes <= MOST_BYTES:
            self._disks[cluster.trace.lines] = cluster.disk(event.server)

    def start_copy(self, mark: TraceMark) -> tuple[Recording, list[Event]] | None:
        """Record a copy that starts from the disk which its server had at a mark; None if that cannot be done."""
        disk = self._disks.get(mark.line)
        if disk is None:
            return None
        run = self._run
        collector = RecordCollector(ForCheck(), keeps_events=True)
        reader = run.oracle_runner.record.reader
        copy = RestartedCopy(run.request, run.test, run.group, reader, collector.on_simulation)

        def begin() -> None:
            copy.start(mark.server, (*disk, None))
            copy.cluster.sleep(COPY_NS)
            copy.is_over = True

        with closing(copy.trace):
            copy.run(begin)
        raft = locate(run.request.implementation).raft
        try:
            recording = collector.parts.assemble(raft, run.test.servers, run.request.mode.clock_factor)
        except InvalidRecording:
            return None
        return recording, collector.events
