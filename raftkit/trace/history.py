"""A whole run, read once: each call with the runs of its handler, each server's own events, and the terms it shows."""

from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Sequence
from functools import cached_property
from typing import Any, TypeVar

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
from raftkit.trace.messages import command_key
from raftkit.trace.servers import TermEvidence, term_shown

_NO_COMMAND = (None, "(0 bytes)")
_E = TypeVar("_E", bound=Event)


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
