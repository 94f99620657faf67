"""A server grants its vote if, and only if, it is free in that term and the candidate's log is as new as its own."""

from collections.abc import Iterator
from dataclasses import replace
from typing import NamedTuple

from raftkit.explain.by_kind import Harm
from raftkit.explain.history import VOTE
from raftkit.explain.watched.breaches import Breach
from raftkit.explain.watched.finding import ONCE_NS, Finding, Flaw, Omitted, Taken
from raftkit.explain.watched.history import History, Reply
from raftkit.explain.watched.life import END, TraceMark, Write
from raftkit.explain.watched.variables import CANDIDATE, FOLLOWER, LEADER, NOBODY, Field
from raftkit.model import SECOND
from raftkit.trace import RpcDelivered

LEASE_NS = 2 * SECOND
"""For so long after a leader's request, or after a restart, a server may ignore candidates (thesis §4.2.3)."""
GRANTED = "grant|^vote$|accept"
"""The names of the field by which a reply grants a vote."""
_CLEARS = "none|nil|^1$|^no"
"""Words of a statement that clears a vote: ``None``, ``-1``, ``NOBODY``."""


class _Vote(NamedTuple):
    place: TraceMark
    term: int
    candidate: int


def votes(history: History) -> Iterator[Finding]:
    """Yield wrong answers; then the votes that were forgotten, which matter only if a check has asked a copy."""
    given: dict[tuple[int, int], _Vote] = {}
    replies = {reply.place: reply for reply in history.replies(VOTE)}
    for place in history.emitted:
        if (call := place.call) is None or call.kind is not VOTE:
            continue
        vote, reply = _Vote(place, call.term, call.source), replies.get(place)
        earlier = given.get((place.server, call.term))
        rival = earlier if earlier and earlier.candidate != vote.candidate else None
        if reply and reply.is_yes:
            yield from _granted(history, reply, rival)
        elif reply and not rival:
            yield from _refused(history, reply)
        states = place.life.states_in(call.term, place.position)
        if reply.is_yes if reply else place.sent and any(each.role == CANDIDATE for each in states):
            given.setdefault((place.server, call.term), vote)
    for vote in given.values():
        yield from (replace(each, only=Harm.SAVED_VOTE) for each in _forgotten(history, vote))


def _compared(reply: Reply) -> tuple[set[bool], str]:
    """Whether the candidate's log was as new as the voter's while the handler ran, and both last entries."""
    call, ends = reply.call, list[tuple[int, int]]()
    for state in reply.place.life.states_between(reply.request, reply.place):
        log = state.log
        if log is None or (term := log.term_at(log.last) if log.last > 0 else 0) is None:
            return {True, False}, ""
        ends.append((term, log.last))
    text = (
        f"its own log ends at index {ends[0][1]} with term {ends[0][0]}, "
        f"and the candidate's at index {call.named_index} with term {call.named_term}"
    )
    return {
        (max(call.named_term, 0), max(call.named_index, 0)) >= end for end in ends
    }, text  # -1: an empty log


def _granted(history: History, reply: Reply, rival: _Vote | None) -> Iterator[Finding]:
    place, call, own = reply.place, reply.call, reply.request.state
    did, step = (
        f"{place.who} voted for S{call.source} in term {call.term} {place.when}",
        Taken(place, GRANTED, Flaw.DECISION),
    )
    is_new, logs = _compared(reply)
    if own.term is not None and own.term > call.term:
        if place.state.term == call.term:
            return  # it has lowered its term for this request, which is the wrong step
        yield Finding(
            Breach.OLD_TERM_ACCEPTED,
            f"{did}, but its own term was {own.term}",
            step,
        )
    elif True not in is_new:
        yield Finding(
            Breach.VOTE_FOR_OLD_LOG,
            f"{did}, but {logs}",
            step,
        )
    elif rival and rival.place.life is place.life and own.vote is not None:
        text = f"{did}, although it had voted for S{rival.candidate} in that term {rival.place.when}"
        found = next(
            _forgotten(history, rival, place.position, call.source),
            Finding(Breach.SECOND_VOTE, text, step),
        )
        has_given_up = rival.candidate == place.server and not history.has_won(place, own)
        yield replace(found, only=Harm.VOTES) if has_given_up and own.role == FOLLOWER else found
    elif own.term is not None and place.state.term == own.term < call.term:
        text = f"{did}, and stayed in term {own.term}"
        yield Finding(
            Breach.TERM_IGNORED,
            text,
            Omitted(reply.request, (Field.TERM,)),
            only=Harm.VOTES | Harm.SAVED_TERM,
        )


