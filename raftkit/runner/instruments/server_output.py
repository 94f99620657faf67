"""What the servers of a test log and print: counted for the result, and forwarded for ``-v``."""

from collections.abc import Callable

from raftkit.runner.request import LogEvent
from raftkit.trace import Event, Logged, Trace

PRINTED = "PRNT"
"""The topic of lines that an implementation prints, in the trace."""

OnLog = Callable[[LogEvent], None]


class ServerOutput:
    """Passes each line to ``on_log`` once, even if the test begins again and repeats its lines."""

    def __init__(self, on_log: OnLog | None, servers: int) -> None:
        self._servers = servers
        self._on_log = on_log
        self._forwarded = self._lines = self.printed_lines = 0

    def listen(self, trace: Trace) -> None:
        """Begin to count the lines of a new try."""
        self._lines = self.printed_lines = 0
        trace.subscribe(self._on_logged, Logged)

    def _on_logged(self, event: Event) -> None:
        assert isinstance(event, Logged)
        self._lines += 1
        self.printed_lines += event.topic == PRINTED
        if self._on_log is not None and self._lines > self._forwarded:
            self._forwarded = self._lines
            fields = {key: str(value) for key, value in event.fields.items()}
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
