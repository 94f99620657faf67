"""A run that is the same as its seed's up to a line of the trace, and has other random numbers from there on.

It is made from the start, like any other run. So it has the usual limits, and any worker can make it. Only streams of
this process change: servers in another process (Go, programs, isolation) would keep their numbers.
"""

from collections.abc import Iterator
from contextlib import contextmanager

from raftkit.runner.request import Continuation
from raftkit.simulator import changeable_chance
from raftkit.trace import Event, Trace


@contextmanager
def continued(continuation: Continuation | None, trace: Trace) -> Iterator[None]:
    """Change the random numbers of the run that is made meanwhile, when its trace reaches the line."""
    if continuation is None:
        yield
        return
    with changeable_chance() as chance:

        def count(event: Event) -> None:
            if trace.lines == continuation.line:
                trace.unsubscribe(count)
                chance.change(continuation.number)

        trace.subscribe(count)
        yield
