"""Listeners with a method for each kind of event: the trace calls that directly."""

from collections.abc import Callable
from typing import Any

from raftkit.oracles.shared.event_names import unread
from raftkit.trace import Event, RpcReplied, RpcSent


class TakesByKind:
    """A listener with a method for each kind of event."""

    def __init__(self, takers: dict[type[Event], Callable[[Any], Any]]) -> None:
        self.takers = takers
        self.reads = tuple(takers)

    def __call__(self, event: Event) -> None:
        """Look at one event."""
        self.takers[type(event)](event)


class GivesUp(TakesByKind):
    """An oracle that stops judging after a message that it cannot read, to avoid a false alarm.

    Attributes:
        gave_up: What it gave up at; empty while it judges.
    """

    def __init__(self, takers: dict[type[Event], Callable[[Any], None]]) -> None:
        super().__init__(takers)
        self.gave_up = ""
        self.on_done: Callable[[], None] = lambda: None

    def give_up(self, event: RpcSent | RpcReplied) -> None:
        """Take no further event."""
        self.gave_up = unread(event)
        self.takers = dict.fromkeys(self.takers, lambda _: None)
        self.on_done()
