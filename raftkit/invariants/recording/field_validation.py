"""Holds the reading of each variable against what the servers have sent and applied.

``fields.py`` takes the reading that fits best, which is enough to show values. To accuse a server, it must fit all. A
server with a damaged log still sends what that log has. So if it sends an entry that raftkit does not see in its log,
raftkit may have misread that log ever since a message last confirmed it.

The same holds for a convention: which server a slot stands for, or whether a number is an index or a length. The run
must confirm it before a rule may rest on it.
"""

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Iterator
from functools import partial
from typing import NamedTuple

from raftkit.invariants.recording.history import APPEND, SNAPSHOT, History
from raftkit.invariants.recording.incarnation import END, Life, TraceMark, Write
from raftkit.invariants.recording.log import Field, Log
from raftkit.trace import Applied, SnapshotTaken, Started, StateRead
from raftkit.trace.calls import PaperCall


class Doubt(NamedTuple):
    """From which position on a reading may be wrong, and at which the run contradicts it; ``END`` if it never does."""

    since: int
    contradicted: int


def find_doubts(history: History) -> dict[Field, Doubt]:
    """Return the variables whose reading the run does not bear out to its end.

    Role and vote need no check here: they were learned from the messages, and their rules compare them with those.
    """
    searches = {Field.TERM: _of_term, Field.LOG: _of_log, Field.COMMIT: _of_commit, Field.MATCH: _of_matches}
    return {
        variable: Doubt(min(each.since for each in doubts), min(each.contradicted for each in doubts))
        for variable, search in searches.items()
        if variable in history.variables and (doubts := [*search(history)])
    }


def _of_term(history: History) -> Iterator[Doubt]:
    """A server has had each term that it tells the tester, or sends as a leader. A killed one may say 0 or -1."""
    for life in history.lives:
        had = {life.first.term, *(write.new for write in life.writes[Field.TERM] if type(write.new) is int)}
        for mark in life.emitted:
            sent = mark.sent.term if mark.sent and mark.sent.is_append else 0
            term = mark.event.term if type(mark.event) is StateRead else sent
            if term > 0 and term not in had:
                yield Doubt(0, mark.position)


def _of_commit(history: History) -> Iterator[Doubt]:
    """Some server sends or applies exactly its commit index, unless the run ends at the first entry of a batch."""
    indexes = (
        mark.sent.leader_commit if mark.sent else _applied_index(history, mark) for mark in history.emitted
    )
    shown = {index for index in indexes if index and index > 0}
    states = (*(life.first for life in history.lives), *(change.after for change in history.changes))
    is_never_shown = len(shown) > 1 and shown.isdisjoint(state.commit for state in states)
    if is_never_shown or _may_commit_count_otherwise(history):
        yield Doubt(0, END)


def _may_commit_count_otherwise(history: History) -> bool:
    """Whether the commit index may be a length where the log or the requests have indexes, or the other way round.

    The first AppendEntries has the field's first value, and an index is that of the last entry which a server applies.
    Where the service counts otherwise, only that first value tells: an index then is that of the empty log.
    """
    first = history.lives[0].first
    first_sent = next((call.leader_commit for call in history.trace.appends), None)
    if first.commit is not None and first_sent is not None and first_sent == first.commit + 1:
        return True
    leads = [
        mark.state.commit - index
        for mark in history.emitted
        if mark.state.commit is not None and (index := _applied_index(history, mark)) is not None
    ]
    if leads and min(leads) >= 0:
        return min(leads) == 1
    return first.commit is not None and first.log is not None and first.commit != first.log.base


def _of_matches(history: History) -> Iterator[Doubt]:
    """A follower's success sets that follower's slot, to an index of the log."""
    writes = SlotWrites(history)
    if writes.contradicted_at is not None:
        yield Doubt(0, writes.contradicted_at)
    if not writes.show_servers() or writes.may_count_otherwise():
        yield Doubt(0, END)


def _of_log(history: History) -> Iterator[Doubt]:
    """A log agrees with its server's messages. After a snapshot, positions count anew, which must be confirmed anew."""
    first_cut = _first_cut(history)
    confirmed: set[Log] = set()
    last_confirmed: dict[Life, TraceMark] = {}
    by_messages: set[Log] = set()  # ``start`` alone proves little: it may count only commands, and not no-ops
    misread: set[Life] = set()
    for mark in history.emitted:
        if mark.life in misread or (log := mark.state.log) is None:
            continue
        if _contradicts(history, mark, log, confirmed):
            misread.add(mark.life)
            last = last_confirmed.get(mark.life) or mark.life.born or mark
            since = (mark if last.state.log == log else last).position + 1
            has_moved = _base(last.state.log) != log.base  # then the other servers' cuts were misread, too
            yield Doubt(min(since, first_cut) if has_moved else since, mark.position)
        elif _shows_end(history, mark, log):
            confirmed.add(log)
            last_confirmed[mark.life] = mark
            by_messages.update([log] if mark.call else [])
    has_entries = any(change.after.log and change.after.log.runs for change in history.changes)
    if has_entries and not (by_messages and any(log.runs for log in confirmed)):
        yield Doubt(0, END if by_messages else 0)  # if no request fits it at all, it is no cause either
    if first_cut < END and not any(log.base > 0 for log in by_messages):
        yield Doubt(first_cut, END)
    yield from (Doubt(first_cut, position) for position in _renumberings(history))
    yield from _dead_slots(history)


