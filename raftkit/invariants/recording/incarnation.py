"""What one incarnation of a server did in an instrumented run: its writes, and the messages that it got and sent."""

from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from operator import attrgetter
from typing import Any

from raftkit.invariants.recording.log import OF_THE_LOG, Entries, Field, State
from raftkit.invariants.recording.records import Turn
from raftkit.model import seconds
from raftkit.trace import Event, Persisted, RpcAnswered, RpcDelivered, RpcFailed, RpcReplied, RpcSent
from raftkit.trace.calls import PaperCall

END = 1 << 62
"""A position after all records."""
_POSITION = attrgetter("position")


@dataclass(slots=True, eq=False)
class Place:
    """A point in the recording.

    Attributes:
        position: The number of the record; it orders all places of a run.
        line: The line of the trace that shows it, or the last line before it.
        stack: The statement, then the calls that led there; may be empty.
    """

    life: "Life"
    thread: int
    position: int
    at_ns: int
    line: int
    stack: tuple[int, ...]
    _state: State | None = field(default=None, init=False, repr=False)

    @property
    def server(self) -> int:
        return self.life.server

    @property
    def who(self) -> str:
        return f"S{self.life.server}"

    @property
    def when(self) -> str:
        return f"at t={seconds(self.at_ns)}"

    @property
    def state(self) -> State:
        """The server's variables once this step is complete.

        Each rule asks for them, so they are kept. Whoever still changes the life must use ``Life.state_at``.
        """
        if self._state is None:
            self._state = self.life.state_at(self.position)
        return self._state

    def shows(self, *kinds: type[Event]) -> bool:
        """Whether the server gets or causes an event of one of these types here."""
        return isinstance(self, TraceMark) and type(self.event) in kinds

    def first_showing(self, part: Callable[[State], object]) -> "TraceMark | None":
        """Return the first save or reply that is made with a part of the state as this step has left it.

        A state may exist only between two statements, as in ``votedFor = -1; currentTerm = term``. Another thread may
        send at that moment what it has prepared before. So only this thread counts, and handlers that begin later.
        """
        emitted, value = self.life.emitted, part(self.state)
        for at in range(bisect_right(emitted, self.position, key=_POSITION), len(emitted)):
            mark = emitted[at]
            if part(mark.state) != value:
                break
            is_own = mark.thread == self.thread and mark.shows(Persisted, RpcReplied)
            if is_own or (mark.request and mark.request.position > self.position):
                return mark
        return None

    def slot_at_hand(self) -> int | None:
        """Return the element of ``nextIndex`` for the peer to which the thread sends here, or whose reply it has."""
        got = self.message_at_hand()
        call = getattr(self, "sent", None) or (got and got.answered)
        if not call and got and type(got.event) is RpcFailed:
            call = got.call
        return call.target + self.life.first_id if call else None

    def message_at_hand(self) -> "TraceMark | None":
        """Return the last request, reply or snapshot that this thread has got: the one that it is handling."""
        received = self.life.received
        earlier = reversed(range(bisect_right(received, self.position, key=_POSITION)))
        return next((received[at] for at in earlier if received[at].thread == self.thread), None)

    def request_at_hand(self) -> PaperCall | None:
        """Return the call, if that message is its request."""
        got = self.message_at_hand()
        return got.delivered if got else None

    def reply_at_hand(self) -> PaperCall | None:
        """Return the call, if that message is its reply."""
        got = self.message_at_hand()
        return got.answered if got else None


@dataclass(slots=True, eq=False)
class Write(Place):
    """A statement has changed a variable. The values are as they were recorded."""

    variable: Field
    old: Any
    new: Any

    def concerns(self, peer: int) -> bool:
        """Whether it changes the number that a list keeps for this server."""
        return bool((self.old or {}).get(peer) != (self.new or {}).get(peer))