def _forgotten(
    history: History, vote: _Vote, until: int = END, rival: int | None = None
) -> Iterator[Finding]:
    """Yield the write that undid a vote, other than by a vote for ``rival``; or the missing write that notes it."""
    place, name = vote.place, history.name(Field.VOTE)
    whom = "itself" if vote.candidate == place.server else f"S{vote.candidate}"
    did = f"{place.who} voted for {whom} in term {vote.term} {place.when}"
    start = place.request or place.life.last_write(Field.TERM, place.position) or place
    later = [each for each in place.life.writes[Field.VOTE] if start.position < each.position <= until]
    was_set = any(each.new == vote.candidate and each.position < place.position for each in later)
    undone = next(
        (each for each in later if each.old == vote.candidate and (each.state.term or 0) >= vote.term), None
    )
    noted = {each.vote for each in place.life.states_in(vote.term, place.position)}
    is_unnoted = noted and noted.isdisjoint({None, vote.candidate})  # also if one step sets and clears it
    if (
        undone
        and _term_meant(undone) == vote.term
        and (undone.position > place.position or (is_unnoted and was_set))
        and (rival is None or undone.new != rival)
    ):
        text = f"{did}, and changed {name} {undone.when}, in the same term"
        yield Finding(
            Breach.VOTE_CLEARED,
            text,
            Taken(undone, flaw=Flaw.EXACT),
        )
    elif is_unnoted:
        step = Omitted(start, (Field.VOTE,), "cand|^me$|id$")
        yield Finding(
            Breach.VOTE_NOT_NOTED,
            f"{did}, but did not set {name} to {vote.candidate + place.life.first_id}",
            step,
        )


def _term_meant(write: Write) -> int | None:
    """The term of a write, or the later one of the request that its thread is about to adopt."""
    got = write.life.last_received(write)
    is_request = got is not None and type(got.event) is RpcDelivered
    return max(write.state.term or 0, got.call.term) if got and got.call and is_request else write.state.term


def _refused(history: History, reply: Reply) -> Iterator[Finding]:
    place, call, own, life = reply.place, reply.call, reply.place.state, reply.place.life
    is_new, logs = _compared(reply)
    if own.term is None or own.term > call.term or own.vote is None or False in is_new:
        return
    if own.term == reply.request.state.term and (own.role == LEADER or _may_have_leader(reply.request)):
        return
    did = f"{place.who} refused S{call.source} its vote in term {call.term} {place.when}"
    began, voted = (life.last_write(variable, place.position) for variable in (Field.TERM, Field.VOTE))
    if own.term < call.term:
        text = f"{did}, and stayed in term {own.term}"
        yield Finding(
            Breach.TERM_IGNORED,
            text,
            Omitted(reply.request, (Field.TERM,)),
            ONCE_NS,
        )
    elif own.vote in (NOBODY, call.source):
        text = f"{did}, although it had not voted for another server in that term; {logs}"
        yield Finding(
            Breach.VOTE_REFUSED,
            text,
            Taken(place, GRANTED, Flaw.REFUSAL),
            ONCE_NS,
        )
    elif began and voted and voted.state.term != own.term and own.role == FOLLOWER:
        text = f"{did}: {history.name(Field.VOTE)} is still {own.vote + life.first_id} from an earlier term"
        yield Finding(
            Breach.VOTE_NOT_CLEARED,
            text,
            Omitted(began, (Field.VOTE,), _CLEARS),
            ONCE_NS,
        )


def _may_have_leader(request: TraceMark) -> bool:
    """Whether a server has got another request than one for its vote lately, or has just restarted."""
    life, since_ns = request.life, request.at_ns - LEASE_NS
    if life.born and life.born.at_ns > max(since_ns, 0):
        return True
    return any(
        type(got.event) is RpcDelivered and "vote" not in got.event.method.lower()
        for got in life.received_between(since_ns, request.at_ns)
    )
