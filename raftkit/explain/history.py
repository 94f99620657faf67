"""A run as explanations read it: the trace's own history, and the questions that several finders ask of it."""

from functools import cached_property
from typing import TypeVar

from raftkit.model import Quorum
from raftkit.trace import (
    Applied,
    Event,
    Persisted,
    Restored,
    RpcAnswered,
    RpcDelivered,
    RpcReplied,
    ServerCrashed,
    ServerCreated,
    SnapshotApplied,
    Started,
)
from raftkit.trace.calls import Handling
from raftkit.trace.history import TraceHistory
from raftkit.trace.messages import MessageKind

VOTE, APPEND, SNAPSHOT = MessageKind.REQUEST_VOTE, MessageKind.APPEND_ENTRIES, MessageKind.INSTALL_SNAPSHOT

_E = TypeVar("_E", bound=Event)


class RunHistory(TraceHistory):
    """The events of one run, with what they show of restarts, commands and services."""

    @property
    def quorum(self) -> Quorum:
        """All servers. Finders that read it are not asked if members change."""
        return Quorum.of_size(self.size)

    def wipes(self, server: int) -> list[int]:
        """Return the lines at which a server has lost its disk."""
        return [
            self.line(each) for each in self.all(ServerCrashed) if each.is_wiped and each.server == server
        ]

    def latest(
        self, kind: type[_E], server: int, after: Event | None = None, before: Event | None = None
    ) -> _E | None:
        """Return a server's last event of a type between two events."""
        return next((each for each in reversed(self.of(server, after, before)) if type(each) is kind), None)

    def restart(
        self, server: int, after: Event | None = None, before: Event | None = None
    ) -> ServerCreated | None:
        """Return a server's last restart between two events."""
        created = self.latest(ServerCreated, server, after, before)
        return created if created is not None and created.incarnation > 1 else None

    def handled_by(
        self, server: int, after: Event | None = None, before: Event | None = None
    ) -> list[Handling]:
        """Return the handlings that a server ended between two events."""
        replies = (event for event in self.of(server, after, before) if type(event) is RpcReplied)
        return [handling for event in replies if (handling := self.handling_of(event))]

    def term_heard(self, event: Event) -> int | None:
        """Return the term of the request or the answer that arrives with an event."""
        call = self.call_of(event)
        if call is not None and type(event) is RpcDelivered:
            return call.term
        return call.reply_term if call and type(event) is RpcAnswered else None

    @cached_property
    def has_files(self) -> bool:
        """Whether servers keep their state in files. Then the trace does not show what a save holds."""
        return any(each.operation for each in self.all(Persisted))

    @cached_property
    def starts(self) -> list[Started]:
        """The commands that leaders have accepted."""
        return [event for event in self.all(Started) if event.accepted]

    @cached_property
    def first_applied(self) -> dict[int, Applied]:
        """By index, the first time that a service got it."""
        return {event.index: event for event in reversed(self.all(Applied))}

    @cached_property
    def names_operations(self) -> bool:
        """Whether the trace says for which call of a clerk a leader has accepted a command."""
        return any(each.operation is not None for each in self.starts)

    def group_of(self, server: int) -> str:
        """Return the name of a server's Raft group; empty unless the trace has named groups."""
        for name, size in getattr(self.events[0], "groups", ()):
            if (server := server - size) < 0:
                return str(name)
        return ""

    def applied_for(self, start: Started) -> Applied | None:
        """Return the first time that a service in the group of a leader got the index which that has promised."""
        if not (group := self.group_of(start.server)):
            return self.first_applied.get(start.index)
        return next(
            (e for e in self.all(Applied) if e.index == start.index and self.group_of(e.server) == group),
            None,
        )

    @cached_property
    def reached(self) -> dict[int, tuple[int, Event]]:
        """By living server, the last index that its service has, and the event that shows it."""
        reached: dict[int, tuple[int, Event]] = {}
        for event in self.events:
            match event:
                case ServerCreated():
                    reached[event.server] = 0, event
                case ServerCrashed():
                    reached.pop(event.server, None)
                case Applied() | SnapshotApplied() | Restored():
                    reached[event.server] = event.index, event
        return reached
