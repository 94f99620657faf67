"""What a server's own messages prove about its log, if it follows Figures 2 and 13.

Where the trace leaves room for two logs, less is known. So a step that contradicts a known log is a violation.
"""

from bisect import bisect_left, insort
from collections.abc import Iterator
from typing import Any

import msgspec

from raftkit.trace._events import (
    Event,
    RpcDelivered,
    RpcSent,
    ServerCrashed,
    ServerCreated,
    SnapshotApplied,
    SnapshotTaken,
    Started,
)
from raftkit.trace.calls import Call, Handling, SentEntry
from raftkit.trace.history import TraceHistory
from raftkit.trace.messages import conflict_hints


class KnownEntry(msgspec.Struct, frozen=True):
    """An entry that a server has shown.

    Attributes:
        command: None if it is not known.
        arrived_with: The event with which the entry reached the server.
        last_shown_by: The last event by which the server has shown it.
    """

    index: int
    term: int
    command: Any
    arrived_with: Event
    last_shown_by: Event


class KnownLog:
    """The log of one server at one moment.

    Attributes:
        max_length: The log ends at this index or earlier; None if that is not known.
        snapshot_index: The entries up to this index may be in a snapshot.
        commit_index: The server has heard that this index is committed. Some Rafts refuse requests that begin earlier.
        followed_term: The latest term of a leader whose entries the server has taken.
    """

    def __init__(self, history: TraceHistory) -> None:
        self._history = history
        self._entries: dict[int, KnownEntry] = {}
        self._indexes: list[int] = []  # of these entries, in order
        self._running: list[Handling] = []
        self._snapshot_terms: dict[
            int | None, int | None
        ] = {}  # of leaders' snapshots, by their last indexes
        self._own_term = -1  # in which it has last asked for votes or led
        self._changed_line = 0
        self.max_length: int | None = 0
        self.snapshot_index = 0
        self.commit_index = 0
        self.followed_term = -1

    # -- questions -----------------------------------------------------------------

    def entry(self, index: int) -> KnownEntry | None:
        """Return the entry at an index. Between two entries of one term, all have that term."""
        if index in self._entries:
            return self._entries[index]
        place = bisect_left(self._indexes, index)
        if not 0 < place < len(self._indexes):
            return None
        below, above = self._entries[self._indexes[place - 1]], self._entries[self._indexes[place]]
        if below.term != above.term:
            return None
        return KnownEntry(index, above.term, None, above.arrived_with, above.last_shown_by)

    @property
    def highest(self) -> KnownEntry | None:
        """The last entry that is known. The log may be longer."""
        return self._entries[self._indexes[-1]] if self._indexes else None

    def last_entries(self, count: int) -> list[KnownEntry]:
        """Return the last entries that the server has shown, at most so many. There may be gaps between them."""
        return [self._entries[index] for index in self._indexes[-count:]]

    @property
    def end(self) -> tuple[int, int] | None:
        """The term and the index of the last entry, if the log is known to end there."""
        highest = self.highest
        if highest is None:
            return (0, 0) if self.max_length == 0 and not self._history.has_own_indexes else None
        return (highest.term, highest.index) if highest.index == self.max_length else None

    def is_settled(self, event: Event) -> bool:
        """Whether a step has seen this very log: no other handler was changing it, and no later leader had."""
        handling, call = self._history.handling_of(event), self._history.call_of(event)
        if any(each is not handling for each in self._running):
            return False
        if handling is not None:
            return self._changed_line < self._history.line(handling.delivery)
        # A request may be sent long after it was made.
        if call and call.is_vote_request and self._ends_in_term_of(call):
            return False  # the candidate has won since
        term = call.term if call else getattr(event, "term", None)
        return term is None or term > self.followed_term

    # -- events --------------------------------------------------------------------

    def see(self, event: Event) -> None:
        """Take in the server's next event."""
        if handling := self._history.handling_of(event):
            call = handling.call
            if not (call.is_vote_request or call.is_pre_vote or call.is_probe):
                self._see_handler(event, handling)
        elif type(event) is RpcSent:
            sent = self._history.call_of(event)
            if sent and (sent.term or 0) > self.followed_term:
                self._see_own_request(sent)
        elif type(event) is Started:
            if event.accepted and event.term > self.followed_term:
                self._see_command(event)
        elif isinstance(event, SnapshotTaken | SnapshotApplied):
            self._see_snapshot(event)
        elif type(event) is ServerCrashed:
            self._see_crash()
        elif type(event) is ServerCreated and event.first_index is not None:
            self._may_reach(event.first_index - 1)

    def _see_handler(self, event: Event, handling: Handling) -> None:
        call = handling.call
        if type(event) is RpcDelivered:
            self._running.append(handling)
            if call.is_snapshot:
                self._snapshot_terms[call.last_index] = call.snapshot_term
            return
        self._running = [each for each in self._running if each is not handling]
        if handling.is_outdated and not handling.is_accepted:
            return  # it has ignored an old leader
        before = self._outline()
        if handling.is_accepted is False:
            self._refuse(call)
        else:
            self.followed_term = max(self.followed_term, call.term or 0)
            if handling.is_accepted and call.last_index is not None and not _may_vouch_for_less(handling):
                self._take(call, handling.delivery, event)
            else:
                self._may_take(call)
        if before != self._outline():
            self._changed_line = self._history.line(event)

    def _refuse(self, call: Call) -> None:
        """Figure 2 keeps an entry that conflicts at prev_log_index, but some followers delete it at once."""
        if call.prev_index is not None and not self._has(call.prev_index, call.prev_term):
            self._forget_from(max(call.prev_index, 1))

    def _take(self, call: Call, arrived_with: Event, shown_by: Event) -> None:
        """Rules 3 and 4 of AppendEntries."""
        prev_index, last_index = call.prev_index or 0, call.last_index or 0
        named = _named_entries(call)
        self.commit_index = max(self.commit_index, min(call.leader_commit or 0, last_index))
        is_truncated = any(
            index > prev_index and self._contradicts(index, entry.term) for index, entry in named.items()
        )
        if prev_index != 0 and self._contradicts(prev_index, call.prev_term):
            self._forget_from(0)  # it should have refused, so what was known was wrong
        elif not self._cannot_conflict(call):
            matching = (index for index, entry in named.items() if self._has(index, entry.term))
            self._forget_from(max(matching, default=prev_index) + 1)
        if is_truncated:
            self.max_length = last_index
        else:
            self._may_reach(last_index)
        for index, entry in named.items():
            self._put(index, entry, arrived_with, shown_by)

    def _may_take(self, call: Call) -> None:
        """Keep only what is true whether or not the server has followed a request."""
        if not self._cannot_conflict(call):
            self._forget_from(0 if call.prev_index is None else call.prev_index + 1)
        self._may_reach(call.last_index)
        if call.is_snapshot:
            self.snapshot_index = max(self.snapshot_index, call.last_index or 0)

    def _see_own_request(self, call: Call) -> None:
        request = call.request
        self._own_term = max(self._own_term, call.term or 0)
        if call.is_ballot and call.candidate_log_end and self.is_settled(request):
            term, index = call.candidate_log_end
            self._forget_from(index + 1)
            self._put(index, SentEntry(term, None), request, request)
            self.max_length = index
        elif call.is_append:
            for index, entry in _named_entries(call).items():
                if not self._contradicts(index, entry.term):  # a wrong request does not change the log
                    self._put(index, entry, request, request)
            # A leader with entries of its own may have more of them than it has sent.
            self._may_reach(None if self._history.has_own_indexes else call.last_index)

    def _see_command(self, event: Started) -> None:
        self._changed_line = self._history.line(event)
        if self._history.has_own_indexes:
            self.max_length = None
        else:
            self._put(event.index, SentEntry(event.term, event.command), event, event)
            self._may_reach(event.index)

    def _see_snapshot(self, event: SnapshotTaken | SnapshotApplied) -> None:
        """A leader's snapshot replaces the whole log, unless the log has its last entry (Figure 13)."""
        self.snapshot_index = max(self.snapshot_index, event.index)
        term = self._snapshot_terms.get(event.index) if type(event) is SnapshotApplied else None
        if term is not None and not self._history.has_own_indexes and not self._has(event.index, term):
            self._forget_from(0)
            self._put(event.index, SentEntry(term, None), event, event)

    def _see_crash(self) -> None:
        for running in self._running:  # it may have saved all, some or none of the request
            self._may_take(running.call)
        self._running.clear()
        self.commit_index = 0
        may_have_led = self._own_term > self.followed_term
        if may_have_led:  # a start() that has saved its entry may never have returned
            self.max_length = None

    # -- the entries ---------------------------------------------------------------

    def _outline(self) -> tuple[int | None, tuple[int, int] | None]:
        highest = self.highest
        return self.max_length, None if highest is None else (highest.index, highest.term)

    def _has(self, index: int, term: int | None) -> bool:
        entry = self.entry(index)
        return index == 0 or (entry is not None and entry.term == term)

    def _contradicts(self, index: int, term: int | None) -> bool:
        """Whether the log is known to have an entry of another term at an index."""
        entry = self.entry(index)
        return entry is not None and entry.term != term

    def _ends_in_term_of(self, call: Call) -> bool:
        highest = self.highest
        return highest is not None and highest.term == call.term

    def _cannot_conflict(self, call: Call) -> bool:
        """Whether the log has the request's last entry, or ends with one of the same leader (Log Matching, §5.3)."""
        if self._ends_in_term_of(call):
            return True
        return call.last_index is not None and self._has(call.last_index, _last_term(call))

    def _may_reach(self, index: int | None) -> None:
        """Allow that the log has grown to an index; None for one that is not known."""
        self.max_length = None if index is None or self.max_length is None else max(self.max_length, index)

    def _put(self, index: int, entry: SentEntry, arrived_with: Event, shown_by: Event) -> None:
        if index < 1:
            return
        command = entry.command
        if (old := self.entry(index)) and old.term != entry.term:
            self._forget_from(index)
        elif old:
            arrived_with, command = old.arrived_with, old.command if command is None else command
        if index not in self._entries:
            insort(self._indexes, index)
        self._entries[index] = KnownEntry(index, entry.term, command, arrived_with, shown_by)

    def _forget_from(self, index: int) -> None:
        while self._indexes and self._indexes[-1] >= index:
            del self._entries[self._indexes.pop()]


