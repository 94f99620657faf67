"""What the servers of a test log and print: counted for the result, and forwarded for ``-v``."""

from collections.abc import Callable
from dataclasses import replace

from raftkit.cluster.raft_group import RaftGroup
from raftkit.model import Result
from raftkit.model.log_topics import PRINTED
from raftkit.oracles import Record
from raftkit.runner.instruments.instrument import Instrument
from raftkit.runner.request import LogEvent
from raftkit.trace import Event, Logged
from raftkit.trace.log_lines import field_texts

OnLog = Callable[[LogEvent], None]


class ServerOutput(Instrument):
    """Passes each line to ``on_log`` once, even if the test begins again and repeats its lines."""

    def __init__(self, on_log: OnLog | None, servers: int) -> None:
        self._servers = servers
        self._on_log = on_log
        self._forwarded = 0
        self._lines = 0
        self._printed_lines = 0

    def listen(self, group: RaftGroup, record: Record) -> None:
        # Each try counts from the beginning.
        self._lines = 0
        self._printed_lines = 0
        group.cluster.trace.subscribe(self._on_logged, Logged)

    def add_to(self, result: Result) -> Result:
        return replace(result, printed_lines=self._printed_lines)

    def _on_logged(self, event: Event) -> None:
        assert isinstance(event, Logged)
        self._lines += 1
        self._printed_lines += event.topic == PRINTED
        if self._on_log is not None and self._lines > self._forwarded:
            self._forwarded = self._lines
            fields = field_texts(event)
            clerk = event.server - self._servers if event.server >= self._servers else None
            self._on_log(
                LogEvent(
                    at_ns=event.at_ns,
                    server=event.server,
                    topic=event.topic,
                    text=event.text,
                    fields=fields,
                    clerk=clerk,
                )
            )
