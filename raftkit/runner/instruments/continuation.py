"""A run that is the same as its seed's up to a line of the trace, and has other random numbers from there on.

It is made from the start, like any other run. So it has the usual limits, and any worker can make it. Only streams of
this process change: servers in another process (Go, programs, isolation) would keep their numbers.
"""

from collections.abc import Iterator
from contextlib import contextmanager

from raftkit.runner.instruments.instrument import Instrument
from raftkit.runner.purpose import Continuation
from raftkit.simulator import changeable_chance
from raftkit.trace import Event, Trace


class ContinuationInstrument(Instrument):
    """Changes the random numbers of a run when its trace reaches the continuation's line."""

    def __init__(self, continuation: Continuation) -> None:
        self._continuation = continuation

    @contextmanager
    def around_run(self, trace: Trace) -> Iterator[None]:
        with changeable_chance() as chance:

            def count(event: Event) -> None:
                if trace.lines == self._continuation.line:
                    trace.unsubscribe(count)
                    chance.change(self._continuation.number)

            trace.subscribe(count)
            yield