@dataclass(slots=True, eq=False)
class TraceMark(Place):
    """The server has got an event of the trace, or has caused it.

    Attributes:
        request: For a reply that the server gives: where it got the request.
    """

    event: Event
    call: PaperCall | None
    request: "TraceMark | None" = None

    @property
    def sent(self) -> PaperCall | None:
        """The call, if the server sends its request here."""
        return self.call if type(self.event) is RpcSent else None

    @property
    def answered(self) -> PaperCall | None:
        """The call, if the server gets its reply here."""
        return self.call if type(self.event) is RpcAnswered else None

    @property
    def delivered(self) -> PaperCall | None:
        """The call, if the server gets its request here."""
        return self.call if type(self.event) is RpcDelivered else None

    @property
    def replied(self) -> PaperCall | None:
        """The call, if the server gives its reply here."""
        return self.call if type(self.event) is RpcReplied else None

    @property
    def term_heard(self) -> int | None:
        """The term in the request or the reply that the server gets here."""
        if self.call is None:
            return None
        return self.call.reply_term if self.answered else self.call.term

    @property
    def says_yes(self) -> bool:
        """Whether the server grants a vote, or accepts entries or a snapshot, here."""
        return type(self.event) is RpcReplied and bool(self.call and self.call.accepts(self.event.reply))

    @property
    def saves_snapshot(self) -> bool:
        return type(self.event) is Persisted and bool(self.event.snapshot_bytes)

    @property
    def request_text(self) -> str:
        """The request that the server gets or answers here, in words."""
        if not (isinstance(event := self.event, RpcDelivered | RpcReplied) and (call := self.call)):
            return "a request"
        sender = f"{call.kind.value} of term {call.term} from S{event.source}"
        return (
            f"a duplicate of the {sender} (sent at t={seconds(call.request.at_ns)})" if event.copy else sender
        )


@dataclass(slots=True, eq=False)
class Writes:
    """Writes of one thread that nothing interrupts. Only before and after them must the variables fit together."""

    position: int
    before: State
    after: State
    writes: list[Write]

    def write_of(self, *variables: Field) -> Write:
        """Return the last write of one of these variables, or else the last of all."""
        return next((each for each in reversed(self.writes) if each.variable in variables), self.writes[-1])

    def lowering(self, variable: Field) -> Write:
        """Return the write that has lowered a number. A later write of the same change may have raised it a little."""
        writes = [write for write in self.writes if write.variable is variable]
        lowerings = [
            write for write in writes if type(write.old) is type(write.new) is int and write.new < write.old
        ]
        return min(lowerings, key=attrgetter("new"), default=self.write_of(variable))

    def cut_of_log(self) -> Write:
        """Return the write after which the log was shortest. An append often follows it."""
        writes = [write for write in self.writes if isinstance(write.new, Entries)]
        return min(writes, key=lambda write: write.new.runs[-1:], default=self.write_of(*OF_THE_LOG))

    def move_of_log_start(self) -> Write:
        """Return the write of the snapshot's index. Without such a field, the first entry has that index."""
        write = self.write_of(Field.BASE)
        return write if write.variable is Field.BASE else self.write_of(Field.LOG)

    def write_of_entry(self, index: int) -> Write:
        """Return the write that has put an entry into the log. A loop appends each entry by a write of its own."""
        last, log = self.write_of(Field.LOG), self.after.log
        if log is None or not isinstance(last.new, Entries):
            return last
        # The recorded list may begin with a dummy entry, so count from its end.
        position = len(last.new) - 1 - (log.last - index)
        for write in reversed(self.writes):
            if write.variable is Field.LOG and isinstance(write.new, Entries):
                old = write.old if isinstance(write.old, Entries) else Entries()
                if write.new.term_at(position) not in (None, old.term_at(position)):
                    return write
        return last


