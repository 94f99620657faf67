"""What a server's own messages prove about its log, if it follows Figures 2 and 13.

Where the trace leaves room for two logs, less is known. So a step that contradicts a known log is a wrong step.
"""

from bisect import bisect_left, insort
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

from raftkit.explain.history import Call, Handling, RunHistory
from raftkit.trace import Event, RpcDelivered, RpcSent, ServerCrashed, SnapshotApplied, SnapshotTaken, Started
from raftkit.trace.messages import conflict_hints, field, is_pre_vote, number


@dataclass(frozen=True, slots=True)
class KnownEntry:
    """An entry that a server has shown.

    Attributes:
        command: None if it is not known.
        first: The event with which the entry reached the server.
        shown: The last event by which the server has shown it.
    """

    index: int
    term: int
    command: Any
    first: Event
    shown: Event


class KnownLog:
    """The log of one server at one moment.

    Attributes:
        most: The log ends at this index or earlier; None if that is not known.
        snapshot: The entries up to this index may be in a snapshot.
        committed: The server has heard that this index is committed. Some Rafts refuse requests that begin earlier.
        leaders_term: The latest term of a leader whose entries the server has taken.
    """

    def __init__(self, history: RunHistory) -> None:
        self._history = history
        self._entries: dict[int, KnownEntry] = {}
        self._indexes: list[int] = []
        self._running: list[Handling] = []
        self._offered: dict[int | None, int | None] = {}  # the terms of leaders' snapshots, by their indexes
        self._own_term = -1  # in which it has last asked for votes or led
        self._changed_line = 0
        self.most: int | None = 0
        self.snapshot = 0
        self.committed = 0
        self.leaders_term = -1

    def entry(self, index: int) -> KnownEntry | None:
        """Return the entry at an index. Between two entries of one term, all have that term."""
        place = bisect_left(self._indexes, index)
        if index in self._entries or not 0 < place < len(self._indexes):
            return self._entries.get(index)
        below, above = (self._entries[each] for each in self._indexes[place - 1 : place + 1])
        return (
            KnownEntry(index, above.term, None, above.first, above.shown)
            if below.term == above.term
            else None
        )

    @property
    def highest(self) -> KnownEntry | None:
        """The last entry that is known. The log may be longer."""
        return self._entries[self._indexes[-1]] if self._indexes else None

    @property
    def end(self) -> tuple[int, int] | None:
        """The term and the index of the last entry, if the log is known to end there."""
        highest = self.highest
        if highest is None:
            return (0, 0) if self.most == 0 and not self._history.has_own_indexes else None
        return (highest.term, highest.index) if highest.index == self.most else None

    def is_settled(self, event: Event) -> bool:
        """Whether a step has seen this very log: no other handler was changing it, and no later leader had."""
        handling, call = self._history.handling_of(event), self._history.call_of(event)
        if any(each is not handling for each in self._running):
            return False
        if handling is not None:
            return self._changed_line < self._history.line(handling.delivery)
        term = (
            call.term if call else getattr(event, "term", None)
        )  # a request may be sent long after it was made
        if call and call.is_vote and self.highest and self.highest.term == term:
            return False  # the candidate has won since
        return term is None or term > self.leaders_term

    def see(self, event: Event) -> None:
        """Take in the server's next event."""
        call, handling = self._history.call_of(event), self._history.handling_of(event)
        if handling and not handling.call.is_vote and not is_pre_vote(handling.call.request):
            self._handle(event, handling)
        elif call and type(event) is RpcSent and (call.term or 0) > self.leaders_term:
            self._send(call)
        elif type(event) is Started and event.accepted and event.term > self.leaders_term:
            self._start(event)
        elif isinstance(event, SnapshotTaken | SnapshotApplied):
            self._snapshot(event)
        elif type(event) is ServerCrashed:
            for running in self._running:  # it may have saved all, some or none of the request
                self._may_take(running.call)
            self._running.clear()
            self.committed = 0
            if (
                self._own_term > self.leaders_term
            ):  # a start() that has saved its entry may never have returned
                self.most = None

    def _handle(self, event: Event, handling: Handling) -> None:
        if type(event) is RpcDelivered:
            self._running.append(handling)
            if handling.call.is_snapshot:
                self._offered[handling.call.last] = handling.call.number("included_term")
            return
        self._running = [each for each in self._running if each is not handling]
        call = handling.call
        if handling.is_outdated and not handling.accepted:
            return
        before = self.most, self.highest and (self.highest.index, self.highest.term)
        if call.is_append and handling.accepted is False:
            if call.prev is not None and not self._has(call.prev, call.number("prev_term")):
                self._cut(max(call.prev, 1))  # some followers delete the conflicting entry at once
        else:
            self.leaders_term = max(self.leaders_term, call.term or 0)
            if (
                call.is_append
                and handling.accepted
                and call.last is not None
                and not _vouches_for_less(handling)
            ):
                self._take(call, handling.delivery, event)
            else:
                self._may_take(call)
        if before != (self.most, self.highest and (self.highest.index, self.highest.term)):
            self._changed_line = self._history.line(event)

    def _take(self, call: Call, first: Event, shown: Event) -> None:
        """Rules 3 and 4 of AppendEntries."""
        prev, last = call.prev or 0, call.last or 0
        new = _entries_of(call)
        self.committed = max(self.committed, min(call.number("commit") or 0, last))
        conflicts = [
            i for i, (term, _) in new.items() if i > prev and (own := self.entry(i)) and own.term != term
        ]
        if not self._has(prev, call.number("prev_term")) and self.entry(prev):
            self._cut(0)
        elif not self._follows(call) and (last not in new or not self._has(last, new[last][0])):
            self._cut(max((i for i in new if self._has(i, new[i][0])), default=prev) + 1)
        self.most = last if conflicts else None if self.most is None else max(self.most, last)
        for index, (term, command) in new.items():
            self._put(index, term, command, first, shown)

    def _may_take(self, call: Call) -> None:
        """Keep only what is true whether or not the server has followed a request."""
        last = call.last
        term = (
            call.number("included_term") if call.is_snapshot else _entries_of(call).get(last or 0, (None,))[0]
        )
        if not self._follows(call) and (last is None or not self._has(last, term)):
            self._cut(0 if call.prev is None else call.prev + 1)
        self.most = None if last is None or self.most is None else max(self.most, last)
        if call.is_snapshot:
            self.snapshot = max(self.snapshot, last or 0)

    def _follows(self, call: Call) -> bool:
        """Whether the log ends with an entry of the sender's term: then nothing that it sends can conflict."""
        return self.highest is not None and self.highest.term == call.term

    def _send(self, call: Call) -> None:
        self._own_term = max(self._own_term, call.term or 0)
        if call.is_ballot and call.last_entry and self.is_settled(call.request):
            term, index = call.last_entry
            self._cut(index + 1)
            self._put(index, term, None, call.request, call.request)
            self.most = index
        elif call.is_append:
            for index, (term, command) in _entries_of(call).items():
                if not self.entry(index) or self._has(index, term):  # a wrong request does not change the log
                    self._put(index, term, command, call.request, call.request)
            is_known = call.last is not None and not self._history.has_own_indexes
            self.most = max(self.most, call.last or 0) if is_known and self.most is not None else None

    def _start(self, event: Started) -> None:
        self._changed_line = self._history.line(event)
        if self._history.has_own_indexes:
            self.most = None
        else:
            self._put(event.index, event.term, event.command, event, event)
            self.most = None if self.most is None else max(self.most, event.index)

    def _snapshot(self, event: SnapshotTaken | SnapshotApplied) -> None:
        self.snapshot = max(self.snapshot, event.index)
        term = self._offered.get(event.index) if type(event) is SnapshotApplied else None
        if term is not None and not self._history.has_own_indexes and not self._has(event.index, term):
            self._cut(0)
            self._put(event.index, term, None, event, event)

    def _has(self, index: int, term: int | None) -> bool:
        entry = self.entry(index)
        return index == 0 or (entry is not None and entry.term == term)

    def _put(self, index: int, term: int, command: Any, first: Event, shown: Event) -> None:
        if index < 1:
            return
        if (old := self.entry(index)) and old.term != term:
            self._cut(index)
        elif old:
            first, command = old.first, old.command if command is None else command
        if index not in self._entries:
            insort(self._indexes, index)
        self._entries[index] = KnownEntry(index, term, command, first, shown)

    def _cut(self, index: int) -> None:
        """Forget the entries from an index on."""
        while self._indexes and self._indexes[-1] >= index:
            del self._entries[self._indexes.pop()]


def _vouches_for_less(handling: Handling) -> bool:
    """Whether a reply that accepts says itself that the logs match less far than the request reaches."""
    call = handling.call
    ends = conflict_hints(handling.reply.reply, accepted=True) if handling.reply else ()
    return any(min(call.prev or 0, 1) <= end < (call.last or 0) for end in ends)


def _entries_of(call: Call) -> dict[int, tuple[int, Any]]:
    """By index, the terms and commands that an AppendEntries shows, from its prev_log_index on."""
    shown = {
        index: (number(entry, "term"), field(entry, "command")) for index, entry in call.entries().items()
    }
    if call.prev is not None:
        shown = {call.prev: (call.number("prev_term"), None), **shown}
    return {index: (term, command) for index, (term, command) in shown.items() if term is not None}


def follow_log(history: RunHistory, server: int) -> Iterator[tuple[Event, KnownLog]]:
    """Yield each event of a server with the log before it. The log is one object that changes."""
    log = KnownLog(history)
    for event in history.of(server):
        yield event, log
        log.see(event)


def log_before(history: RunHistory, server: int, event: Event) -> KnownLog:
    """Return the log of a server just before an event."""
    log = KnownLog(history)
    for earlier in history.of(server, before=event):
        log.see(earlier)
    return log
