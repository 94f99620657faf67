"""What a violation spoils, also by way of steps that are right, and until when."""

from bisect import bisect_right
from collections.abc import Callable, Iterator
from functools import cache, partial
from itertools import pairwise, takewhile
from typing import TypeVar

from raftkit.explain.instrumented.chain._reads import (
    ALL,
    Damage,
    Part,
    Value,
    any_call_at,
    call_at,
    decisive_servers,
    message,
    only,
)
from raftkit.explain.standstill import LastWait
from raftkit.invariants.harm import Harm
from raftkit.invariants.recording.history import History
from raftkit.invariants.recording.incarnation import END, Life, Place, TraceMark, Write
from raftkit.invariants.recording.log import Field, Log
from raftkit.invariants.rules.requests import COMMIT
from raftkit.invariants.violation import Violation
from raftkit.invariants.violation_kinds import ViolationKind
from raftkit.model import paper_rules as paper
from raftkit.trace import RpcDelivered, RpcReplied
from raftkit.trace.calls import PaperCall

_P = TypeVar("_P", bound=Place)
_Spoils = Callable[[History, Violation], Iterator[Damage]]


def damage_of(history: History, violation: Violation) -> list[Damage]:
    """Return what is wrong because of a step."""
    spoils = _BY_KIND.get(violation.kind) or _BY_RULE.get(violation.kind.rule)
    return [*spoils(history, violation)] if spoils and violation.has_effect else []


def _term(history: History, violation: Violation) -> Iterator[Damage]:
    """A server in a wrong term acts wrongly in each term between that one and the right one."""
    place, call = violation.step.place, call_at(violation.step.place)
    known = [place.state.term, place.old] if isinstance(place, Write) else [place.state.term]
    if call:
        known += [call.term, call.reply_term]
    if call and place.shows(RpcReplied):
        yield Damage(message(call))
    terms = [term for term in known if isinstance(term, int)]
    yield from _terms_again(history, place.server, range(min(terms), max(terms) + 1) if terms else ALL)


def _terms_again(history: History, server: int, terms: range) -> Iterator[Damage]:
    """A server that is back in these terms can vote in them again, and obeys their leaders."""
    yield Damage(Value(Part.TERM, server, terms))
    for term in filter(terms.__contains__, history.led_terms):
        yield from _rival_leaders(history, server, term)


def _vote(history: History, violation: Violation) -> Iterator[Damage]:
    place, call = violation.step.place, call_at(violation.step.place)
    # A missing write is placed at its request, and there the voter may still be in an older term.
    term = call.term if call and place.shows(RpcDelivered) else place.state.term
    yield Damage(Value(Part.VOTE, violation.at.server, only(term)))
    yield from _rival_leaders(history, violation.at.server, term or 0)


def _rival_leaders(history: History, server: int, term: int) -> Iterator[Damage]:
    """A server's wrong term or vote harms entries only if it has helped that term to two leaders."""
    leaders = history.leaders_of(term)
    if len(leaders) < 2 or server not in decisive_servers(history, term, leaders):
        return
    for leader in leaders:
        yield from _entries_of_false_leader(history, leader, term)


def _leadership(history: History, violation: Violation) -> Iterator[Damage]:
    place = violation.step.place
    if isinstance(place, Write) and place.variable is Field.COMMIT:
        yield from _commit(history, violation)
        return
    yield Damage(Value(Part.TERM, place.server, only(place.state.term)))
    yield from _entries_of_false_leader(history, place.server, place.state.term or 0)


def _entries_of_false_leader(history: History, leader: int, term: int) -> Iterator[Damage]:
    """A server that should not lead harms the entries that it makes, and the committed ones that it lacks."""
    if leader not in history.leaders_of(term):
        return
    if (log := history.last_log_in(leader, term)) is None:
        yield Damage(Value(Part.LOG), is_direct=False)
        return
    index = max(log.base, 0) + 1
    while (
        (committed := history.committed_term(index, END)) and log.has(index, committed) and committed < term
    ):
        index += 1
    lacks_committed = committed is not None and committed < term
    has_rival = len(history.leaders_of(term)) > 1
    if lacks_committed or (has_rival and index <= log.last):
        yield Damage(
            Value(Part.LOG, None, range(index, END if lacks_committed else log.last + 1)), is_direct=False
        )


def _exchange(history: History, violation: Violation) -> Iterator[Damage]:
    """A wrong request, or a wrong yes to one, spoils the election or the entries that it is about."""
    if (call := any_call_at(history, violation.step.place)) is None or call.term is None:
        return
    if violation.kind is ViolationKind.WRONG_REQUEST and violation.step.value == COMMIT:
        # The entries of this request are right, so it excuses no change of a log.
        unproved = range((violation.step.place.state.commit or 0) + 1, (call.leader_commit or 0) + 1)
        yield Damage(Value(Part.COMMIT, call.target, unproved))
        return
    yield Damage(message(call))
    if call.is_vote_request or violation.harm & Harm.VOTES:
        yield Damage(Value(Part.TERM, call.source, only(call.term)))
        yield from _entries_of_false_leader(history, call.source, call.term)
    if isinstance(call, PaperCall) and not call.is_vote_request:
        yield from _entries_of_request(history, call, violation.step.place)