def _first_cut(history: History) -> int:
    """Return from where on a list may lack a log's first entries. The field that is read as its start may lag."""
    cuts = [change.position for change in history.changes if _base(change.after.log) > 0]
    taken = [got.position for got in history.received if got.shows(SnapshotTaken)]
    return min(cuts + taken) if cuts or history.unread_cut else END


def _base(log: Log | None) -> int:
    return log.base if log else 0


def _applied_index(history: History, mark: TraceMark) -> int | None:
    """Return the index in the log of a command that is applied here, if the service counts as the log does."""
    return mark.event.index if type(mark.event) is Applied and history.layout.counts_commands else None


def _shows_end(history: History, mark: TraceMark, log: Log) -> bool:
    """Whether a new command, a request or an accepted request ends exactly where a log does."""
    event, call = mark.event, mark.call
    if type(event) is Started and event.accepted:
        return history.layout.counts_commands and event.index == log.last
    if call is None or not (mark.sent or (mark.says_yes and call.is_append)):
        return False
    if call.is_vote_request:
        return _names_end(history, call, log)
    return call.covered_index == log.last and _has_entries(call, log)


def _contradicts(history: History, mark: TraceMark, log: Log, confirmed: set[Log]) -> bool:
    """Whether a server sends or applies what its log does not have. A heartbeat may have fields that nobody reads."""
    if type(event := mark.event) is Applied and history.layout.counts_commands:
        # The applying thread may have copied the entry before the log was cut.
        return _lacks_command(history, log, event) and all(
            each.log and _lacks_command(history, each.log, event)
            for each in mark.life.states_between(mark.life.born or mark, mark)
        )
    if (call := mark.sent) is None or call.term != mark.state.term:
        return False
    if not call.is_vote_request:
        return bool(call.brought_entries) and history.leads(mark) and not _has_entries(call, log)
    # If other messages have confirmed the log, it is the request that is wrong, as with ``len(log)`` for its index.
    logs = (each.log for each in mark.life.states_in(call.term, mark.position))
    return not any(
        each is None or each.last <= 0 or each in confirmed or _names_end(history, call, each)
        for each in logs
    )


def _lacks_command(history: History, log: Log, applied: Applied) -> bool:
    term = log.term_at(applied.index) if applied.index > log.base else None
    return (
        applied.index > log.last
        if term is None
        else history.is_misplaced(applied.command, applied.index, term)
    )


def _names_end(history: History, call: PaperCall, log: Log) -> bool:
    index = call.named_index + history.vote_index_shift
    return index == log.last and not log.contradicts(index, call.named_term)


def _has_entries(call: PaperCall, log: Log) -> bool:
    """Whether a log has the entries of a request, and the one that they follow."""
    has_all = all(log.has(index, entry.term) for index, entry in call.brought_entries.items())
    return has_all and not log.contradicts(call.named_index, call.named_term)


def _renumberings(history: History) -> Iterator[int]:
    """Yield where a log's start moves back, or to no snapshot's end, or pushes the log's end before it."""
    for change in history.changes:
        old, new = change.before.log, change.after.log
        if old is None or new is None or old.base == new.base or max(old.base, new.base) <= 0:
            continue
        if new.base < old.base or new.base not in history.snapshots or new.last > max(old.last, new.base):
            yield change.writes[-1].position


