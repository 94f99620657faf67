"""A run as explanations read it: the trace's own history, and the questions that several finders ask of it."""

from collections.abc import Collection, Iterable
from functools import cached_property
from typing import TypeVar

from raftkit.model import Quorum
from raftkit.trace import (
    Applied,
    Event,
    FaultBegan,
    Logged,
    MembersRead,
    Persisted,
    Restored,
    RpcAnswered,
    RpcDelivered,
    RpcReplied,
    RpcSent,
    ServerCrashed,
    ServerCreated,
    SnapshotApplied,
    Started,
)
from raftkit.trace.calls import Call, Handling
from raftkit.trace.history import TraceHistory
from raftkit.trace.log_lines import line_text

_E = TypeVar("_E", bound=Event)
LAST_LINES, LONGEST_LINE = 12, 200
"""How much a failure keeps of what was printed."""


class RunHistory(TraceHistory):
    """The events of one run, with what they show of restarts, commands and services."""

    @property
    def quorum(self) -> Quorum:
        """All servers. Finders that read it are not asked if members change."""
        return Quorum.of_size(self.size)

    def completing_majority(self, answers: Iterable[Event]) -> Event:
        """Return the answer with which a candidate or a leader has a majority, given one from each of enough peers.

        It counts itself, so of five servers this is the second answer.
        """
        peers_needed = self.quorum.majority - 1
        return sorted(answers, key=self.line)[peers_needed - 1]

    def is_before(self, first: Event, second: Event) -> bool:
        """Whether one event comes before another in the trace. Both may have the same time."""
        return self.line(first) < self.line(second)

    def is_recent(self, event: Event, span_ns: int) -> bool:
        """Whether an event lies within so much time before the end of the run."""
        return event.at_ns >= self.end_ns - span_ns

    def last_output(self, servers: Collection[int]) -> tuple[str, ...]:
        """Return the last lines that these servers have printed or logged; with none given, those of all."""
        logged = [each for each in self.all(Logged) if each.server in servers or not servers][-LAST_LINES:]
        return tuple(line_text(event)[:LONGEST_LINE] for event in logged)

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

    def sent_by(self, server: int, after: Event | None = None, before: Event | None = None) -> list[Call]:
        """Return the calls that a server began between two events."""
        requests = (event for event in self.of(server, after, before) if type(event) is RpcSent)
        return [call for event in requests if (call := self.call_of(event))]

    @cached_property
    def appends(self) -> list[Call]:
        """All calls of AppendEntries."""
        return [call for call in self.calls if call.is_append]

    def appends_of(self, leader: int, term: int | None) -> list[Call]:
        """Return the AppendEntries that a server has sent in a term; none if it did not lead that term."""
        return [call for call in self.appends if (call.source, call.term) == (leader, term)]

    @property
    def last_leader(self) -> int | None:
        """The sender of the run's last AppendEntries."""
        return self.appends[-1].source if self.appends else None

    def delivered_call(self, event: Event) -> Call | None:
        """Return the call whose request arrives with an event; None for an event of any other type."""
        return self.call_of(event) if type(event) is RpcDelivered else None

    def ended_handling(self, event: Event) -> Handling | None:
        """Return the handling that replies with an event; None for an event of any other type."""
        return self.handling_of(event) if type(event) is RpcReplied else None

    def reports_of(self, server: int) -> list[MembersRead]:
        """Return each answer of a server to the question which members it uses."""
        return [each for each in self.all(MembersRead) if each.server == server]

    def last_term(self, server: int) -> int | None:
        """Return the term that a server has shown last; None if it has shown none."""
        shown = self.terms[server]
        return shown[-1].term if shown else None

    def highest_term(self, server: int) -> int:
        """Return the highest term that a server has ever shown; 0 if it has shown none."""
        return max((shown.term for shown in self.terms[server]), default=0)

    def term_heard(self, event: Event) -> int | None:
        """Return the term of the request or the answer that arrives with an event."""
        call = self.call_of(event)
        if call is not None and type(event) is RpcDelivered:
            return call.term
        return call.reply_term if call and type(event) is RpcAnswered else None

    @cached_property
    def has_clock_faults(self) -> bool:
        """Whether the test has changed the clocks. Then a timeout in the trace is not what the server chose."""
        return any(fault.kind == "clock" for fault in self.all(FaultBegan))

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

    def first_start_line(self, index: int) -> int:
        """Return the line at which a leader first accepted a command for an index; 0 if none has."""
        return next((self.line(each) for each in self.starts if each.index == index), 0)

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

    def applied_index(self, server: int) -> int:
        """Return the last index that a server's service has at the end of the run; 0 if the server is down."""
        return self.reached[server][0] if server in self.reached else 0
