"""What a failure or a violation depends on: the values that would excuse it if they were wrong.

Such a value is a link of a chain: a part of Raft's state that one step spoils, and that another one reads.
"""

from collections import Counter
from collections.abc import Callable, Collection, Iterator
from enum import Enum, auto
from itertools import islice
from typing import NamedTuple

from raftkit.explain.by_kind import harm_of
from raftkit.invariants.harm import Harm
from raftkit.invariants.recording.history import History
from raftkit.invariants.recording.incarnation import END, Place, TraceMark, Write
from raftkit.invariants.recording.log import Field
from raftkit.invariants.violation import Violation
from raftkit.invariants.violation_kinds import ViolationKind
from raftkit.model import Failure
from raftkit.model import paper_rules as paper
from raftkit.model.failure_kinds import Trait, has_trait, rule_of
from raftkit.trace import Applied
from raftkit.trace.calls import Call, PaperCall

ALL = range(-END, END)


class Part(Enum):
    """A part of a server's state. Terms number the first three, and indexes of the log the next six."""

    TERM = auto()
    """Its term, and its role in that term."""
    VOTE = auto()
    DISK = auto()
    """The term and the vote that it has saved."""
    LOG = auto()
    SNAPSHOT = auto()
    """Its snapshot, and where its log begins."""
    MATCH = auto()
    COMMIT = auto()
    APPLIED = auto()
    """What its service has got, and its count of that."""
    SAVED_LOG = auto()
    LOCK = auto()
    ANSWER = auto()
    """What it has told the tester."""
    MESSAGE = auto()
    """A request or its reply, by the number of the call."""


class Value(NamedTuple):
    """For example, the entries 5 to 7 in the log of S1. Without a server, it stands for those of any."""

    part: Part
    server: int | None = None
    numbers: range = ALL

    def overlaps(self, other: "Value") -> bool:
        """Whether both include one term or index of one server."""
        return (
            self.part is other.part
            and (self.server == other.server or None in (self.server, other.server))
            and max(self.numbers.start, other.numbers.start) < min(self.numbers.stop, other.numbers.stop)
        )


class StateUse(NamedTuple):
    """Something depends on a value as it is at a position of the recording.

    Attributes:
        is_certain: False if it may depend on it, as a standstill may on any entry.
    """

    value: Value
    position: int = END
    is_certain: bool = True


class Damage(NamedTuple):
    """A value is wrong.

    Attributes:
        lasts: Whether it still is at a position.
        is_direct: False for the entries that a step has harmed only by way of an election.
    """

    value: Value
    lasts: Callable[[int], bool] = lambda _: True
    is_direct: bool = True

    def reaches(self, read: StateUse) -> bool:
        """Whether the read gets this value while it is wrong."""
        return self.value.overlaps(read.value) and self.lasts(read.position)

    def is_about_same_value(self, read: StateUse) -> bool:
        """Whether a read that this damage reaches is certain to have used the very entry, term or variable."""
        own, used = self.value, read.value
        if not read.is_certain:
            return False
        if not self.is_direct and used.server is not None:
            return False  # a wrong election may harm an entry anywhere, but need not on this server
        if ALL not in (own.numbers, used.numbers):
            return True
        # Without numbers, it must be one variable of one server. A log is many values.
        return own.part is not Part.LOG and own.server is not None and own.server == used.server


def only(number: int | None) -> range:
    """Return the range of one term or index; of all, if it is not known."""
    return ALL if number is None else range(number, number + 1)


def decisive_servers(history: History, term: int, leaders: set[int]) -> set[int]:
    """Return these leaders of a term, and who has voted for two of them. Any other server's vote was free to give."""
    votes = Counter(voter for leader in leaders for voter in history.voters(leader, term, END))
    return leaders | {voter for voter, count in votes.items() if count > 1}


def call_at(place: Place) -> PaperCall | None:
    """Return the call that a server makes or answers at a place, or else the one that its thread is handling."""
    mark = place if isinstance(place, TraceMark) and place.call else place.message_at_hand()
    return mark.call if mark else None


def any_call_at(history: History, place: Place) -> Call | None:
    """The same, also if it lacks some of the paper's fields."""
    return call_at(place) or (history.trace.call_of(place.event) if isinstance(place, TraceMark) else None)


def message(call: Call) -> Value:
    """Return the value that a request and its reply share."""
    return Value(Part.MESSAGE, None, only(call.request.call))