def _dead_slots(history: History) -> Iterator[Doubt]:
    """Yield where another field says that a log ends earlier, and the run bears that field out as well as the list.

    A log may reuse its buffer, and lower only its count at a cut. Such a field has grown whenever the list has.
    """
    replies = [
        (reply, old, new)
        for reply in history.replies(APPEND)
        if (old := reply.request.state.log) and (new := reply.place.state.log)
    ]
    grown = [(reply.place, new) for reply, old, new in replies if new.last > old.last]
    # Reading all other fields takes time, and only an old entry behind a request can be a dead one.
    replies = [(reply, old, new) for reply, old, new in replies if _has_old_tail(new, reply.call)]
    if not (grown and replies) or (born := history.lives[0].born) is None:
        return
    for path in history.writes_of(born.life).keys() - history.layout.paths.values():
        value_at = partial(_number_at, history, path)
        # It counts either the indexes, or the entries behind the snapshot.
        if not any(
            all(value_at(mark) - value_at(born) == log.last - dropped * log.base for mark, log in grown)
            for dropped in (0, 1)
        ):
            continue
        for reply, old, new in replies:
            if new.base == old.base and value_at(reply.place) - value_at(reply.request) < min(
                new.last - old.last, 0
            ):
                yield Doubt(reply.request.position, reply.request.position)


def _has_old_tail(log: Log, call: PaperCall) -> bool:
    return log.last >= call.named_index and log.term_at(log.last) not in (None, call.term)


def _number_at(history: History, path: str, mark: TraceMark) -> int:
    """Return the value of any field at a mark; 0 if it is no number."""
    writes = history.writes_of(mark.life).get(path, [])
    count = bisect_right(writes, mark.position, key=lambda write: write.position)
    value = writes[count - 1].value if count else None
    return value if type(value) is int else 0


# The writes of ``matchIndex`` are held against the replies that have caused them.
#
# The usual reading is that slot 1 belongs to S1, and holds an index. But servers may have other names, and a slot may
# hold a length. Mostly the thread of a write has got its reply. If a worker takes replies from a queue, only the value
# tells which one it handles.


class SlotWrites:
    """What the writes of one run show.

    Attributes:
        contradicted_at: The position of the first write at which a thread notes one follower's reply in another's slot.
    """

    def __init__(self, history: History) -> None:
        self.contradicted_at: int | None = None
        self._used: set[int] = set()
        self._confirmed: set[int] = set()
        self._has_foreign_value = False
        # For each write that notes a success: by how much its value may exceed the last index of that request.
        self._excesses: list[set[int]] = []
        # By leader, term and the last index of a request: the position of each follower's first success.
        self._successes: dict[tuple[Life, int | None, int], dict[int, int]] = defaultdict(dict)
        for got, call in history.answers(APPEND, SNAPSHOT):
            if call.accepts(call.reply_fields):
                self._successes[got.life, call.term, call.covered_index].setdefault(call.target, got.position)
        writes = (write for life in history.lives for write in life.writes[Field.MATCH])
        for write in sorted(writes, key=lambda write: write.position):
            slots = {*filter(write.concerns, write.new or ())} - {write.server}
            if history.leads(write):
                self._used.update(slot for slot in slots if write.new[slot] > 0)
            if len(slots) == 1 and write.old:
                self._take(write, *slots)

    def _take(self, write: Write, slot: int) -> None:
        index, call = write.new[slot], write.reply_at_hand()
        if call is None:
            self._take_by_value(write, slot)
        elif not call.is_append:
            return  # a vote leads to the reset of all slots, and a snapshot is rare
        elif call.target != slot:
            self.contradicted_at = self.contradicted_at or write.position
        else:
            self._confirmed.add(slot)
            if call.is_accepted:
                self._excesses.append({index - call.covered_index})

    def _take_by_value(self, write: Write, slot: int) -> None:
        index = write.new[slot]
        followers = self._waiting_followers(write, slot, index)
        if followers == {slot}:
            self._confirmed.add(slot)
        self._has_foreign_value |= bool(followers) and slot not in followers
        excesses = {
            excess for excess in (-1, 0, 1) if slot in self._waiting_followers(write, slot, index - excess)
        }
        if excesses:
            self._excesses.append(excesses)

    def _waiting_followers(self, write: Write, slot: int, last_index: int) -> set[int]:
        """Return the followers that have acknowledged an index, and whose slots do not have the written value yet."""
        arrivals = self._successes.get((write.life, write.state.term, last_index), {})
        followers = {follower for follower, position in arrivals.items() if position < write.position}
        return {follower for follower in followers if write.old.get(follower) != write.new[slot]}

    def show_servers(self) -> bool:
        """Return whether each slot that a leader has raised is known to be that of the server with its number."""
        if not self._used:
            # A dict with other keys than numbers is recorded only while it is empty.
            return all(last_index <= 0 for _, _, last_index in self._successes)
        return self._used <= self._confirmed and not self._has_foreign_value

    def may_count_otherwise(self) -> bool:
        """Return whether each success may have set a slot to one more, or each to one less, than its last index.

        One more is a length with a dummy entry. That is safe with ``match[i] > n`` in the count. With ``>=``, the rule
        on commits objects.
        """
        return bool(self._excesses) and bool({-1, 1}.intersection(*self._excesses))
