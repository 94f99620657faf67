"""The true state of a watched run: what every server has had, voted for and committed, and since when."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import replace
from operator import attrgetter
from typing import Any, NamedTuple, TypeVar

from raftkit.explain.history import VOTE, RunHistory
from raftkit.explain.watched.life import Life, Place, TraceMark, Write, Writes
from raftkit.explain.watched.log import Log
from raftkit.explain.watched.program import Program
from raftkit.explain.watched.records import Recording
from raftkit.explain.watched.replay import find_layout, living, read_lives
from raftkit.explain.watched.variables import LEADER, Field, State
from raftkit.model import Quorum
from raftkit.trace import Event, Restored, RpcReplied, ServerCreated, SnapshotTaken, Started
from raftkit.trace.calls import PaperCall, SentEntry
from raftkit.trace.messages import MessageKind

MOST_ENTRIES = 1_000_000
"""An index above this is a wrong number, and is not followed entry by entry."""

R = TypeVar("R")
_POSITION = attrgetter("position")
_EMPTY = Log(0, None, ())


class Reply(NamedTuple):
    """A server has got a request at one place, and gives its reply at another."""

    place: TraceMark
    request: TraceMark
    call: PaperCall
    fields: Any
    is_yes: bool


class History:
    """A watched run. Every list is in the order of the recording."""

    def __init__(self, recording: Recording, events: Sequence[Event]) -> None:
        self.recording, self.events = recording, events
        self.program = Program(recording)
        self.trace = RunHistory(events)
        calls = {call.request.call: call for call in self.trace.calls if isinstance(call, PaperCall)}
        self.layout = find_layout(recording, events, calls)
        self.name = self.layout.name
        self.lives = read_lives(recording, events, calls, self.layout)
        self.quorum = Quorum(tuple(sorted({each.server for each in events if type(each) is ServerCreated})))
        self.changes = sorted((each for life in self.lives for each in life.changes), key=_POSITION)
        self.unread_cut = self._forget_unread_logs()
        self.received = sorted((each for life in self.lives for each in life.received), key=_POSITION)
        self.emitted = sorted((each for life in self.lives for each in life.emitted), key=_POSITION)
        started = [each for each in events if type(each) is Started and each.accepted]
        self._commands = {(each.index, each.term): repr(each.command) for each in started}
        self._claims = {(each.server, each.term) for each in started} | {
            (call.source, call.term) for call in self.trace.calls if call.is_append
        }
        self._known_commands = set(self._commands.values()) if self.layout.counts_commands else set()
        self._restored = {
            (each.server, each.incarnation): each.index for each in events if type(each) is Restored
        }
        self.snapshots = self.layout.snapshots
        self._votes: dict[tuple[int, int], dict[int, int]] = defaultdict(dict)
        for place, _, call, _, is_granted in self.replies(VOTE):
            if is_granted:
                self._votes[call.term, call.source].setdefault(place.server, place.position)
        replies = sum(type(each.event) is RpcReplied for each in self.emitted)
        self.reads_votes = any(self.replies(VOTE)) or replies == len([*self.replies(*MessageKind)])
        for place in self.emitted:
            if (sent := place.sent) and sent.covered_index > sent.named_index and not sent.brought_entries:
                sent.inferred_entries = _entries_meant(place, sent)
        self._had: dict[tuple[int, int, int | None], int] = {}
        self._covered: dict[int, int] = defaultdict(int)
        self._committed: dict[int, tuple[int | None, int]] = {}
        for change in self.changes:
            self._note(change)

    def _forget_unread_logs(self) -> tuple[Write, int] | None:
        """Drop the logs from the first cut for a snapshot that no field follows, and return it with that index.

        From then on, a position says nothing of an entry's index.
        """
        for at, change in enumerate(() if Field.BASE in self.layout.paths else self.changes):
            old, new, write = change.before.log, change.after.log, change.write_of(Field.LOG)
            is_cut = old and new and old.base == new.base and new.last < old.last
            got = write.life.last_received(write) if is_cut else None
            if got and old and type(got.event) is SnapshotTaken and got.event.index > old.base:
                for later in self.changes[at:]:
                    later.before, later.after = (
                        replace(later.before, log=None),
                        replace(later.after, log=None),
                    )
                for life in self.lives:
                    if life.born and life.born.position > change.position:
                        life.first = replace(life.first, log=None)
                return write, got.event.index
        return None

    def _note(self, change: Writes) -> None:
        log, old, write = change.after.log, change.before.log or _EMPTY, change.writes[-1]
        if log is None or max(abs(log.last), abs(old.base)) > MOST_ENTRIES:
            return
        for index, term in log.lacking_in(old):
            self._had.setdefault((write.server, index, term), change.position)
        covered = self._covered[write.server]
        self._covered[write.server] = max(covered, log.base)
        for index in range(covered + 1, log.base + 1):
            self._had.setdefault((write.server, index, None), change.position)
        if self.has_won(write, change.after) and change.after.commit is not None:
            for index in range(len(self._committed) + 1, min(change.after.commit, log.last) + 1):
                self._committed[index] = log.term_at(index), change.position

    def replies(self, *kinds: MessageKind) -> Iterator[Reply]:
        """Yield the readable replies that servers give to these kinds of requests."""
        for place in self.emitted:
            event, call = place.event, place.call
            if type(event) is not RpcReplied or call is None or call.kind not in kinds or not place.request:
                continue
            if (is_yes := call.accepts(event.reply)) is not None:
                yield Reply(place, place.request, call, event.reply, is_yes)

    def answers(self, *kinds: MessageKind) -> Iterator[tuple[TraceMark, PaperCall]]:
        """Yield the replies that servers get to these kinds of requests, while they are still in their terms."""
        for got in self.received:
            if (call := got.answered) and call.kind in kinds and call.term == got.state.term:
                yield got, call

    def records_of(self, life: Life | None, kind: type[R]) -> Iterator[tuple[Place, R]]:
        """Yield the records of a type, of one life or of all, each with its place."""
        lives = {(each.server, each.incarnation): each for each in self.lives}
        for position, turn, record in living(self.recording, self.events):
            if isinstance(record, kind) and life in (None, own := lives[turn.server, turn.incarnation]):
                yield Place(own, turn.thread, position, turn.at_ns, turn.line, ()), record

    def life_of(self, server: int, position: int) -> Life | None:
        """Return the last incarnation of a server that has begun by a position."""
        lives = (each for each in reversed(self.lives) if each.server == server)
        return next((each for each in lives if each.born and each.born.position < position), None)

    def restored(self, life: Life) -> int:
        """Return the index of the snapshot that the service of a life has loaded by itself; 0 for none."""
        return self._restored.get((life.server, life.incarnation), 0)

    def is_misplaced(self, command: Any, index: int, term: int) -> bool:
        """Whether ``start`` has accepted this command, but another one for this index and term."""
        text = repr(command)
        return text in self._known_commands and self._commands.get((index, term), text) != text

    def voters(self, candidate: int, term: int, position: int) -> set[int]:
        """Return the candidate, and the servers that have granted it their votes by a position."""
        given = self._votes.get((term, candidate), {})
        return {candidate, *(voter for voter, at in given.items() if at <= position)}

    def has_won(self, place: Place, state: State) -> bool:
        """Whether a server leads, or has led in this term: a leader may step down without a later term."""
        voters = self.voters(place.server, state.term or 0, place.position)
        # If neither its role nor its votes can be read, its own word in ``start`` or in AppendEntries counts.
        has_claimed = (
            state.role is None and not self.reads_votes and (place.server, state.term) in self._claims
        )
        return state.role == LEADER or has_claimed or self.quorum.is_majority(voters)

    def leads(self, place: Place, state: State | None = None) -> bool:
        """Whether a server takes itself for the leader; if its role was not found, whether it has won its term."""
        state = state or place.state
        return self.has_won(place, state) if state.role is None else state.role == LEADER

    def holders(self, index: int, term: int, position: int) -> set[int]:
        """Return the servers that have had an entry by a position, in their logs or in a snapshot."""
        return {
            server
            for server in self.quorum.members
            if any(self._had.get((server, index, each), position + 1) <= position for each in (term, None))
        }

    def is_committed(self, index: int, position: int) -> bool:
        """Whether a leader has committed an index before a position."""
        return index <= 0 or self._committed.get(index, (None, position))[1] < position

    def committed_term(self, index: int, position: int) -> int | None:
        """Return the term of the entry that a leader has committed at an index before a position."""
        return self._committed[index][0] if index > 0 and self.is_committed(index, position) else None


def _entries_meant(place: TraceMark, call: PaperCall) -> dict[int, SentEntry]:
    """The first and the last entry of a request whose entries cannot be read, from its sender's log."""
    log = next((each.log for each in place.life.states_in(call.term, place.position)), None)
    ends = call.named_index + 1, call.covered_index
    return {
        index: SentEntry(term, None) for index in ends if log and (term := log.term_at(index)) is not None
    }
