"""A request says what its sender's state says (Figures 2 and 13, the arguments of the three RPCs)."""

from collections.abc import Iterator

from raftkit.explain.history import APPEND, SNAPSHOT, VOTE, PaperCall
from raftkit.explain.watched.breaches import SAFETY, Breach
from raftkit.explain.watched.finding import Finding, Taken
from raftkit.explain.watched.history import History
from raftkit.explain.watched.life import Life, TraceMark
from raftkit.explain.watched.log import Log
from raftkit.explain.watched.variables import Field, State
from raftkit.model import LATE_INDEX_NS
from raftkit.trace.messages import number

PREV_INDEX, PREV_TERM, ENTRIES, COMMIT = "^prev?.*index$", "^prev?.*term$", "entries$|^logs?$", "commit"
TERM = "^term$"
_Wrong = tuple[str, str] | None
"""The names that the wrong field may have, and what is wrong."""


def contradictions(history: History) -> Iterator[Finding]:
    """A request may leave late, so it must agree with some state that its sender has had in the request's term."""
    for place in history.emitted:
        if (call := place.sent) and place.life.born and (wrong := _contradiction(history, place, call)):
            did = f"{place.who} sent {call.kind.value} of term {call.term} to S{call.target} {place.when}"
            harm = SAFETY if wrong[0] == TERM else None
            yield Finding(Breach.WRONG_REQUEST, f"{did}, but {wrong[1]}", Taken(place, wrong[0]), only=harm)


def _contradiction(history: History, place: TraceMark, call: PaperCall) -> _Wrong:
    states = place.life.states_in(call.term, place.position)
    if (state := next(states, None)) is None:
        return None if place.state.term is None else (TERM, f"its own term is {place.state.term}")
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


def _of_vote(call: PaperCall, log: Log) -> _Wrong:
    if call.index != log.last:
        return (
            "^last.*index$",
            f"it names {call.index} as its last index, and its log ends at index {log.last}",
        )
    if log.term_at(log.last) not in (None, call.index_term) or log.last <= 0 < call.index_term:
        return (
            "^last.*term$",
            f"it names term {call.index_term} for index {log.last}, and its log {log.at(log.last)}",
        )
    return None


def _of_entries(history: History, call: PaperCall, state: State, log: Log) -> _Wrong:
    if call.index > log.last:
        return PREV_INDEX, f"the request follows index {call.index}, and its log ends at index {log.last}"
    is_refused_at_start = call.index <= 0 < call.index_term and call.verdict(call.reply) is False
    if log.term_at(call.index) not in (None, call.index_term) or is_refused_at_start:
        return (
            PREV_TERM,
            f"it names term {call.index_term} for index {call.index}, and its log {log.at(call.index)}",
        )
    if call.reach > log.last:
        return ENTRIES, f"its entries reach index {call.reach}, and its log ends at index {log.last}"
    for index, (term, command) in call.brought.items():
        if not log.has(index, term):
            return ENTRIES, f"it has an entry of term {term} for index {index}, and its log {log.at(index)}"
        if history.is_misplaced(command, index, term):
            return ENTRIES, f"its entry for index {index} has the command of another index"
    told = number(call.request.args, "commit")
    if told is not None and state.commit is not None and told > state.commit:
        return (
            COMMIT,
            f"it names index {told} as committed, and its {history.name(Field.COMMIT)} is {state.commit}",
        )
    return None


def _of_snapshot(history: History, call: PaperCall, log: Log) -> _Wrong:
    if call.index not in history.snapshots and history.layout.counts_commands:
        return (
            "(includ|snap).*index$",
            f"it names index {call.index}, and no service has made a snapshot there",
        )
    if call.index > log.base:
        return (
            "(includ|snap).*index$",
            f"it names index {call.index}, and its snapshot ends at index {log.base}",
        )
    if log.term_at(call.index) not in (None, call.index_term):
        wrong = f"it names term {call.index_term} for index {call.index}, and its log {log.at(call.index)}"
        return "(includ|snap).*term$", wrong
    return None


def withheld(history: History) -> Iterator[Finding]:
    """A leader sends a follower that accepts its requests the entries that it lacks, and the commit index."""
    places = {place.sent: place for place in history.emitted if place.sent}
    lagging: dict[tuple[Life, int, int, str], list[tuple[TraceMark, int, int]]] = {}
    for got, call in history.answers(APPEND, SNAPSHOT):
        place = places.get(call)
        if place is None or not call.verdict(call.reply) or (log := place.state.log) is None:
            continue
        commit = number(call.request.args, "commit"), min(place.state.commit or 0, call.reach)
        for what, (sent, due) in {ENTRIES: (call.reach, log.last), COMMIT: commit}.items():
            requests = lagging.setdefault((got.life, call.term, call.target, what), [])
            if requests and sent is not None and sent > requests[0][1]:
                requests.clear()
            if sent is not None and sent < due:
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