def _entries_of_request(history: History, call: PaperCall, place: Place) -> Iterator[Damage]:
    """The receiver's log is in doubt from where it differs from the sender's, up to the end of the request."""
    reply = history.reply_places.get(call, place) if place.server == call.source else place
    sent, got = history.last_log_in(call.source, call.term), reply.state.log
    differing = next((index for index, _ in sent.lacking_in(got)), END) if sent and got else END
    first = min(differing, call.named_index + 1)
    yield _wrong_log(history, call.target, range(first, max(first, call.covered_index) + 1), reply.position)
    if call.is_snapshot:
        yield _wrong_start(history, reply)


def _entries(history: History, violation: Violation) -> Iterator[Damage]:
    yield _wrong_log(history, violation.at.server, violation.entries or ALL, violation.step.place.position)


def _wrong_log(history: History, server: int, indexes: range, since: int) -> Damage:
    """Entries are wrong until the server gets others there. If one is committed, only that one will do."""

    def is_repaired(old: Log | None, new: Log | None, index: int) -> bool:
        if (
            old is None
            or new is None
            or (index > new.base and new.term_at(index) in (None, old.term_at(index)))
        ):
            return False
        return index <= new.base or history.committed_term(index, END) in (None, new.term_at(index))

    @cache
    def repaired_at(index: int) -> int:
        changes = (
            each for life in history.lives if life.server == server for each in life.changes_after(since)
        )
        repairs = (each.position for each in changes if is_repaired(each.before.log, each.after.log, index))
        return next(repairs, END)

    return Damage(
        Value(Part.LOG, server, indexes),
        lambda position: any(position <= repaired_at(index) for index in (indexes[0], indexes[-1])),
    )


def _snapshot(history: History, violation: Violation) -> Iterator[Damage]:
    """A wrong cut is over with the next snapshot, or when a leader has replaced the entries that it has moved."""
    start, moved = _wrong_start(history, violation.step.place), next(_entries(history, violation))
    yield start._replace(lasts=lambda position: start.lasts(position) and moved.lasts(position))


def _saved_snapshot(history: History, violation: Violation) -> Iterator[Damage]:
    """A server reads its saved snapshot only when it restarts, or sends it to a follower."""
    place = violation.step.place

    lacks_snapshot = not (isinstance(place, TraceMark) and place.saves_snapshot)

    def is_read(position: int) -> bool:
        for mark in _between(place.life.emitted, place.position, position):
            if mark.sent and mark.sent.is_snapshot:
                return True
            if lacks_snapshot and mark.saves_snapshot:
                return False
        return history.life_of(place.server, position) is not place.life

    yield Damage(Value(Part.SNAPSHOT, place.server), is_read)


def _wrong_start(history: History, place: Place) -> Damage:
    """What a server has noted of a snapshot is wrong until it has the next one."""

    def lasts(position: int) -> bool:
        then, now = place.state.log, history.state_of(place.server, position).log
        return then is None or now is None or now.base <= then.base

    return Damage(Value(Part.SNAPSHOT, place.server), lasts)


def _match(history: History, violation: Violation) -> Iterator[Damage]:
    """A match index is wrong until it changes, or until a reply of the follower has confirmed it."""
    place = violation.step.place

    def lasts(peer: int, index: int, position: int) -> bool:
        now = history.state_of(place.server, position)
        if now.term != place.state.term or (now.match or {}).get(peer) != index:
            return False
        calls = (got.answered for got in _between(place.life.received, place.position, position - 1))
        return not any(
            call
            and (call.target, call.term) == (peer, now.term)
            and call.is_accepted
            and call.covered_index >= index
            for call in calls
        )

    for peer, index in (place.state.match or {}).items():
        if isinstance(place, Write) and place.variable is Field.MATCH and not place.concerns(peer):
            continue

        yield Damage(Value(Part.MATCH, place.server, range(1, index + 1)), partial(lasts, peer, index))


def _commit(history: History, violation: Violation) -> Iterator[Damage]:
    """An early commit is wrong until a leader has committed that entry, and none can overwrite it (Raft §5.4.2)."""
    place = violation.step.place
    index, state = place.state.commit or 0, place.state

    def lasts(position: int) -> bool:
        if not history.is_committed(index, position):
            return True
        logs = {server: history.state_of(server, position).log for server in history.quorum.members}
        own = (log.term_at(index) for log in (state.log, logs[place.server]) if log)
        if (term := next(filter(None, own), None)) is None:
            return True
        holders = {
            server
            for server, log in logs.items()
            if log and log.has(index, term) and (log.term_at(log.last) or END) >= (state.term or 0)
        }
        return not history.quorum.is_majority(holders)

    before = place.old if isinstance(place, Write) and place.variable is Field.COMMIT else None
    yield Damage(Value(Part.COMMIT, place.server, range(min((before or 0) + 1, index), index + 1)), lasts)
    later = _between(place.life.writes[Field.APPLIED], place.position, END)
    counts = takewhile(lambda each: each.new <= index, later)
    if any(each.state.log and each.state.log.last < each.new for each in counts):
        yield from _until_restart(Part.APPLIED)(
            history, violation
        )  # it has counted entries that it did not have


