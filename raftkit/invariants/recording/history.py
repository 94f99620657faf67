"""The true state of an instrumented run: what every server has had, voted for and committed, and since when."""

from collections import defaultdict
from collections.abc import Iterable, Iterator
from functools import cached_property
from itertools import chain, takewhile
from operator import attrgetter
from typing import Any, NamedTuple, TypeVar

from msgspec.structs import replace

from raftkit.invariants.recording.data_flow import names_behind, setters
from raftkit.invariants.recording.field_values import FieldWrite, field_writes, name_in_source
from raftkit.invariants.recording.incarnation import END, Life, Place, TraceMark, Write, Writes
from raftkit.invariants.recording.log import LEADER, Field, Log, State
from raftkit.invariants.recording.program import Program
from raftkit.invariants.recording.records import Recording, SiteKind
from raftkit.invariants.recording.replay import (
    find_layout,
    first_server_id,
    living,
    numbered_from_zero,
    read_lives,
)
from raftkit.model import Quorum
from raftkit.trace import Restored, RpcReplied, ServerCreated, SnapshotTaken
from raftkit.trace.calls import Call, PaperCall, SentEntry
from raftkit.trace.history import RunHistory
from raftkit.trace.messages import MessageKind, number

VOTE, APPEND, SNAPSHOT = MessageKind.REQUEST_VOTE, MessageKind.APPEND_ENTRIES, MessageKind.INSTALL_SNAPSHOT
MOST_ENTRIES = 1_000_000
"""An index above this is a wrong number, and is not followed entry by entry."""

R = TypeVar("R")
_POSITION = attrgetter("position")
_EMPTY = Log(0, None, ())


class Reply(NamedTuple):
    """A server has got a request at one place, and gives its reply at another.

    Attributes:
        fields: The reply itself. For a duplicate of the request, it may differ from the call's.
        is_yes: Whether it grants the vote, or accepts the entries or the snapshot.
    """

    place: TraceMark
    request: TraceMark
    call: PaperCall
    fields: Any
    is_yes: bool

    @property
    def term(self) -> int | None:
        """The term that the reply names."""
        return number(self.fields, "term")

    def states(self) -> list[State]:
        """Return the states that the server went through while its handler ran."""
        return self.place.life.states_between(self.request, self.place)


