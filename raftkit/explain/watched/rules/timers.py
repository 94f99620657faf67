"""Heartbeats and election timeouts (§5.2): who must send, who must wait, and who must begin an election."""

from collections import defaultdict
from collections.abc import Iterable, Iterator
from itertools import pairwise

from raftkit.explain.history import APPEND, VOTE
from raftkit.explain.watched.breaches import TIMER, Breach
from raftkit.explain.watched.finding import SENDS, STALL_NS, Finding, Flaw, Omitted, Taken
from raftkit.explain.watched.history import History
from raftkit.explain.watched.life import END, Life, Place, TraceMark, Write
from raftkit.explain.watched.variables import CANDIDATE, LEADER, Field
from raftkit.model import MS, SECOND, seconds
from raftkit.trace import FaultBegan, RpcAnswered, RpcDelivered, RpcFailed, RpcReplied, RpcSent
from raftkit.trace.messages import kind_of

SHORTEST_TIMEOUT_NS = 140 * MS
"""The paper's election timeouts begin at 150 ms."""
RACE_NS = 10 * MS
"""A timer that has just run out may begin an election although a request has arrived since."""
LONGEST_TIMEOUT_NS = 3 * SECOND
"""The lab allows five seconds for a new leader."""


def _lives(history: History) -> list[Life]:
    """All lives; none if a fault stops a server or changes its clock."""
    is_disturbed = any(
        type(each) is FaultBegan and each.kind in ("freeze", "clock") for each in history.events
    )
    return [] if is_disturbed else history.lives


def _roles(life: Life) -> Iterator[tuple[Write, int]]:
    """Yield the writes that begin a role or a term, each with the time at which that ends."""
    changes = (
        each
        for each in life.changes
        if (each.before.role, each.before.term) != (each.after.role, each.after.term)
    )
    for write, following in pairwise([*(each.write_of(Field.ROLE, Field.TERM) for each in changes), None]):
        if write:
            yield write, following.at_ns if following else life.end_ns


def silent_senders(history: History) -> Iterator[Finding]:
    """A candidate asks every server for its vote, and a leader sends to every server again and again."""
    requests = {
        each.event.method for each in history.emitted if type(each.event) is RpcSent and not each.call
    }
    is_the_papers = not any("vote" not in name.lower() and kind_of(name) is None for name in requests)
    serial = _serial_senders(history)
    for life in _lives(history) if is_the_papers else ():  # otherwise followers may fetch their entries
        ends = {
            each.event.call: each.at_ns
            for each in life.received
            if isinstance(each.event, RpcAnswered | RpcFailed)
        }
        for began, end_ns in _roles(life):
            role = began.state.role
            if role not in (CANDIDATE, LEADER) or began.state.term is None:
                continue
            marks: dict[int, list[tuple[Place, int]]] = {
                peer: [(began, began.at_ns)] for peer in history.quorum.members
            }
            for each in life.emitted_between(began.at_ns, end_ns):
                if type(each.event) is RpcSent and each.event.target in marks:
                    marks[each.event.target].append((each, ends.get(each.event.call, end_ns)))
            del marks[life.server]
            for peer, sent in marks.items():
                if role == CANDIDATE and len(sent) > 1:
                    continue
                longest_ns = STALL_NS if len(sent) > 1 else SHORTEST_TIMEOUT_NS
                untils = [*(place.at_ns for place, _ in sent[1:]), end_ns]
                for (place, free_ns), until_ns in zip(sent, untils, strict=True):
                    if until_ns - free_ns > longest_ns:
                        pending = _pending(
                            life.emitted_between(began.at_ns, until_ns), ends, free_ns, until_ns
                        )
                        yield _silence(place, peer, (free_ns, until_ns), pending, serial)
                        break


def _pending(
    marks: Iterable[TraceMark], ends: dict[int, int], first_ns: int, last_ns: int
) -> TraceMark | None:
    """The first request that had no reply for more than half of a time. ``ends`` has the end of each call."""
    for each in marks:
        if type(each.event) is RpcSent:
            open_ns = min(ends.get(each.event.call, last_ns), last_ns) - max(each.at_ns, first_ns)
            if 2 * open_ns > last_ns - first_ns:
                return each
    return None


def _serial_senders(history: History) -> set[tuple[int, ...]]:
    """The stacks at which one thread has called more than one server."""
    targets: dict[tuple[Life, int, tuple[int, ...]], set[int]] = defaultdict(set)
    for each in history.emitted:
        if type(each.event) is RpcSent and each.stack:
            targets[each.life, each.thread, each.stack].add(each.event.target)
    return {stack for (_, _, stack), called in targets.items() if len(called) > 1}


