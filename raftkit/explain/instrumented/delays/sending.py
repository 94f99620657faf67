"""A leader keeps entries, or its commit index, from a follower."""

from collections.abc import Iterator
from typing import NamedTuple

from raftkit.invariants.recording.history import APPEND, SNAPSHOT, History
from raftkit.invariants.recording.incarnation import Life, TraceMark
from raftkit.invariants.recording.variables import Field
from raftkit.invariants.rule import rule
from raftkit.invariants.rules.requests import COMMIT, ENTRIES
from raftkit.invariants.violation import Flaw, Taken, Violation
from raftkit.invariants.violation_kinds import ViolationKind
from raftkit.model import LATE_INDEX_NS, seconds
from raftkit.trace.calls import PaperCall


class _Shortfall(NamedTuple):
    """How far a request goes, in its entries or in its commit index, and how far it could have gone."""

    place: TraceMark
    sent_index: int
    due_index: int


@rule(Field.TERM)
def not_sent(history: History) -> Iterator[Violation]:
    """Yield the leaders that keep entries, or their commit index, from a follower that accepts their requests.

    One short request proves nothing: a leader may limit its batches. So the requests must stay at the same index.
    Nor does a request fall short of what the follower has accepted before: TinyKV's heartbeats all name index 0.
    """
    places = {place.sent: place for place in history.emitted if place.sent}
    streaks: dict[tuple[Life, int, int, str], list[_Shortfall]] = {}
    accepted: dict[tuple[Life, int, int, str], int] = {}
    for got, call in history.answers(APPEND, SNAPSHOT):
        if call not in places:
            continue
        for what, request in _reach_of(places[call], call):
            key = got.life, call.term, call.target, what
            streak = streaks.setdefault(key, [])
            if streak and request.sent_index > streak[0].sent_index:
                streak.clear()  # also by a refused request: its heartbeats may rightly be empty
            if call.accepts(call.reply_fields):
                accepted[key] = max(request.sent_index, accepted.get(key, request.sent_index))
                if accepted[key] < request.due_index:
                    streak.append(request._replace(sent_index=accepted[key]))
    for (_, term, peer, what), streak in streaks.items():
        if streak and (delay_ns := streak[-1].place.at_ns - streak[0].place.at_ns) > LATE_INDEX_NS:
            # The first request may have been built before more was due.
            yield _not_sent(streak[1], term, peer, what, delay_ns)


def _reach_of(place: TraceMark, call: PaperCall) -> Iterator[tuple[str, _Shortfall]]:
    """Yield how far a request's entries reach, and how far its commit index does, if it has one."""
    state = place.state
    if state.log is None:
        return
    yield ENTRIES, _Shortfall(place, call.covered_index, state.log.last)
    if call.leader_commit is not None:  # a leader need not announce more than the request covers
        yield COMMIT, _Shortfall(place, call.leader_commit, min(state.commit or 0, call.covered_index))


def _not_sent(request: _Shortfall, term: int, peer: int, what: str, delay_ns: int) -> Violation:
    """Describe a leader whose requests have fallen short since this one. ``what`` is ``ENTRIES`` or ``COMMIT``."""
    place, sent_index, due_index = request
    since = f"t={seconds(place.at_ns)}"
    if what == COMMIT:
        sent = f"no commit index above {sent_index}, although it has committed index {due_index}"
    else:
        sent = f"nothing after index {sent_index}, although its own log ends at index {due_index}"
    text = (
        f"{place.who}, the leader of term {term}, sent S{peer} {sent}, in all answered requests since {since}"
    )
    is_append = place.sent and place.sent.is_append  # a snapshot has no such field
    step = Taken(place, what) if is_append else Taken(place, flaw=Flaw.UNKNOWN)
    return Violation(ViolationKind.NOT_SENT, text, step, delay_ns)
