"""A run as explanations read it: each call with its deliveries, replies and answer, and each server's own events."""

import re
from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Sequence
from dataclasses import dataclass, field
from functools import cached_property
from typing import Any, TypeVar

from raftkit.model import Quorum
from raftkit.trace import (
    Applied,
    Event,
    Persisted,
    Restored,
    RpcAnswered,
    RpcDelivered,
    RpcFailed,
    RpcReplied,
    RpcSent,
    ServerCrashed,
    ServerCreated,
    SnapshotApplied,
    Started,
    TestBegan,
    messages,
)
from raftkit.trace.causality import server_of
from raftkit.trace.messages import (
    MessageKind,
    command_key,
    entry_range,
    flag,
    key_of,
    kind_of,
    number,
    parse_vote_request,
)
from raftkit.trace.terms import TermEvidence, term_evidence

SHOWN = 5
"""A trace keeps so many entries at the beginning of a long list, and the last one."""
VOTE, APPEND, SNAPSHOT = MessageKind.REQUEST_VOTE, MessageKind.APPEND_ENTRIES, MessageKind.INSTALL_SNAPSHOT
_PLACES = {
    VOTE: ("last_log_index", "last_log_term"),
    APPEND: ("prev_index", "prev_term"),
    SNAPSHOT: ("included_index", "included_term"),
}
"""The fields by which each request names one entry of the log."""
_NO_COMMAND = (None, "(0 bytes)")

_E = TypeVar("_E", bound=Event)


@dataclass(slots=True, eq=False)
class Call:
    """A request and what became of it. A value that the request does not show is None.

    Attributes:
        prev: The index before the entries of an AppendEntries.
        last: The index at which an AppendEntries or a snapshot ends; ``prev`` for a heartbeat.
        is_ballot: Whether it asks for a real vote, and not for a PreVote.
        handlings: One for the request, and one for each duplicate of it.
        end: The answer or the failure that the caller got.
        has_flag: False if its replies have a number that may not mean yes or no.
    """

    request: RpcSent
    kind: MessageKind | None
    term: int | None
    prev: int | None = None
    last: int | None = None
    is_ballot: bool = False
    handlings: list["Handling"] = field(default_factory=list)
    end: RpcAnswered | RpcFailed | None = None
    has_flag: bool = True

    @property
    def source(self) -> int:
        return self.request.source

    @property
    def target(self) -> int:
        return self.request.target

    @property
    def is_append(self) -> bool:
        return self.kind is MessageKind.APPEND_ENTRIES

    @property
    def is_snapshot(self) -> bool:
        return self.kind is MessageKind.INSTALL_SNAPSHOT

    @property
    def is_vote(self) -> bool:
        return self.kind is MessageKind.REQUEST_VOTE

    @property
    def is_heartbeat(self) -> bool:
        return self.prev is not None and self.prev == self.last

    @property
    def original(self) -> "Handling | None":
        """The handling of the request itself. Only its reply is sent."""
        return next((each for each in self.handlings if not each.is_copy), None)

    @property
    def accepted(self) -> bool | None:
        """What the reply that was sent says."""
        return original.accepted if (original := self.original) else None

    @property
    def answer(self) -> RpcAnswered | None:
        return self.end if type(self.end) is RpcAnswered else None

    @property
    def last_entry(self) -> tuple[int, int] | None:
        """The term and the index of a candidate's last entry."""
        term, index = self.number("last_log_term"), self.number("last_log_index")
        return None if term is None or index is None else (term, index)

    def number(self, name: str) -> int | None:
        """Return a field of the request."""
        return number(self.request.args, name)

    def flag(self, reply: Any) -> bool | None:
        """Return whether a reply grants the vote, or reports a success; None if that cannot be read."""
        return flag(reply, "granted" if self.is_vote else "success") if self.has_flag else None

    def carries(self, index: int) -> bool | None:
        """Whether the request brings the entry at an index; None if that cannot be read."""
        if self.is_vote or (self.kind is None and messages.is_pre_vote(self.request)):
            return False
        return None if self.last is None else (self.prev or 0) < index <= self.last

    def entries(self) -> dict[int, Any]:
        """Return by index those entries of an AppendEntries that the trace shows."""
        if self.prev is None or self.last is None:
            return {}
        shown = messages.field(self.request.args, "entries") or []
        if len(shown) == self.last - self.prev and not any(type(each) is str for each in shown):
            return dict(enumerate(shown, self.prev + 1))
        return {**dict(enumerate(shown[:SHOWN], self.prev + 1)), self.last: shown[-1]}


