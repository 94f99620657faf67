"""A request says what its sender's state says (Figures 2 and 13, the arguments of the three RPCs)."""

from collections import defaultdict
from collections.abc import Iterator
from typing import NamedTuple

from raftkit.explain.by_kind import SAFETY
from raftkit.explain.history import APPEND, SNAPSHOT, VOTE
from raftkit.explain.watched.breaches import Breach
from raftkit.explain.watched.finding import Finding, Taken
from raftkit.explain.watched.history import History, Reply
from raftkit.explain.watched.life import Life, TraceMark
from raftkit.explain.watched.log import Entries, Log
from raftkit.explain.watched.rules.tester import indexes_in_snapshots
from raftkit.explain.watched.rules.timers import RACE_NS
from raftkit.explain.watched.variables import NOBODY, Field, State
from raftkit.model import LATE_INDEX_NS
from raftkit.trace.calls import PaperCall
from raftkit.trace.messages import number

PREV_INDEX, PREV_TERM, ENTRIES, COMMIT = "^prev?.*index$", "^prev?.*term$", "entries$|^logs?$", "commit"
TERM = "^term$"
"""The names that these fields of a request may have."""


class _Wrong(NamedTuple):
    """The names that the wrong field may have, what contradicts it, and what to do."""

    names: str
    text: str
    advice: str


def contradictions(history: History) -> Iterator[Finding]:
    """A request may leave late, so it must agree with some state that its sender has had in the request's term."""
    replies: dict[PaperCall, list[Reply]] = defaultdict(list)
    for reply in history.replies(VOTE, APPEND, SNAPSHOT):
        replies[reply.call].append(reply)
    for place in history.emitted:
        if (call := place.sent) and place.life.born and (wrong := _contradiction(history, place, call)):
            did = f"{place.who} sent {call.kind.value} of term {call.term} to S{call.target} {place.when}"
            yield Finding(
                Breach.WRONG_REQUEST,
                f"{did}, but {wrong.text}",
                Taken(place, wrong.names),
                only=SAFETY if wrong.names == TERM else None,
                advice=wrong.advice,
                has_effect=any(_is_misled(place, reply, wrong) for reply in replies[call]),
            )


def _is_misled(place: TraceMark, reply: Reply, wrong: _Wrong) -> bool:
    """Whether the receiver would have answered otherwise, or have taken over less, for the sender's true log."""
    call, own, theirs = reply.call, place.state.log, reply.request.state
    if wrong.names == TERM or own is None or theirs.log is None or theirs.term is None:
        return True
    if theirs.term > call.term:
        return False
    if call.kind is VOTE:
        ends = [(each.term_at(each.last) or 0, each.last) for each in (own, theirs.log)]
        is_free = theirs.term < call.term or theirs.vote in (None, NOBODY, call.source)
        return reply.is_yes != (ends[0] >= ends[1] and is_free)
    if wrong.names == PREV_TERM:
        agrees = call.named_index <= max(theirs.log.base, 0) or theirs.log.term_at(
            call.named_index
        ) == own.term_at(call.named_index)
        return reply.is_yes != agrees
    return reply.is_yes or wrong.names == PREV_INDEX


def _contradiction(history: History, place: TraceMark, call: PaperCall) -> _Wrong | None:
    states = place.life.states_in(call.term, place.position)
    if (state := next(states, None)) is None:
        own, name = place.state.term, history.name(Field.TERM)
        advice = (
            "raise current_term before the election, and send that"
            if call.kind is VOTE
            else "send current_term"
        )
        return None if own is None else _Wrong(TERM, f"its {name} is {own}", advice)
    if state.log is None:
        return None
    if call.kind is VOTE:
        wrong = _of_vote(call, state.log)
        return wrong if wrong and all(each.log and _of_vote(call, each.log) for each in states) else None
    if not history.leads(place, state):
        return None
    return (
        _of_entries(history, call, state, state.log)
        if call.kind is APPEND
        else _of_snapshot(history, call, state.log)
    )


def _term_named(names: str, call: PaperCall, log: Log, index: int, advice: str) -> _Wrong:
    return _Wrong(
        names, f"it names term {call.named_term} for index {index}, and its log {log.at(index)}", advice
    )


def _of_vote(call: PaperCall, log: Log) -> _Wrong | None:
    advice = "send the index and the term of the last entry of the log"
    if call.named_index != log.last:
        text = f"it names {call.named_index} as its last index, and its log ends at index {log.last}"
        return _Wrong("^last.*index$", text, advice)
    if log.term_at(log.last) not in (None, call.named_term) or log.last <= 0 < call.named_term:
        return _term_named("^last.*term$", call, log, log.last, advice)
    return None


