"""The log format of ShiViz (https://bestchai.bitbucket.io/shiviz): two lines an event, with vector clocks.

A file that is chosen there begins with the regular expression that reads it, and a delimiter of runs: we have none::

    (?<event>.*)\\n(?<host>\\S*) (?<clock>{.*})

    0.635439s  → S2 RequestVote T1 last=0/0
    S0 {"S0":4}
"""

from collections.abc import Iterable, Iterator

import msgspec

from raftkit.model import seconds
from raftkit.report.export.labels import Labels
from raftkit.trace import Event
from raftkit.trace.calls import CallReader
from raftkit.trace.causality import VectorClocks

SHIVIZ_EXPRESSION = r"(?<event>.*)\n(?<host>\S*) (?<clock>{.*})"
"""The expression that describes the format to ShiViz; it is also ShiViz's default for a pasted log."""


def shiviz_log(events: Iterable[Event]) -> Iterator[str]:
    """Yield the log, line by line."""
    yield SHIVIZ_EXPRESSION
    yield ""
    calls, clocks, labels = CallReader(), VectorClocks(), Labels()
    for event in events:
        label = labels.label(event, calls.read(event), calls.handling)
        if label:
            host, clock = clocks.tick(event)
            yield f"{seconds(event.at_ns)}  {label}"  # two spaces: no label can look like a host and its clock
            yield f"{host} {msgspec.json.encode(clock).decode()}"