@dataclass(slots=True, eq=False, kw_only=True)
class PaperCall(Call):
    """One of the paper's three requests, whose term and place in the log can all be read. Watched rules judge these.

    A PreVote is none, nor is a piece of a snapshot before the last: ``Offset=0, Done=false`` installs nothing.

    Attributes:
        index: The candidate's last entry, the entry before the new ones, or the last entry of the snapshot. Its name
            may have a prefix, as in ``CandidateLastLogIndex``.
        index_term: The term of that entry.
        reach: The last index that the request brings or vouches for.
        brought: Term and command by index; a trace leaves out the middle of a long list.
    """

    kind: MessageKind
    term: int
    index: int
    index_term: int
    reach: int
    brought: dict[int, tuple[int, Any]] = field(default_factory=dict)

    @property
    def reply(self) -> Any:
        """The fields of the reply to the request itself, not to a copy of it."""
        return original.reply.reply if (original := self.original) and original.reply else None

    def verdict(self, reply: Any) -> bool | None:
        """Return whether a reply says yes; None if it cannot be read."""
        if self.is_snapshot:
            return None if (term := number(reply, "term")) is None else term <= self.term
        return self.flag(reply)

    def acknowledged(self, reply: Any) -> int:
        """Return the last index that a successful reply answers for.

        Some followers accept every heartbeat, and say in ``MatchIndex`` how far the logs agree, also below ``prev``.
        """
        if self.is_snapshot:
            return self.reach
        ends = messages.conflict_hints(reply, accepted=True)
        is_match = any("match" in messages.normalize_name(key) for key in reply)
        return min([self.reach, *(end for end in ends if end > self.index or (is_match and end >= 0))])


@dataclass(slots=True, eq=False)
class Handling:
    """One run of a handler.

    Attributes:
        own_term: The highest term that the receiver had shown when the request arrived, since its last start.
        accepted: Whether the reply accepts the entries or grants the vote; None if that cannot be read.
        term: The term in the reply.
    """

    call: Call
    delivery: Event
    is_copy: bool
    own_term: TermEvidence | None
    reply: RpcReplied | None = None
    accepted: bool | None = None
    term: int | None = None

    @property
    def last_event(self) -> Event:
        return self.reply or self.delivery

    @property
    def is_outdated(self) -> bool:
        """Whether the reply has a later term than the request."""
        return self.term is not None and self.call.term is not None and self.term > self.call.term


class RunHistory:
    """The events of one run, paired and indexed.

    Attributes:
        calls: Those of servers, in the order in which they were sent. Those of clerks are not Raft's.
        replies: The handlings that have returned, in that order.
        terms: By server, each event that shows its term.
    """

    def __init__(self, events: Sequence[Event]) -> None:
        self.events = events
        self.end_ns = events[-1].at_ns if events else 0
        self.size = next((event.servers for event in events if type(event) is TestBegan), 0)
        self.changes_members = any(type(event) is TestBegan and event.voters for event in events[:1])
        self.calls: list[Call] = []
        self.replies: list[Handling] = []
        self.terms: dict[int, list[TermEvidence]] = defaultdict(list)
        self._lines = {id(event): line for line, event in enumerate(events, 1)}
        self._by_type: dict[type[Event], list[Any]] = defaultdict(list)
        self._by_server: dict[int | None, list[Event]] = defaultdict(list)
        self._calls: dict[int, Call] = {}
        self._handlings: dict[int, Handling] = {}
        self._highest: dict[int, TermEvidence] = {}
        self._has_commands = any(type(event) is Started and event.accepted for event in events)
        self._votes_are_flags = _votes_are_flags(events)
        for event in events:
            if 0 < self.size <= getattr(event, "source", 0):
                continue
            self._by_type[type(event)].append(event)
            self._by_server[server_of(event)].append(event)
            self._pair(event)
            self._note_term(event)

    def _pair(self, event: Event) -> None:
        if type(event) is RpcSent:
            sent = self._calls[event.call] = _read(event, self._has_commands)
            sent.has_flag = self._votes_are_flags or not sent.is_vote
            self.calls.append(sent)
        elif (call := self.call_of(event)) is None:
            return
        elif isinstance(event, RpcAnswered | RpcFailed):
            call.end = event
        elif type(event) is RpcDelivered:
            self._handlings[id(event)] = self._begin(call, event, event.copy)
        elif type(event) is RpcReplied:
            running = (each for each in call.handlings if each.reply is None and each.is_copy == event.copy)
            handling = next(running, None) or self._begin(call, call.request, event.copy)
            handling.reply, handling.term = event, number(event.reply, "term")
            handling.accepted = call.flag(event.reply)
            self._handlings[id(event)] = handling
            self.replies.append(handling)

    def _begin(self, call: Call, delivery: Event, is_copy: bool) -> Handling:
        call.handlings.append(Handling(call, delivery, is_copy, self._highest.get(call.target)))
        return call.handlings[-1]

    def _note_term(self, event: Event) -> None:
        if type(event) is ServerCrashed:
            self._highest.pop(event.server, None)
        call = self.call_of(event) if type(event) is RpcReplied else None
        if shown := term_evidence(event, term_evidence(call.request) if call else None):
            self.terms[shown.server].append(shown)
            if shown.server not in self._highest or shown.term > self._highest[shown.server].term:
                self._highest[shown.server] = shown

    @property
    def quorum(self) -> Quorum:
        """All servers. Finders that read it are not asked if members change."""
        return Quorum.of_size(self.size)

    def line(self, event: Event) -> int:
        """Return the line of an event in the trace, from 1; 0 if it is not an event of this run."""
        return self._lines.get(id(event), 0)

    def call_of(self, event: Event) -> Call | None:
        """Return the call that an event belongs to."""
        return self._calls.get(getattr(event, "call", -1))

    def handling_of(self, event: Event) -> Handling | None:
        """Return the handling that a delivery begins, or that a reply ends."""
        return self._handlings.get(id(event))

    def wipes(self, server: int) -> list[int]:
        """Return the lines at which a server has lost its disk."""
        return [
            self.line(each) for each in self.all(ServerCrashed) if each.is_wiped and each.server == server
        ]

    def all(self, kind: type[_E]) -> Sequence[_E]:
        """Return all events of a type."""
        return self._by_type[kind]

    def of(self, server: int, after: Event | None = None, before: Event | None = None) -> Sequence[Event]:
        """Return the events of a server between two events, without these two."""
        own = self._by_server[server]
        first = 0 if after is None else bisect_right(own, self.line(after), key=self.line)
        end = len(own) if before is None else bisect_left(own, self.line(before), key=self.line)
        return own[first:end]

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
        return call.original.term if call and call.original and type(event) is RpcAnswered else None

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

    @cached_property
    def has_own_indexes(self) -> bool:
        """Whether messages number entries differently from the service: from 0, or with entries of their own."""
        if self.changes_members:
            return True
        commands: dict[int, list[Any]] = defaultdict(list)
        for call in self.calls:
            if (call.prev or 0) < 0:
                return True
            for index, entry in call.entries().items():
                if (key := command_key(entry)) is not None:
                    if entry[key] in _NO_COMMAND:
                        return True
                    commands[index].append(entry[key])
        known = [event for event in self.all(Applied)[:3] if event.index in commands]
        return bool(known) and not any(event.command in commands[event.index] for event in known)