OF_ENTRIES = (Part.LOG, Part.SNAPSHOT, Part.COMMIT, Part.APPLIED)
"""The stations of an entry, from the log to the service."""
_IN_FIELD = {
    Field.LOG: (Part.LOG, Part.SNAPSHOT),
    Field.BASE: (Part.SNAPSHOT,),
    Field.BASE_TERM: (Part.SNAPSHOT,),
    Field.MATCH: (Part.MATCH,),
    Field.COMMIT: (Part.COMMIT,),
    Field.APPLIED: (Part.APPLIED,),
}
_OF_ELECTIONS = (
    paper.ELECTION,
    paper.TERMS,
    paper.ONE_VOTE,
    paper.NEW_VOTE,
    paper.ONE_LEADER,
    paper.MAJORITY_OF_VOTES,
)
_SAVED = Harm.SAVED_TERM | Harm.SAVED_VOTE | Harm.SAVED_ENTRIES


def read_by_statement(history: History, place: Place, names: Collection[str]) -> list[StateUse]:
    """Return the values in those fields that a statement depends on, by their ``names`` in the source."""
    parts = {part for field, parts in _IN_FIELD.items() if history.name(field) in names for part in parts}
    return [StateUse(Value(part, place.server), place.position) for part in parts]


def read_by_crash(history: History, failure: Failure, place: Place, names: Collection[str]) -> list[StateUse]:
    """The same for a crash. An index that is committed too early is not out of range, if the log has its entry."""
    reads = read_by_statement(history, place, names)
    is_about_range = failure.kind == "IndexError" or "out of range" in failure.summary  # Go's own words
    if not is_about_range or (log := place.state.log) is None:
        # The statement names these fields, but it may have failed at any other of its operands.
        return [read._replace(is_certain=False) for read in reads]
    if (
        history.name(Field.APPLIED) in names
        and place.state.applied is not None
        and place.state.applied < log.base
    ):
        reads = [
            read for read in reads if read.value.part is not Part.LOG
        ]  # it has read before the first entry
    beyond = range(log.last + 1, END)
    narrowed = []
    for read in reads:
        beyond_log = read._replace(value=read.value._replace(numbers=beyond))
        if read.value.part in (Part.COMMIT, Part.MATCH):
            narrowed.append(beyond_log)
        elif read.value.part is Part.LOG:  # only missing entries are sure to matter
            narrowed += [beyond_log, read]
        else:
            narrowed.append(read)
    return narrowed


def read_by_check(history: History, failure: Failure) -> list[StateUse] | None:
    """Return what a check has found to be wrong; None if it has only waited in vain, or does not say."""
    if not (values := [*_checked_values(history, failure)]):
        return None
    # A log may be right again by the time at which a second server shows what it has led to. So may an early
    # commit: the very request that announces it can bring its entry to a majority.
    is_about_commit = rule_of(failure.kind) in (paper.COMMIT, paper.COMMIT_OWN_TERM, paper.FOLLOWER_COMMIT)
    parts = (Part.LOG, Part.COMMIT) if is_about_commit else (Part.LOG,)
    lines = failure.explanation.evidence if failure.explanation else ()
    earlier = [place.position for place in history.emitted if place.line in lines]
    if is_about_commit and history.layout.counts_commands and (index := failure.index) is not None:
        commits = (each for each in history.changes if (each.after.commit or 0) >= index)
        earlier += [each.writes[-1].position for each in islice(commits, 1)]
    return [
        *map(StateUse, values),
        *(StateUse(value, position) for value in values if value.part in parts for position in earlier),
    ]


def _checked_values(history: History, failure: Failure) -> Iterator[Value]:
    harm, server = harm_of(failure), next(iter(failure.servers), None)
    index = only(failure.index if history.layout.counts_commands else None)
    is_about_one_entry = has_trait(failure.kind, Trait.INDEX) and not has_trait(failure.kind, Trait.PROGRESS)
    if harm is Harm.THREADS:
        yield Value(Part.LOCK, server)
    elif harm & Harm.SAVED_ENTRIES and failure.index is not None:
        yield from (Value(Part.SAVED_LOG, server, index), Value(Part.LOG, server, index))
    elif harm & _SAVED:
        yield from (Value(part, server, only(failure.term)) for part in (Part.DISK, Part.TERM, Part.VOTE))
    elif harm is Harm.VOTES or has_trait(failure.kind, Trait.TERM):
        for suspect in _suspects_in_election(history, failure):
            for part in (Part.TERM, Part.VOTE, Part.ANSWER):
                yield Value(part, suspect, only(failure.term))
    elif rule_of(failure.kind) in (paper.ORDER, paper.SNAPSHOT):
        yield from (Value(part, server, index) for part in (Part.LOG, Part.APPLIED))
        yield from _snapshots_behind(history, server, END)
    elif has_trait(failure.kind, Trait.SAFETY) or is_about_one_entry:
        yield from (Value(part, None, index) for part in (*OF_ENTRIES, Part.ANSWER))


