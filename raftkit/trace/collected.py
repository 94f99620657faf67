"""Keeps a run's events in memory, in the form that a reader of its file would get."""

from collections.abc import Iterable
from contextlib import closing

from raftkit.trace._events import Event
from raftkit.trace._reader import TraceReader
from raftkit.trace._writer import Trace


def collect_events(trace: Trace, events: list[Event]) -> None:
    """Add the events of a trace to a list, which is complete once the trace is closed.

    A listener would get long lists of entries whole. Those fill the memory, and a check could then see more than the
    explanation that later reads the file.
    """
    reader = TraceReader("the trace")
    trace.on_lines = lambda lines: events.extend(filter(None, map(reader.event, lines.splitlines())))


def as_stored(events: Iterable[Event]) -> list[Event]:
    """Return events that a listener has got, in that same form."""
    trace, stored = Trace(), list[Event]()
    collect_events(trace, stored)
    with closing(trace):
        for event in events:
            trace.emit(event)
    return stored