def _of_entries(history: History, call: PaperCall, state: State, log: Log) -> _Wrong | None:
    ends = f"its log ends at index {log.last}"
    if call.named_index > log.last:
        advice = "send next_index - 1 as prev_log_index, and keep next_index at most one beyond the log"
        return _Wrong(PREV_INDEX, f"the request follows index {call.named_index}, and {ends}", advice)
    is_refused_at_start = call.named_index <= 0 < call.named_term and call.accepts(call.reply_fields) is False
    if log.term_at(call.named_index) not in (None, call.named_term) or is_refused_at_start:
        advice = "send the term of the entry at prev_log_index as prev_log_term, in heartbeats too"
        return _term_named(PREV_TERM, call, log, call.named_index, advice)
    advice = "copy the entries that follow prev_log_index, under the same lock under which that index is read"
    if call.covered_index > log.last:
        return _Wrong(ENTRIES, f"its entries reach index {call.covered_index}, and {ends}", advice)
    for index, (term, command) in call.brought_entries.items():
        if not log.has(index, term):
            text = f"it has an entry of term {term} for index {index}, and its log {log.at(index)}"
            return _Wrong(ENTRIES, text, advice)
        if history.is_misplaced(command, index, term):
            return _Wrong(ENTRIES, f"its entry for index {index} has the command of another index", advice)
    told = number(call.request.args, "commit")
    if told is not None and state.commit is not None and told > state.commit:
        text = f"it names index {told} as committed, and its {history.name(Field.COMMIT)} is {state.commit}"
        return _Wrong(COMMIT, text, "send commit_index as leader_commit")
    return None


def _of_snapshot(history: History, call: PaperCall, log: Log) -> _Wrong | None:
    is_unknown = call.named_index not in history.snapshots and history.layout.counts_commands
    advice = "send the index and the term of the last entry that the snapshot contains"
    # TinyKV's storage makes a new snapshot for each request, beyond the start of the log.
    is_made_anew = any(life.first_id for life in history.lives)
    if is_unknown or (call.named_index > log.base and not is_made_anew):
        why = (
            "no service has made a snapshot there" if is_unknown else f"its snapshot ends at index {log.base}"
        )
        return _Wrong("(includ|snap).*index$", f"it names index {call.named_index}, and {why}", advice)
    if log.term_at(call.named_index) not in (None, call.named_term):
        return _term_named("(includ|snap).*term$", call, log, call.named_index, advice)
    return None


def after_unread_cut(history: History) -> Iterator[Finding]:
    """A leader that has discarded entries for a snapshot sends none of them."""
    cut, index = history.unread_cut or (None, 0)
    if next(indexes_in_snapshots(history), None):  # which shows the same mistake in fewer words
        return
    for place in cut.life.emitted_between(cut.at_ns + RACE_NS, cut.life.end_ns) if cut else ():
        if (
            cut
            and (call := place.sent)
            and call.is_append
            and call.named_index < min(index, _count(cut.old) - _count(cut.new))
        ):
            text = (
                f"{cut.who} cut its log for a snapshot up to index {index} {cut.when}. Then it sent S{call.target} a "
                f"request that follows index {call.named_index}, which lies in that snapshot"
            )
            yield Finding(
                Breach.WRONG_REQUEST,
                text,
                Taken(place, PREV_INDEX),
                advice="count the entries of the snapshot in every index",
            )
            return


def _count(entries: object) -> int:
    return len(entries) if isinstance(entries, Entries) else 0


def withheld(history: History) -> Iterator[Finding]:
    """A leader sends a follower that accepts its requests the entries that it lacks, and the commit index."""
    places = {place.sent: place for place in history.emitted if place.sent}
    lagging: dict[tuple[Life, int, int, str], list[tuple[TraceMark, int, int]]] = {}
    for got, call in history.answers(APPEND, SNAPSHOT):
        place = places.get(call)
        if place is None or (log := place.state.log) is None:
            continue
        commit = number(call.request.args, "commit"), min(place.state.commit or 0, call.covered_index)
        for what, (sent, due) in {ENTRIES: (call.covered_index, log.last), COMMIT: commit}.items():
            requests = lagging.setdefault((got.life, call.term, call.target, what), [])
            if requests and sent is not None and sent > requests[0][1]:
                requests.clear()  # also by a refused request: its heartbeats may rightly be empty
            if sent is not None and sent < due and call.accepts(call.reply_fields):
                requests.append((place, sent, due))
    for (_, term, peer, what), requests in lagging.items():
        if requests and (delay := requests[-1][0].at_ns - requests[0][0].at_ns) > LATE_INDEX_NS:
            place, sent, due = requests[1]  # the first may have been built before it was due
            lacks = f"nothing after index {sent}, although its log reaches index {due}"
            if what == COMMIT:
                lacks = f"{sent} as the commit index, although it has committed index {due}"
            text = (
                f"{place.who}, the leader of term {term}, sent S{peer} {lacks}, {place.when} and ever since"
            )
            names = what if place.sent and place.sent.kind is APPEND else ""
            yield Finding(Breach.NOT_SENT, text, Taken(place, names), delay)