class History:
    """An instrumented run. Every list is in the order of the recording.

    Attributes:
        layout: Which field of the implementation is which variable of Figure 2.
        lives: The incarnations of all servers. ``changes``, ``received`` and ``emitted`` merge their lists.
        unread_cut: The write and the snapshot's index from which on no log can be read, if there is such a write.
        reads_votes: False until a reply has shown how this Raft votes. Without any, votes may travel unseen.
    """

    def __init__(self, recording: Recording, trace: RunHistory) -> None:
        self.recording, self.trace, self.events = recording, trace, trace.events
        self.program = Program(recording)
        self.quorum = Quorum(tuple(sorted({each.server for each in self.trace.all(ServerCreated)})))
        self._living = living(recording, self.events)
        first_id = first_server_id(self._living, self.quorum.size)
        self._numbered = records = numbered_from_zero(self._living, first_id, self.quorum.size)
        calls = {call.request.call: call for call in self.trace.calls if isinstance(call, PaperCall)}
        self.layout = find_layout(recording, records, self.events, calls, trace.reader.elections.names)
        self.name, self.snapshots = self.layout.name, self.layout.snapshots
        self.lives = read_lives(recording, records, self.events, calls, self.layout, first_id)
        fold_late_starts(self.lives)
        self.changes = _merged(life.changes for life in self.lives)
        self.received = _merged(life.received for life in self.lives)
        self.emitted = _merged(life.emitted for life in self.lives)
        self.unread_cut = self._forget_unread_logs()
        self._restored = {(each.server, each.incarnation): each.index for each in self.trace.all(Restored)}
        self._read_commands()
        self._read_votes()
        self._infer_entries()
        # By server, index and term (None inside a snapshot): the position since which the server has had the entry.
        self._had: dict[tuple[int, int, int | None], int] = {}
        self._covered: dict[int, int] = defaultdict(int)
        # By index: the term of the committed entry, and the position at which a leader first committed it.
        self._committed: dict[int, tuple[int | None, int]] = {}
        for change in self.changes:
            self._note_entries_and_commits(change)

    def _read_commands(self) -> None:
        """Note which command ``start`` has accepted for each index and term, and who has claimed to lead a term."""
        starts = self.trace.starts
        self._commands = {(each.index, each.term): repr(each.command) for each in starts}
        self._known_commands = set(self._commands.values()) if self.layout.counts_commands else set()
        self._claims: set[tuple[int, int | None]] = {(each.server, each.term) for each in starts}
        self._claims |= {(call.source, call.term) for call in self.trace.appends}

    def _read_votes(self) -> None:
        """Note for each term and candidate who has granted it a vote, and at which position."""
        self._votes: dict[tuple[int, int], dict[int, int]] = defaultdict(dict)
        for reply in self.replies(VOTE):
            if reply.is_yes:
                voters = self._votes[reply.call.term, reply.call.source]
                voters.setdefault(reply.place.server, reply.place.position)
        self.reads_votes = self.quorum.size == 1 or any(self.replies(VOTE))

    def _infer_entries(self) -> None:
        """Fill in the entries of requests that carry some, but in a form that cannot be read."""
        for place in self.emitted:
            if (call := place.sent) and call.covered_index > call.named_index and not call.brought_entries:
                call.inferred_entries = _entries_meant(place, call)

    def _forget_unread_logs(self) -> tuple[Write, int] | None:
        """Drop all logs from the first cut for a snapshot whose index no field keeps; return that cut and index.

        From then on, a position in a list says nothing of an entry's index.
        """
        if Field.BASE in self.layout.paths:
            return None
        for at, change in enumerate(self.changes):
            if (index := _snapshot_before_cut(change)) is None:
                continue
            for later in self.changes[at:]:
                later.before, later.after = replace(later.before, log=None), replace(later.after, log=None)
            for life in self.lives:
                if life.born and life.born.position > change.position:
                    life.first = replace(life.first, log=None)
            return change.write_of(Field.LOG), index
        return None

    def _note_entries_and_commits(self, change: Writes) -> None:
        """Note the entries that a server gains with a change, and those that it is the first to commit."""
        log, old, write = change.after.log, change.before.log or _EMPTY, change.writes[-1]
        if log is None or max(abs(log.last), abs(old.base)) > MOST_ENTRIES:
            return
        for index, term in log.lacking_in(old):
            self._had.setdefault((write.server, index, term), change.position)
        covered = self._covered[write.server]
        self._covered[write.server] = max(covered, log.base)
        for index in range(covered + 1, log.base + 1):
            self._had.setdefault((write.server, index, None), change.position)
        commit = change.after.commit
        if commit is None or commit <= len(self._committed):
            return
        if self.has_won(write, change.after) or self.is_majority_with_leader(write, change.after):
            for index in range(len(self._committed) + 1, min(commit, log.last) + 1):
                self._committed[index] = log.term_at(index), change.position

    @cached_property
    def vote_index_shift(self) -> int:
        """What to add to the index in a RequestVote, to get an index of the log.

        A Raft without a dummy entry may send ``len(log) - 1``, and compare that with its own ``len(log) - 1``. That is
        correct. It shows in that each request names one less than the log's end, or still less if it left late, and
        that a voter with such a log says yes.
        """
        requests = ((place.sent, place.state.log) for place in self.emitted)
        shifts = [
            log.last - call.named_index for call, log in requests if call and call.is_vote_request and log
        ]
        granted = ((reply.call, reply.request.state.log) for reply in self.replies(VOTE) if reply.is_yes)
        is_accepted = any(log and log.last == call.named_index + 1 for call, log in granted)
        return 1 if is_accepted and min(shifts, default=0) == 1 else 0

    @cached_property
    def variables(self) -> set[Field]:
        """The variables on which a rule may rest: those that were found, and that the code uses as the paper does.

        One lab calls its guess of where to send from ``matchIndex``, and counts each round's replies for a commit.
        Another grants only requests that raise its term, and never looks at ``votedFor``.
        """
        program = self.program
        conditions = [number for number, site in enumerate(program.sites) if site.kind is SiteKind.CONDITION]
        users = {
            Field.MATCH: self.read_by_commits,
            Field.VOTE: names_behind(program, conditions, with_conditions=False),
        }
        return self.layout.found - {each for each, names in users.items() if self.name(each) not in names}

    @cached_property
    def read_by_commits(self) -> set[str]:
        """The fields and functions on which a new commit index depends."""
        # A leader may put it into ``nextCommitIndex``, from which the applying thread takes it.
        names = {self.name(Field.COMMIT), *map(name_in_source, self.layout.named_like(Field.COMMIT, int))}
        statements = [number for name in names for number in setters(self.program, name)]
        return names_behind(self.program, statements, with_conditions=True)

    def writes_of(self, life: Life) -> dict[str, list[FieldWrite]]:
        """Return the writes of all fields of an incarnation by path, whether they are variables of Figure 2 or not."""
        return self._field_writes[life.server, life.incarnation]

    @cached_property
    def _field_writes(self) -> dict[tuple[int, int], dict[str, list[FieldWrite]]]:
        by_life: dict[tuple[int, int], dict[str, list[FieldWrite]]] = defaultdict(dict)
        for (path, server), writes in field_writes(self._living).items():
            for write in writes:
                by_life[server, write.turn.incarnation].setdefault(path, []).append(write)
        return by_life

    def slot_name(self, variable: Field, peer: int | None) -> str:
        """Return what the source calls a peer's slot in a list, such as ``nextIndex[2]``; with no peer, the field."""
        return self.name(variable) + ("" if peer is None else f"[{peer + self.lives[0].first_id}]")

    def replies(self, *kinds: MessageKind) -> Iterator[Reply]:
        """Yield the readable replies that servers give to these kinds of requests."""
        return (reply for reply in self._replies if reply.call.kind in kinds)

    @cached_property
    def _replies(self) -> list[Reply]:
        replies = []
        for place in self.emitted:
            event, call = place.event, place.call
            if type(event) is not RpcReplied or call is None or not place.request:
                continue
            if (is_yes := call.accepts(event.reply)) is not None:
                replies.append(Reply(place, place.request, call, event.reply, is_yes))
        return replies

    def answers(self, *kinds: MessageKind) -> Iterator[tuple[TraceMark, PaperCall]]:
        """Yield the replies that servers get to these kinds of requests, while they are still in their terms."""
        for got in self.received:
            if (call := got.answered) and call.kind in kinds and call.term == got.state.term:
                yield got, call

    def records_of(self, life: Life | None, kind: type[R]) -> Iterator[tuple[Place, R]]:
        """Yield the records of a type, of one life or of all, each with its place. Servers count from 0 there."""
        lives = {(each.server, each.incarnation): each for each in self.lives}
        for position, turn, record in self._records_by_type[kind]:
            if life in (None, own := lives[turn.server, turn.incarnation]):
                yield Place(own, turn.thread, position, turn.at_ns, turn.line, ()), record

    @cached_property
    def _records_by_type(self) -> dict[type, list[Any]]:
        by_type = defaultdict(list)
        for living_record in self._numbered:
            by_type[type(living_record[2])].append(living_record)
        return by_type

    def life_of(self, server: int, position: int) -> Life | None:
        """Return the last incarnation of a server that has begun by a position."""
        lives = (each for each in reversed(self.lives) if each.server == server)
        return next((each for each in lives if each.born and each.born.position < position), None)

    def state_of(self, server: int, position: int) -> State:
        """Return a server's variables at a position; if it is down then, those that it had last."""
        life = self.life_of(server, position)
        return life.state_at(position) if life else State()

    def last_log_in(self, server: int, term: int) -> Log | None:
        """Return the log that a server had when it left a term."""
        lives = (life for life in reversed(self.lives) if life.server == server)
        return next((state.log for life in lives for state in life.states_in(term, END)), None)

    @cached_property
    def reply_places(self) -> dict[PaperCall, TraceMark]:
        """By call, where its first reply was given."""
        return {place.replied: place for place in reversed(self.emitted) if place.replied}

    @cached_property
    def led_terms(self) -> set[int]:
        """The terms that some server has claimed to lead."""
        return {term for _, term in self._claims if term is not None}

    def restored(self, life: Life) -> int:
        """Return the index of the snapshot that the service of a life has loaded by itself; 0 for none."""
        return self._restored.get((life.server, life.incarnation), 0)

    def is_misplaced(self, command: Any, index: int, term: int) -> bool:
        """Whether ``start`` has accepted this command, but another one for this index and term."""
        text = repr(command)
        return text in self._known_commands and self._commands.get((index, term), text) != text

    def is_started_elsewhere(self, command: Any, index: int, term: int) -> bool:
        """The same, also if it has accepted none for these. A call of ``start`` that a crash has ended is not known."""
        return (text := repr(command)) in self._known_commands and self._commands.get((index, term)) != text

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

    def is_majority_with_leader(self, place: Place, state: State) -> bool:
        """Whether a follower's commit index is at an entry of its leader's term, and these two are a majority.

        An entry of any term will do if they are all servers, and both have it (Raft §5.4.2).
        """
        if state.log is None or state.commit is None or (term := state.log.term_at(state.commit)) is None:
            return False
        if self.quorum.size == 2:
            return len(self.holders(state.commit, term, place.position)) == 2
        return term == state.term and any(
            self.quorum.is_majority({place.server, leader}) for leader in self.leaders_of(state.term)
        )

    def leaders_of(self, term: int | None) -> set[int]:
        """Return the servers that have accepted a command, or have sent AppendEntries, in a term."""
        return {server for server, claimed in self._claims if claimed == term}

    def leads(self, place: Place, state: State | None = None) -> bool:
        """Whether a server takes itself for the leader; if its role was not found, whether it has won its term."""
        state = state or place.state
        return self.has_won(place, state) if state.role is None else state.role == LEADER

    def names_term_never_led(self, place: Place, term: int) -> bool:
        """Whether a leader names an earlier term than its own, and one that it has not led. A late request does not."""
        is_earlier = place.state.term is not None and term < place.state.term
        states = place.life.states_in(term, place.position)
        return is_earlier and self.leads(place) and not any(self.has_won(place, each) for each in states)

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

    def is_committed_unrecorded(self, index: int, at_ns: int) -> bool:
        """Whether a leader that is not recorded has sent such a commit index. In a lab's test, a killed one goes on."""
        return any(
            call.request.at_ns <= at_ns and index <= (call.leader_commit or 0)
            for call in self._unrecorded_appends
        )

    @cached_property
    def _unrecorded_appends(self) -> list[Call]:
        recorded = {id(place.sent) for place in self.emitted}
        return [call for call in self.trace.appends if id(call) not in recorded]

    def committed_term(self, index: int, position: int) -> int | None:
        """Return the term of the entry that a leader has committed at an index before a position."""
        return self._committed[index][0] if index > 0 and self.is_committed(index, position) else None