def _disk(history: History, violation: Violation) -> Iterator[Damage]:
    """What is not saved, or not read back, does further harm only by a restart."""
    place = violation.step.place
    if violation.kind is not ViolationKind.NOT_SAVED:
        yield from (Damage(Value(part, place.server)) for part in (Part.DISK, Part.SAVED_LOG))
    else:
        yield Damage(Value(Part.DISK, place.server, only(place.state.term)))
        last_save, log = place.life.last_save, place.state.log
        if log and isinstance(place, Write) and place.variable is Field.LOG:
            yield Damage(Value(Part.SAVED_LOG, place.server, range(log.last + 1)))
        elif last_save is None or last_save.position < place.position:
            # While the term is not saved, the rule names only that, and none of the entries.
            yield Damage(Value(Part.SAVED_LOG, place.server))
    if violation.lost is None:
        return
    lives = [life for life in history.lives if life.server == place.server and life.born]
    for before, after in pairwise(lives):
        if after.born and after.born.position >= place.position:
            yield from _lost_at_restart(history, violation, before, after.born)
            return


def _lost_at_restart(
    history: History, violation: Violation, before: Life, restart: Place
) -> Iterator[Damage]:
    """Yield what a restart has lost. A save that is missing for a term would have had the log, too."""
    old, new, server = before.state_at(END), restart.life.first, restart.server
    if violation.lost in (Field.TERM, Field.VOTE):
        first, last = sorted((new.term or 0, old.term or 0))
        yield from _terms_again(history, server, range(first, last + 1))
        if violation.kind is ViolationKind.NOT_RESTORED:
            return
    if old.log is None or new.log is None:
        yield Damage(Value(Part.LOG, server))
        return
    if (old.log.base, old.log.base_term) != (new.log.base, new.log.base_term):
        yield _wrong_start(history, restart)
    if indexes := [index for index, _ in (*old.log.lacking_in(new.log), *new.log.lacking_in(old.log))]:
        yield _wrong_log(history, server, range(min(indexes), max(indexes) + 1), restart.position)


def _between(places: list[_P], after: int, until: int) -> Iterator[_P]:
    first, end = (bisect_right(places, each, key=lambda place: place.position) for each in (after, until))
    return (places[at] for at in range(first, end))


def _until_restart(part: Part) -> _Spoils:
    def spoils(history: History, violation: Violation) -> Iterator[Damage]:
        life = violation.at.life
        yield Damage(
            Value(part, life.server), lambda position: history.life_of(life.server, position) is life
        )

    return spoils


def _answer(history: History, violation: Violation) -> Iterator[Damage]:
    if (
        violation.at.at_ns >= LastWait(history.trace).began_ns
    ):  # the steps that rested on older answers have passed
        yield Damage(Value(Part.ANSWER, violation.at.server))


_BY_RULE: dict[paper.PaperRule, _Spoils] = {
    paper.GROWING_TERM: _term,
    paper.TERMS: _term,
    paper.ONE_VOTE: _vote,
    paper.ONE_LEADER: _leadership,
    paper.MAJORITY_OF_VOTES: _leadership,
    paper.UP_TO_DATE: _exchange,
    paper.LOG_MATCHING: _exchange,
    paper.CONFLICT: _entries,
    paper.KEPT_ENTRIES: _entries,
    paper.TAIL_OF_SNAPSHOT: _entries,
    paper.COMMIT: _commit,
    paper.COMMIT_OWN_TERM: _commit,
    paper.FOLLOWER_COMMIT: _commit,
    paper.SNAPSHOT: _snapshot,
    paper.PERSISTENCE: _disk,
    paper.ORDER: _until_restart(Part.APPLIED),
    paper.LOCKS: _until_restart(Part.LOCK),
    paper.CONTRACT: _answer,
}
_BY_KIND: dict[ViolationKind, _Spoils] = {
    ViolationKind.OLD_TERM_ACCEPTED: _exchange,
    ViolationKind.SNAPSHOT_NOT_SAVED: _saved_snapshot,
    ViolationKind.SAVED_BEFORE_CUT: _saved_snapshot,
    ViolationKind.STAYED_LEADER: _leadership,
    ViolationKind.WRONG_MATCH: _match,
    ViolationKind.MATCH_KEPT: _match,
    ViolationKind.SNAPSHOT_WENT_BACK: _until_restart(Part.APPLIED),
    ViolationKind.WRONG_SNAPSHOT_INDEX: _until_restart(Part.APPLIED),
}
"""These spoil something else than the other kinds of their rule."""
