"""A whole run, read once: each call with the runs of its handler, each server's own events, and the terms it shows.

``RunHistory`` adds the questions that several of the explainer's finders ask of it.
"""

from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Collection, Iterable, Sequence
from functools import cached_property
from typing import Any, TypeVar

from raftkit.model import Quorum
from raftkit.trace import (
    FaultBegan,
    Logged,
    MembersRead,
    Persisted,
    Restored,
    RpcAnswered,
    ServerCreated,
    SnapshotApplied,
)
from raftkit.trace._events import (
    Applied,
    Event,
    RpcDelivered,
    RpcReplied,
    RpcSent,
    ServerCrashed,
    Started,
    TestBegan,
)
from raftkit.trace.calls import Call, CallReader, Handling, as_paper_call
from raftkit.trace.causality import server_of
from raftkit.trace.log_lines import line_text
from raftkit.trace.messages import command_key
from raftkit.trace.servers import TermEvidence, term_shown

_NO_COMMAND = (None, "(0 bytes)")
_E = TypeVar("_E", bound=Event)
LAST_LINES, LONGEST_LINE = 12, 200
"""How much a failure keeps of what was printed."""


class _KeepingReader(CallReader):
    """Forgets nothing, and makes a ``PaperCall`` of each call that is one."""

    def __init__(self, *, has_commands: bool) -> None:
        super().__init__()
        self._has_commands = has_commands

    def _keep(self, call: Call) -> Call:
        call = self.calls[call.request.call] = as_paper_call(call, has_commands=self._has_commands) or call
        return call

    def _forget(self, number: int) -> None:
        pass


class TraceHistory:
    """The events of one run, paired and indexed. The calls of clerks are not Raft's, and are left out.

    Attributes:
        size: How many servers there are.
        reader: Has read all calls, and knows which conventions the run has confirmed.
        calls: In the order in which they were sent.
        replies: The handlings that have returned, in that order.
        terms: By server, each event that shows its term.
    """

    def __init__(self, events: Sequence[Event]) -> None:
        self.events = events
        self.end_ns = events[-1].at_ns if events else 0
        self.size = next((event.servers for event in events if type(event) is TestBegan), 0)
        self.is_app = any(type(event) is TestBegan and event.is_app for event in events[:1])
        self.changes_members = any(type(event) is TestBegan and event.voters for event in events[:1])
        self.calls: list[Call] = []
        self.replies: list[Handling] = []
        self.terms: dict[int, list[TermEvidence]] = defaultdict(list)
        self._lines = {id(event): line for line, event in enumerate(events, 1)}
        self._by_type: dict[type[Event], list[Any]] = defaultdict(list)
        self._by_server: dict[int | None, list[Event]] = defaultdict(list)
        self._handlings: dict[int, Handling] = {}  # by the ``id`` of a delivery or a reply
        self._highest_term: dict[int, TermEvidence] = {}
        self._terms_before: dict[Handling, TermEvidence | None] = {}
        self.reader = _KeepingReader(has_commands=any(type(e) is Started and e.accepted for e in events))
        for event in events:
            is_from_clerk = 0 < self.size <= getattr(event, "source", 0)
            if not is_from_clerk:
                self._take(event)

    def _take(self, event: Event) -> None:
        self._by_type[type(event)].append(event)
        self._by_server[server_of(event)].append(event)
        call, handling = self.reader.read(event), self.reader.handling
        if type(event) is RpcSent and call is not None:
            self.calls.append(call)
        elif type(event) is ServerCrashed:
            self._highest_term.pop(event.server, None)
        elif handling is not None and isinstance(event, RpcDelivered | RpcReplied):
            self._take_handling(event, handling)
        if shown := term_shown(event, call, handling):
            self.terms[shown.server].append(shown)
            highest = self._highest_term.get(shown.server)
            if highest is None or shown.term > highest.term:
                self._highest_term[shown.server] = shown

    def _take_handling(self, event: RpcDelivered | RpcReplied, handling: Handling) -> None:
        self._handlings[id(event)] = handling
        if handling not in self._terms_before:
            self._terms_before[handling] = self._highest_term.get(event.target)
            handling.call.handlings = (*handling.call.handlings, handling)
        if type(event) is RpcReplied:
            self.replies.append(handling)

    def line(self, event: Event) -> int:
        """Return the line of an event in the trace, from 1; 0 if it is not an event of this run."""
        return self._lines.get(id(event), 0)

    def call_of(self, event: Event) -> Call | None:
        """Return the call that an event belongs to."""
        return self.reader.calls.get(getattr(event, "call", -1))

    def handling_of(self, event: Event) -> Handling | None:
        """Return the handling that a delivery begins, or that a reply ends."""
        return self._handlings.get(id(event))

    def term_before(self, handling: Handling) -> TermEvidence | None:
        """Return the highest term that the receiver had shown when the request arrived, since its last start."""
        return self._terms_before[handling]

    def all(self, kind: type[_E]) -> Sequence[_E]:
        """Return all events of a type."""
        return self._by_type[kind]

    def of(self, server: int, after: Event | None = None, before: Event | None = None) -> Sequence[Event]:
        """Return the events of a server between two events, without these two."""
        own = self._by_server[server]
        first = 0 if after is None else bisect_right(own, self.line(after), key=self.line)
        end = len(own) if before is None else bisect_left(own, self.line(before), key=self.line)
        return own[first:end]

    @cached_property
    def has_own_indexes(self) -> bool:
        """Whether messages number entries differently from the service: from 0, or with entries of their own."""
        if self.changes_members:
            return True
        commands: dict[int, list[Any]] = defaultdict(list)
        for call in self.calls:
            if (call.prev_index or 0) < 0:
                return True
            for index, entry in call.raw_entries().items():
                if (key := command_key(entry)) is not None:
                    if entry[key] in _NO_COMMAND:
                        return True
                    commands[index].append(entry[key])
        # The first commands that services get must stand at the same indexes in the messages.
        known = [event for event in self.all(Applied)[:3] if event.index in commands]
        if self.is_app and not commands:
            return True  # entries that cannot be read may be no-ops
        return bool(known) and not any(event.command in commands[event.index] for event in known)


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