def cut_without_new_start(change: Writes) -> int | None:
    """Return the index of a snapshot for which a server shortens its list of entries, and leaves the log's start."""
    old, new = change.before.log, change.after.log
    if old is None or new is None or old.base != new.base or new.last >= old.last:
        return None
    got = change.write_of(Field.LOG).message_at_hand()
    if got and type(got.event) is SnapshotTaken and got.event.index > old.base:
        return got.event.index
    return None


def _snapshot_before_cut(change: Writes) -> int | None:
    """The same for a cut in any thread: it may be for the last snapshot that the server has got."""
    old, new = change.before.log, change.after.log
    if old is None or new is None or old.base != new.base or new.last >= old.last:
        return None
    write = change.write_of(Field.LOG)
    for got in reversed(write.life.received_between(0, write.at_ns)):
        if type(got.event) is SnapshotTaken:
            return got.event.index if got.event.index > old.base else None
    return None


def _merged(lists: Iterable[list[R]]) -> list[R]:
    return sorted(chain.from_iterable(lists), key=_POSITION)


def _entries_meant(place: TraceMark, call: PaperCall) -> dict[int, SentEntry]:
    """The first and the last entry of a request whose entries cannot be read, from its sender's log."""
    log = next((each.log for each in place.life.states_in(call.term, place.position)), None)
    ends = call.named_index + 1, call.covered_index
    return {
        index: SentEntry(term, None) for index in ends if log and (term := log.term_at(index)) is not None
    }