def _silence(
    place: Place, peer: int, idle: tuple[int, int], pending: TraceMark | None, serial: set[tuple[int, ...]]
) -> Finding:
    state, until_ns = place.state, idle[1]
    delay = until_ns - place.at_ns
    text = (
        f"{place.who} is the {state.role} of term {state.term}, but sent S{peer} nothing "
        f"between t={seconds(place.at_ns)} and t={seconds(until_ns)}"
    )
    kind = VOTE if state.role == CANDIDATE else APPEND
    step = Omitted(
        place,
        SENDS,
        function="elect|vote" if kind is VOTE else "^(?!reset|.*time).*(heartbeat|broadcast|replicat|sync)",
        shown_by=lambda each: each.sent is not None and each.sent.kind is kind,
        within_ns=delay - RACE_NS,
        idle=idle,
    )
    if pending is None:
        asks = "in each election, send RequestVote to every other server"
        return Finding(Breach.SILENCE, text, step, delay, advice=asks if kind is VOTE else None)
    advice = "send each request from a thread of its own, and do not wait for its reply before the next"
    if pending.stack in serial:
        text += f". The thread that calls one server after the other waits for a reply from t={seconds(pending.at_ns)}"
        return Finding(Breach.SILENCE, text, Taken(pending, flaw=Flaw.WAIT), delay, advice=advice)
    return Finding(Breach.SILENCE, text, step, delay, advice=advice)


def _is_from_leader(reply: TraceMark, term: int | None) -> bool:
    call = reply.call
    return (
        type(reply.event) is RpcReplied and call is not None and call.kind is not VOTE and call.term == term
    )


def early_elections(history: History) -> Iterator[Finding]:
    """A request from the leader restarts the election timer."""
    for life in _lives(history):
        for change in life.changes:
            stood, term = change.write_of(Field.TERM), change.before.term
            if change.after.role != CANDIDATE or change.after.term == term:
                continue
            since_ns = stood.at_ns - SHORTEST_TIMEOUT_NS
            replies = life.emitted_between(since_ns, stood.at_ns - RACE_NS)
            request = next((each.request for each in reversed(replies) if _is_from_leader(each, term)), None)
            others = (each for each in life.received_between(since_ns, stood.at_ns) if each.call is None)
            is_handed_over = any(type(each.event) is RpcDelivered for each in others)
            if request and request.at_ns > since_ns and not is_handed_over:
                waited = (stood.at_ns - request.at_ns) // MS
                text = f"{stood.who} began an election {stood.when}, only {waited} ms after a request of its leader"
                yield Finding(
                    Breach.EARLY_ELECTION,
                    text,
                    Omitted(request, TIMER, otherwise=stood),
                    STALL_NS,
                )


def due_elections(history: History) -> Iterator[Finding]:
    """A server that hears no leader and grants no vote begins an election."""
    for life in _lives(history):
        state = life.state_at(END)
        news = (each for each in reversed(life.emitted) if _postpones(each, state.term))
        last = life.last_write(Field.TERM, END) if state.role == CANDIDATE else next(news, life.born)
        if last is None or state.role in (None, LEADER):
            continue
        delay, since = life.end_ns - last.at_ns, life.emitted_between(last.at_ns, life.end_ns)
        has_asked = any(type(each.event) is RpcSent and not each.call for each in since)  # for a PreVote
        if delay > LONGEST_TIMEOUT_NS and not has_asked:
            text = (
                f"{last.who} has heard no leader since t={seconds(last.at_ns)}, "
                f"and began no election for {seconds(delay)}"
            )
            advice = None
            if _keeps_hearing_old_terms(since, state.term, last.at_ns, life.end_ns):
                text += ", while requests of an old term kept coming"
                advice = (
                    "compare the terms first: a request of an old term must not restart the election timer"
                )
            step = Omitted(
                last, (Field.TERM,), r"\+", within_ns=LONGEST_TIMEOUT_NS, idle=(last.at_ns, life.end_ns)
            )
            yield Finding(Breach.NO_ELECTION, text, step, delay, advice=advice)


def _keeps_hearing_old_terms(
    emitted: Iterable[TraceMark], term: int | None, since_ns: int, until_ns: int
) -> bool:
    """Whether a server has answered requests of older terms so often that these could have held its timer back."""
    requests = (
        (each.at_ns, each.call.term) for each in emitted if type(each.event) is RpcReplied and each.call
    )
    old_ns = [at_ns for at_ns, asked in requests if asked is not None and asked < (term or 0)]
    return all(
        later - earlier < LONGEST_TIMEOUT_NS for earlier, later in pairwise([since_ns, *old_ns, until_ns])
    )


def _postpones(place: TraceMark, term: int | None) -> bool:
    """Whether a message shows a reason to wait. One that is not the paper's may be any reason."""
    event, call = place.event, place.call
    if type(event) is RpcReplied and call and call.kind is VOTE:
        return call.accepts(event.reply) is not False
    return (
        type(event) is RpcSent or _is_from_leader(place, term) or (type(event) is RpcReplied and call is None)
    )