def _suspects_in_election(history: History, failure: Failure) -> Collection[int | None]:
    """Return the servers whose term or vote a failed check of elections depends on; None stands for any."""
    if failure.kind not in ("ElectionSafetyViolated", "UnexpectedLeader"):
        return [next(iter(failure.servers), None)]  # the check holds one server against its own messages
    if failure.term is None:
        return [None]
    leaders = {*failure.servers, *history.leaders_of(failure.term)}
    return decisive_servers(history, failure.term, leaders)


def _snapshots_behind(history: History, server: int | None, position: int) -> Iterator[Value]:
    """Yield a server's own snapshot, and the one that a leader has sent it last."""
    yield Value(Part.SNAPSHOT, server)
    calls = (got.delivered for got in reversed(history.received) if got.position < position)
    if call := next((each for each in calls if each and each.is_snapshot and each.target == server), None):
        yield from (Value(Part.SNAPSHOT, call.source), message(call))


def read_by_vote(history: History, line: int) -> list[StateUse]:
    """Return the log by which a server asks for a vote, or gives one, at a line of the trace; else nothing."""
    votes = (
        each for each in history.emitted if each.line == line and each.call and each.call.is_vote_request
    )
    return [
        StateUse(Value(part, each.server), each.position) for each in votes for part in _IN_FIELD[Field.LOG]
    ]


def read_by_step(history: History, violation: Violation) -> list[StateUse]:
    """Return what a violation depends on."""
    return [StateUse(value, violation.step.place.position) for value in _inputs(history, violation)]


def _inputs(history: History, violation: Violation) -> Iterator[Value]:
    """Follow the flow of data in Figures 2 and 13."""
    place, rule = violation.step.place, violation.kind.rule
    server, call = place.server, call_at(place)
    is_save = rule is paper.PERSISTENCE or violation.kind in (
        ViolationKind.SNAPSHOT_NOT_SAVED,
        ViolationKind.SAVED_BEFORE_CUT,
    )
    if is_save or rule in (paper.LOCKS, paper.GROWING_TERM):
        return  # nothing that a server has got excuses these
    if call:
        yield message(call)
    if call and call.target == server:  # in a later term, it would have refused this request
        yield Value(Part.TERM, server, range(call.term + 1, END))
    if rule in _OF_ELECTIONS:
        yield Value(Part.TERM, server, only(place.state.term))
        return
    yield Value(Part.SNAPSHOT, server)  # each index is counted from the start of the log
    indexes = _indexes_of(violation)
    if rule in (paper.ORDER, paper.SNAPSHOT):
        yield Value(Part.APPLIED, server)
        only_counts = isinstance(place, Write) and place.variable is Field.APPLIED
        if not (only_counts or violation.kind is ViolationKind.SNAPSHOT_WENT_BACK):
            yield Value(Part.LOG, server, indexes)
        yield from _snapshots_behind(history, server, place.position)
        if log := place.state.log:  # an early commit is applied like any other, if the log has its entry
            yield Value(Part.COMMIT, server, range(log.last + 1, END))
    elif violation.delay_ns is not None:
        ends = (call.source, call.target) if call else (server,)
        yield from (Value(part, end) for end in ends for part in (Part.LOG, Part.SNAPSHOT, Part.MATCH))
    elif rule is paper.COMMIT:
        if not _is_miscounted(history, place):
            yield Value(Part.MATCH, server, indexes)
        yield Value(Part.LOG, None, indexes)
    elif rule is paper.FOLLOWER_COMMIT or (
        violation.kind is ViolationKind.ENTRY_DELETED and violation.may_be_safe
    ):
        # The follower has believed its leader.
        yield from (Value(Part.COMMIT, None, indexes), Value(Part.LOG, None, indexes))
    elif violation.kind is not ViolationKind.ENTRY_DELETED:
        yield Value(Part.LOG, server, indexes)


def _is_miscounted(history: History, place: Place) -> bool:
    """Whether a leader commits what even its own match indexes show on no majority. Then no wrong one excuses it."""
    if not isinstance(place, Write) or place.variable is not Field.COMMIT:
        return False
    counted = {peer for peer, index in (place.state.match or {}).items() if index >= place.new}
    return not history.quorum.is_majority({place.server, *counted})


def _indexes_of(violation: Violation) -> range:
    """Return the indexes of the log that a step is about."""
    place = violation.step.place
    if violation.entries:
        return violation.entries
    if isinstance(place, TraceMark) and type(place.event) is Applied:
        return only(place.event.index)
    if isinstance(place, Write) and place.variable is Field.COMMIT:
        return only(place.state.commit)
    if isinstance(place, Write) and place.variable is Field.MATCH:
        return only(
            max((index for peer, index in (place.new or {}).items() if place.concerns(peer)), default=None)
        )
    return ALL