# A Raft may read its saved state in a thread of its own, before it serves anybody. That is then its first state.


def fold_late_starts(lives: list[Life]) -> None:
    """Count the writes of such a thread as those of the constructor."""
    saved: dict[int, State] = {}
    silent: list[tuple[Life, State]] = []
    # A server with an empty disk restores nothing. So these statements raise the term for other reasons.
    usual = {write.stack for life in lives if life.incarnation == 1 for write in life.writes[Field.TERM]}
    starts_late = False
    for life in lives:
        if (state := saved.get(life.server)) and life.first.term != state.term:
            if changes := _restoring_changes(life, state, usual):
                _fold(life, changes, state)
                starts_late = True
            elif life.first_output is None:
                silent.append((life, state))
        if save := life.last_save:
            saved[life.server] = life.state_at(save.position)
    for life, state in silent if starts_late else ():  # they have ended before that thread ran
        life.first, life.changes = state, []


def _fold(life: Life, changes: list[Writes], saved: State) -> None:
    """Make the first changes of a life its first state.

    An event loop may handle a waiting request in the same step. What it had restored is then unknown, and is taken to
    be right.
    """
    last, later = changes[-1], life.changes[len(changes) :]
    if life.received and life.received[0].position < last.writes[-1].position:
        life.first = last.before = replace(life.first, term=saved.term, vote=saved.vote, log=saved.log)
        life.changes = [last, *later]
    else:
        life.first, life.changes = last.after, later


def _is_usual(write: Write, usual: set[tuple[int, ...]]) -> bool:
    """Whether a term is not read from the disk. ``becomeFollower`` may so far have had other callers than this one."""
    got = write.message_at_hand()
    if got and got.term_heard == write.new:
        return any(stack[:1] == write.stack[:1] for stack in usual)
    return write.stack in usual


def _restoring_changes(life: Life, saved: State, usual: set[tuple[int, ...]]) -> list[Writes]:
    """Return the first changes of a life, if one thread brings the saved term back with them."""
    output = life.first_output
    early = life.changes_between(0, output.position) if output else life.changes
    own = [*takewhile(lambda change: change.writes[0].thread == early[0].writes[0].thread, early)]
    terms = (write for change in own for write in change.writes if write.variable is Field.TERM)
    if not any(write.new == saved.term and not _is_usual(write, usual) for write in terms):
        return []
    for count, change in enumerate(own, 1):  # an event loop goes on to handle messages
        if (change.after.term, change.after.vote, change.after.log) == (saved.term, saved.vote, saved.log):
            return own[:count]
    return own