@dataclass(eq=False)
class Life:
    """An incarnation of a server.

    Attributes:
        end_ns: When it crashed, or when the record ends.
        born: Where its constructor returned, with the variables ``first``.
        untraced: Its last output that the trace does not show, such as the panic that ended its process.
        fields: By the last name of any field: its last recorded value.
        turns: Each turn of its threads, with its position.
        parents: By thread: the thread that started it, and the position where it did.
        first_id: The key of the slot for S0 in its code. The variables here count from 0 in any case.
    """

    server: int
    incarnation: int
    end_ns: int
    born: TraceMark | None = None
    untraced: Place | None = None
    first: State = field(default_factory=State)
    changes: list[Writes] = field(default_factory=list)
    writes: dict[Field, list[Write]] = field(default_factory=lambda: defaultdict(list))
    received: list[TraceMark] = field(default_factory=list)
    emitted: list[TraceMark] = field(default_factory=list)
    fields: dict[str, Any] = field(default_factory=dict)
    turns: list[tuple[int, Turn]] = field(default_factory=list)
    parents: dict[int, tuple[int, int]] = field(default_factory=dict)
    first_id: int = 0

    @property
    def first_output(self) -> TraceMark | None:
        """The first request, reply or save. Before it, no other server and no disk depends on this life."""
        return next((mark for mark in self.emitted if mark.shows(RpcSent, RpcReplied, Persisted)), None)

    @property
    def last_save(self) -> TraceMark | None:
        return next((mark for mark in reversed(self.emitted) if mark.shows(Persisted)), None)

    def state_at(self, position: int) -> State:
        """Return the variables after all changes that have begun by a position."""
        count = bisect_right(self.changes, position, key=_POSITION)
        return self.changes[count - 1].after if count else self.first

    def changes_between(self, first: int, last: int) -> list[Writes]:
        """Return the changes after one position and up to another."""
        return self.changes[slice(*(bisect_right(self.changes, end, key=_POSITION) for end in (first, last)))]

    def states_between(self, first: Place, last: Place) -> list[State]:
        """Return the states from one place to another."""
        return [first.state, *(each.after for each in self.changes_between(first.position, last.position))]

    def changes_after(self, position: int) -> Iterator[Writes]:
        """Yield the changes after a position."""
        for at in range(bisect_right(self.changes, position, key=_POSITION), len(self.changes)):
            yield self.changes[at]

    def states_in(self, term: int, position: int) -> Iterator[State]:
        """Yield the states that the server has had in a term by a position, the latest first."""
        for at in range(bisect_right(self.changes, position, key=_POSITION), -1, -1):
            state = self.changes[at - 1].after if at else self.first
            if state.term is None or state.term < term:
                return
            if state.term == term:
                yield state

    def last_write(
        self, variable: Field, position: int, where: Callable[[Write], bool] = lambda _: True
    ) -> Write | None:
        """Return the last write of a variable by a position."""
        writes = self.writes[variable]
        earlier = (writes[at] for at in reversed(range(bisect_right(writes, position, key=_POSITION))))
        return next(filter(where, earlier), None)

    def is_unchanged(self, variable: Field, position: int) -> bool:
        """Whether a variable still has, at a position, the value with which the constructor left it."""
        write = self.last_write(variable, position)
        return self.born is not None and (write is None or write.position < self.born.position)

    def received_between(self, first_ns: int, last_ns: int) -> list[TraceMark]:
        """Return what the server has got from one time to another."""
        return _between(self.received, first_ns, last_ns)

    def emitted_between(self, first_ns: int, last_ns: int) -> list[TraceMark]:
        """Return what the server has caused from one time to another."""
        return _between(self.emitted, first_ns, last_ns)

    def slot_write(self, variable: Field, peer: int | None, position: int) -> Write | None:
        """Return the last write by a position of a peer's slot in a list; with no peer, of the whole variable."""
        return self.last_write(variable, position, lambda write: peer is None or write.concerns(peer))

    def handler_threads(self) -> set[int]:
        """Return the threads that have handled a request."""
        return {mark.thread for mark in self.received if mark.shows(RpcDelivered)}


def _between(messages: list[TraceMark], first_ns: int, last_ns: int) -> list[TraceMark]:
    """Return the marks from one time to another, both included."""
    key = attrgetter("at_ns")
    return messages[bisect_left(messages, first_ns, key=key) : bisect_right(messages, last_ns, key=key)]