def _may_vouch_for_less(handling: Handling) -> bool:
    """Whether any number in a reply that accepts may say that the logs match less far than the request reaches."""
    call = handling.call
    ends = conflict_hints(handling.reply.reply, accepted=True) if handling.reply else ()
    return any(min(call.prev_index or 0, 1) <= end < (call.last_index or 0) for end in ends)


def _last_term(call: Call) -> int | None:
    """The term of the entry at which a request ends."""
    if call.is_snapshot:
        return call.snapshot_term
    entry = _named_entries(call).get(call.last_index or 0)
    return None if entry is None else entry.term


def _named_entries(call: Call) -> dict[int, SentEntry]:
    """By index, the entries that an AppendEntries shows, from its prev_log_index on."""
    prev_term = call.prev_term
    if call.prev_index is None or prev_term is None:
        return call.entries()
    return {call.prev_index: SentEntry(prev_term, None), **call.entries()}


def follow_log(history: TraceHistory, server: int) -> Iterator[tuple[Event, KnownLog]]:
    """Yield each event of a server with the log before it. The log is one object that changes."""
    log = KnownLog(history)
    for event in history.of(server):
        yield event, log
        log.see(event)


def log_before(history: TraceHistory, server: int, event: Event) -> KnownLog:
    """Return the log of a server just before an event."""
    log = KnownLog(history)
    for earlier in history.of(server, before=event):
        log.see(earlier)
    return log
