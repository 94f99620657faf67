"""Keeps what the servers of a checked run save, so that a rule on fields can have a copy started from any save."""

from contextlib import closing

from raftkit.cluster.raft_group import RaftGroup
from raftkit.contract import locate
from raftkit.field_rules.copies import COPY_NS
from raftkit.field_rules.recording.life import TraceMark
from raftkit.field_rules.recording.records import Recording
from raftkit.runner.request import RunRequest
from raftkit.runner.side_runs.collector import RecordCollector
from raftkit.runner.side_runs.recording_parts import InvalidRecording
from raftkit.runner.side_runs.restarted_copy import RestartedCopy
from raftkit.suite import Test
from raftkit.trace import Event, Persisted, ServerCreated, Trace
from raftkit.trace.calls import CallReader

MOST_BYTES = 64 << 20
"""Of all saves together. Later ones are not kept."""


class SavedDisks:
    """The state and the snapshot of a server after each save and each start, by the line of that event."""

    def __init__(
        self, request: RunRequest, test: Test, group: RaftGroup, reader: CallReader, trace: Trace
    ) -> None:
        self._request, self._test, self._group, self._reader, self._trace = (
            request,
            test,
            group,
            reader,
            trace,
        )
        self._disks: dict[int, tuple[bytes, bytes]] = {}
        self._bytes = 0
        for kind in (Persisted, ServerCreated):
            trace.subscribe(self._keep, kind)

    def _keep(self, event: Event) -> None:
        assert isinstance(event, Persisted | ServerCreated)
        self._bytes += event.state_bytes + (event.snapshot_bytes or 0)
        if self._bytes <= MOST_BYTES:
            self._disks[self._trace.lines] = self._group.cluster.disk(event.server)

    def start_copy(self, mark: TraceMark) -> tuple[Recording, list[Event]] | None:
        """Record a copy that starts from the disk which its server had at a mark; None if that cannot be done."""
        if (disk := self._disks.get(mark.line)) is None:
            return None
        request, collector = self._request, RecordCollector(keeps_events=True)
        copy = RestartedCopy(request, self._test, self._group, self._reader, collector)

        def begin() -> None:
            copy.start(mark.server, (*disk, None))
            copy.cluster.sleep(COPY_NS)
            copy.is_over = True

        with closing(copy.trace):
            copy.run(begin)
        raft = locate(request.implementation).raft
        try:
            return collector.parts.assemble(
                raft, self._test.servers, request.mode.clock_factor
            ), collector.events
        except InvalidRecording:
            return None