def _votes_are_flags(events: Sequence[Event]) -> bool:
    """A number in VoteGranted may name the server that has the vote. Its 0 is then a yes for server 0."""
    replies = ((each.source, number(each.reply, "granted")) for each in events if type(each) is RpcReplied)
    votes = {(candidate, value) for candidate, value in replies if value is not None}
    one_means_yes = any(value == 1 != candidate for candidate, value in votes)
    return all(one_means_yes and value in (0, 1) for _, value in votes)


def _read(request: RpcSent, has_commands: bool) -> Call:
    paper = _paper_call(request) or (None if has_commands else _without_log(request))
    call = paper or Call(request, kind_of(request.method), number(request.args, "term"))
    if call.is_append and (carried := entry_range(request)):
        is_hidden = messages.field(request.args, "entries") is None and not messages.parse_append_request(
            request.args
        )
        if not is_hidden:
            call.prev, call.last = carried[0] - 1, carried[1]
    elif call.is_snapshot:
        call.last = call.number("included_index")
    call.is_ballot = parse_vote_request(request) is not None
    return call


def _paper_call(request: RpcSent) -> PaperCall | None:
    kind, args = kind_of(request.method), request.args
    if kind is None or (kind is VOTE and parse_vote_request(request) is None):
        return None
    term, (index, index_term) = number(args, "term"), (_prefixed(args, name) for name in _PLACES[kind])
    if term is None or index is None or index_term is None or (kind is SNAPSHOT and _is_piece(args)):
        return None
    call = PaperCall(request, kind=kind, term=term, index=index, index_term=index_term, reach=index)
    if kind is APPEND:
        is_hidden = key_of(args, "entries") is None and messages.hides_something(
            request.method, args, is_reply=False
        )
        if is_hidden or not (ends := entry_range(request)):
            return None
        call.reach, shown = ends[1], messages.field(args, "entries") or []
        for at, entry in enumerate(shown, 1):
            if (entry_term := number(entry, "term")) is not None:
                command = messages.field(entry, "command")
                call.brought[call.reach if at == len(shown) else index + at] = entry_term, command
    return call


def _without_log(request: RpcSent) -> PaperCall | None:
    """In part A, a lab has no log yet, and its requests may have no fields for one. They speak of an empty log."""
    kind, args, term = kind_of(request.method), request.args, number(request.args, "term")
    if (
        kind is None
        or kind is SNAPSHOT
        or term is None
        or messages.hides_something(request.method, args, is_reply=False)
    ):
        return None
    is_ballot = kind is not VOTE or parse_vote_request(request) is not None
    has_log = messages.field(args, "entries") or any(number(args, name) for name in _PLACES[kind])
    return (
        PaperCall(request, kind=kind, term=term, index=0, index_term=0, reach=0)
        if is_ballot and not has_log
        else None
    )


def _prefixed(args: Any, meaning: str) -> int | None:
    if (value := number(args, meaning)) is not None or type(args) is not dict:
        return value
    ending = (
        meaning.replace("_", "").replace("included", "included?") + "$"
    )  # many labs write LastIncludeIndex
    values = (each for key, each in args.items() if re.search(ending, messages.normalize_name(key)))
    return next((each for each in values if type(each) is int), None)


def _is_piece(args: dict[str, Any]) -> bool:
    named = {messages.normalize_name(key): value for key, value in args.items()}
    return "offset" in named and named.get("done") is False
