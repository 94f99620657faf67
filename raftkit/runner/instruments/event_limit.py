"""Gives a run up when its trace has become longer than the caller can afford."""

from raftkit.cluster.raft_group import RaftGroup
from raftkit.errors import RunFailed
from raftkit.model import Verdict
from raftkit.oracles import Record
from raftkit.runner.instruments.instrument import Instrument
from raftkit.runner.judging.failures import too_many_events
from raftkit.trace import Event, Logged


class EventLimit(Instrument):
    """The run ends as *timed out* at the first event beyond the limit. Log lines do not count."""

    def __init__(self, most_events: int) -> None:
        self._most_events = most_events

    def listen(self, group: RaftGroup, record: Record) -> None:
        trace = group.cluster.trace

        def count(event: Event) -> None:
            # Only once, since the end of the run is an event, too.
            if trace.counted_events == self._most_events + 1 and type(event) is not Logged:
                raise RunFailed(too_many_events(self._most_events), Verdict.TIMED_OUT)

        trace.subscribe(count)
