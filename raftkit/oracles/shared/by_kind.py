"""Listeners with a method for each kind of event: the trace calls that directly."""

from collections.abc import Callable, Mapping
from typing import Any

from raftkit.trace import Event


class TakesByKind:
    """A listener with a method for each kind of event.

    Attributes:
        on_done: It calls this when no further event can matter to it, so that the trace saves those calls.
    """

    def __init__(self, takers: Mapping[type[Event], Callable[[Any], Any]]) -> None:
        self.takers = takers
        self.reads = tuple(takers)
        self.on_done: Callable[[], None] = lambda: None

    def __call__(self, event: Event) -> None:
        """Look at one event, if it is of a kind that this listener reads."""
        if taker := self.takers.get(type(event)):
            taker(event)
