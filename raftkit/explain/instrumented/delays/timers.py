"""Heartbeats and election timeouts (§5.2): who must send, who must wait, and who must begin an election."""

from collections import defaultdict
from collections.abc import Callable, Iterator
from dataclasses import replace
from itertools import pairwise, takewhile
from typing import NamedTuple

from raftkit.explain.instrumented.lines.targets import targets_of
from raftkit.invariants.recording.execution import Execution
from raftkit.invariants.recording.history import APPEND, VOTE, History
from raftkit.invariants.recording.incarnation import END, Life, Place, TraceMark, Write
from raftkit.invariants.recording.log import CANDIDATE, LEADER, Field
from raftkit.invariants.recording.program import mentions
from raftkit.invariants.rule import rule
from raftkit.invariants.violation import SENDS, STALL_NS, Flaw, Omitted, Taken, Violation
from raftkit.invariants.violation_kinds import TIMER, ViolationKind
from raftkit.model import MS, SECOND, seconds
from raftkit.trace import FaultBegan, FaultEnded, RpcAnswered, RpcDelivered, RpcFailed, RpcReplied, RpcSent
from raftkit.trace.messages import kind_of, names_a_vote

SHORTEST_TIMEOUT_NS = 140 * MS
"""The paper's election timeouts begin at 150 ms."""
RACE_NS = 10 * MS
"""A timer that has just run out may begin an election although a request has arrived since."""
LONGEST_TIMEOUT_NS = 3 * SECOND
"""The lab allows five seconds for a new leader."""
MOST_HANDLERS = 8
"""How many handlers are searched for a restart of the timer. Each search reads the recording."""
_TIME_FAULTS = ("freeze", "clock")


def _lives_with_true_clocks(history: History) -> list[Life]:
    """Return all lives; none if a fault stops a server or changes its clock, as their timeouts then prove nothing."""
    is_disturbed = any(fault.kind in _TIME_FAULTS for fault in history.trace.all(FaultBegan))
    return [] if is_disturbed else history.lives


def _has_true_clock_since(history: History, place: Place) -> bool:
    """Whether no fault has stopped a server or changed its clock from a place on. Its peers' clocks do not count."""
    ended = {end.fault for end in history.trace.all(FaultEnded) if end.at_ns <= place.at_ns}
    for fault in history.trace.all(FaultBegan):
        if fault.kind in _TIME_FAULTS and place.server in fault.servers and fault.fault not in ended:
            return False
    return True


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


class _Silence(NamedTuple):
    """A candidate or a leader has no request under way to a peer from one time to another.

    Attributes:
        last: Its last request to that peer, or else the write by which it took its role.
    """

    last: Place
    peer: int
    from_ns: int
    until_ns: int


@rule(Field.TERM)
def silent_senders(history: History) -> Iterator[Violation]:
    """Yield the candidates that do not ask a server for its vote, and the leaders that stop sending to one."""
    if _has_unknown_requests(history):
        return  # in such a design, followers may fetch their entries
    serial = _serial_senders(history)
    for life in _lives_with_true_clocks(history):
        call_ends = {
            got.event.call: got.at_ns
            for got in life.received
            if isinstance(got.event, RpcAnswered | RpcFailed)
        }
        for began, end_ns in _roles(life):
            if began.state.role not in (CANDIDATE, LEADER) or began.state.term is None:
                continue
            for peer in history.quorum.members:
                for silence in () if peer == life.server else _silences(began, end_ns, peer, call_ends):
                    yield _silent_leader(silence, _awaited_request(began, silence, call_ends), serial)


def _has_unknown_requests(history: History) -> bool:
    """Whether servers send requests that are neither the paper's nor about votes."""
    methods = {mark.event.method for mark in history.emitted if type(mark.event) is RpcSent and not mark.call}
    return any(kind_of(method) is None and not names_a_vote(method) for method in methods)


def _silences(began: Write, end_ns: int, peer: int, call_ends: dict[int, int]) -> Iterator[_Silence]:
    """Yield each long time without a request to a peer, in a role that lasts from ``began`` to ``end_ns``.

    A sender may wait for a peer's reply before it sends to that peer again. So the time counts from the end of a call.
    """
    requests = [
        (mark, call_ends.get(mark.event.call, end_ns))
        for mark in began.life.emitted_between(began.at_ns, end_ns)
        if type(mark.event) is RpcSent and mark.event.target == peer
    ]
    if began.state.role == CANDIDATE and (requests or _has_asked_before(began, peer)):
        return  # asking once is enough
    longest_ns = STALL_NS if requests else SHORTEST_TIMEOUT_NS  # the first request is due at once
    starts: list[tuple[Place, int]] = [(began, began.at_ns), *requests]
    next_requests_ns = [*(mark.at_ns for mark, _ in requests), end_ns]
    for (last, from_ns), until_ns in zip(starts, next_requests_ns, strict=True):
        if until_ns - from_ns > longest_ns:
            yield _Silence(last, peer, from_ns, until_ns)


def _has_asked_before(began: Write, peer: int) -> bool:
    """Whether a candidate has sent its request of this term before it has noted its role."""
    sent = (mark.sent for mark in began.life.emitted_between(0, began.at_ns))
    return any(call and (call.target, call.term) == (peer, began.state.term) for call in sent)


def _awaited_request(began: Write, silence: _Silence, call_ends: dict[int, int]) -> TraceMark | None:
    """Return the first request, to any server, that had no reply for more than half of a silence."""
    from_ns, until_ns = silence.from_ns, silence.until_ns
    for mark in began.life.emitted_between(began.at_ns, until_ns):
        if type(mark.event) is RpcSent:
            open_ns = min(call_ends.get(mark.event.call, until_ns), until_ns) - max(mark.at_ns, from_ns)
            if 2 * open_ns > until_ns - from_ns:
                return mark
    return None


def _serial_senders(history: History) -> set[tuple[int, ...]]:
    """Return the stacks at which one thread has called more than one server. There, a slow peer holds up the others."""
    targets: dict[tuple[Life, int, tuple[int, ...]], set[int]] = defaultdict(set)
    for mark in history.emitted:
        if type(mark.event) is RpcSent and mark.stack:
            targets[mark.life, mark.thread, mark.stack].add(mark.event.target)
    return {stack for (_, _, stack), called in targets.items() if len(called) > 1}


def _silent_leader(silence: _Silence, awaited: TraceMark | None, serial: set[tuple[int, ...]]) -> Violation:
    """Describe a silence. If a thread that calls the servers in turn waits for a reply meanwhile, blame that call."""
    last, state = silence.last, silence.last.state
    delay_ns = silence.until_ns - last.at_ns
    text = (
        f"{last.who} is the {state.role} of term {state.term}, but sent S{silence.peer} no request "
        f"between t={seconds(last.at_ns)} and t={seconds(silence.until_ns)}"
    )
    kind = VOTE if state.role == CANDIDATE else APPEND
    step: Taken | Omitted = Omitted(
        last,
        SENDS,
        function="elect|vote" if kind is VOTE else "^(?!reset|.*time).*(heartbeat|broadcast|replicat|sync)",
        shown_by=lambda mark: mark.sent is not None and mark.sent.kind is kind,
        within_ns=delay_ns - RACE_NS,
        idle=(silence.from_ns, silence.until_ns),
    )
    advice = "in each election, send RequestVote to every other server" if kind is VOTE else None
    if awaited and awaited.stack in serial:
        text += (
            ". One thread calls the servers in turn, and has been waiting for a reply since "
            f"t={seconds(awaited.at_ns)}"
        )
        step = Taken(awaited, flaw=Flaw.WAIT)
        advice = "send to each server without waiting for another server's reply"
    return Violation(ViolationKind.SILENT_LEADER, text, step, delay_ns, advice=advice)


def _answers_leader(place: TraceMark, term: int | None) -> bool:
    """Whether a server replies here to the leader of a term."""
    call = place.replied
    return call is not None and not call.is_vote_request and call.term == term


@rule(Field.TERM)
def early_election(history: History) -> Iterator[Violation]:
    """Yield the elections that begin sooner after a request of the leader than any timeout allows (Raft §5.2)."""
    for life in _lives_with_true_clocks(history):
        for change in life.changes:
            begins_election = change.after.role == CANDIDATE and change.after.term != change.before.term
            if not begins_election:
                continue
            election = change.write_of(Field.TERM)
            request = _recent_request_of_leader(election, change.before.term)
            if request and not _may_be_told_to_campaign(election):
                waited_ms = (election.at_ns - request.at_ns) // MS
                text = (
                    f"{election.who} began an election {election.when}, only {waited_ms} ms after a request from its "
                    "leader"
                )
                yield Violation(
                    ViolationKind.EARLY_ELECTION, text, Omitted(request, TIMER, otherwise=election), STALL_NS
                )


def _recent_request_of_leader(election: Write, term: int | None) -> TraceMark | None:
    """Return the last request of a term's leader that has arrived within the shortest timeout before an election."""
    since_ns = election.at_ns - SHORTEST_TIMEOUT_NS
    replies = election.life.emitted_between(since_ns, election.at_ns - RACE_NS)
    request = next((reply.request for reply in reversed(replies) if _answers_leader(reply, term)), None)
    return request if request and request.at_ns > since_ns else None


def _may_be_told_to_campaign(election: Write) -> bool:
    """Whether a request that is not the paper's has just arrived. It may be a TimeoutNow (dissertation §3.10)."""
    recent = election.life.received_between(election.at_ns - SHORTEST_TIMEOUT_NS, election.at_ns)
    return any(got.shows(RpcDelivered) and got.call is None for got in recent)


@rule(Field.TERM)
def no_election(history: History) -> Iterator[Violation]:
    """Yield the servers that have had no reason to wait for seconds at the end, and have begun no election."""
    for life in history.lives:
        role = life.state_at(END).role
        was_elected = role == LEADER and (history.quorum.size == 1 or not life.is_unchanged(Field.ROLE, END))
        if role is None or was_elected or (reset := _last_timer_reset(life)) is None:
            continue
        since = life.emitted_between(reset.at_ns, life.end_ns)
        may_try_pre_vote = any(mark.shows(RpcSent) and not mark.call for mark in since)
        is_overdue = life.end_ns - reset.at_ns > LONGEST_TIMEOUT_NS
        if is_overdue and not may_try_pre_vote and _has_true_clock_since(history, reset):
            yield _no_election(history, reset)


def _last_timer_reset(life: Life) -> Place | None:
    """Return the last place at which a server could rightly restart its election timer."""
    if life.state_at(END).role == CANDIDATE:
        return life.last_write(Field.TERM, END)
    message = next((mark for mark in reversed(life.emitted) if _may_reset_timer(mark)), life.born)
    # A candidate that sends no request leaves no message, but it has begun an election all the same.
    elections = [began for began, _ in _roles(life) if began.state.role == CANDIDATE]
    if elections and (message is None or message.position < elections[-1].position):
        return elections[-1]
    return message


def _may_reset_timer(place: TraceMark) -> bool:
    """Whether a message shows a reason to wait: a granted vote, a request of the leader, or a request of its own."""
    event, call = place.event, place.call
    if type(event) is not RpcReplied:
        return type(event) is RpcSent
    if call is None:
        return True  # a request that is not the paper's may be any reason
    return call.accepts(event.reply) is not False if call.is_vote_request else call.term == place.state.term


def _no_election(history: History, reset: Place) -> Violation:
    """Describe a server that has begun no election from its last reason to wait up to its end."""
    end_ns, role = reset.life.end_ns, reset.life.state_at(END).role
    text = (
        f"{reset.who} began no election in the {seconds(end_ns - reset.at_ns)} after t={seconds(reset.at_ns)}"
    )
    if role != CANDIDATE:  # a candidate may have answered a leader, and failed to become its follower
        text += ", although it answered no leader of its term in that time"
    step = Omitted(reset, (Field.TERM,), r"\+", within_ns=LONGEST_TIMEOUT_NS, idle=(reset.at_ns, end_ns))
    wrong = Violation(ViolationKind.NO_ELECTION, text, step, end_ns - reset.at_ns)
    if role == LEADER:
        text += f". Its {history.name(Field.ROLE)} has been leader since it started"
        return replace(wrong, text=text, advice="")
    old = _steady_replies(reset, _answers_old_term)
    if restart := _last_timer_restart(history, old):
        text += (
            ". Requests of an old term kept arriving, and one of them reset its election timer "
            f"{restart.place.when}"
        )
        advice = "do not reset the election timer for a request from an old term"
        return replace(wrong, text=text, step=restart, advice=advice)
    if restart := _last_timer_restart(history, _steady_replies(reset, _refuses_vote)):
        text += (
            f". It kept refusing votes, and reset its election timer when it refused one {restart.place.when}"
        )
        advice = (
            "on RequestVote, reset the election timer only if you grant the vote, not because the request has a "
            "higher term"
        )
        return replace(wrong, text=text, step=restart, advice=advice)
    return replace(wrong, text=f"{text}. Requests of an old term kept arriving") if old else wrong


def _answers_old_term(place: TraceMark) -> bool:
    """Whether a server replies here to a request whose term is older than its own at that moment."""
    return place.replied is not None and place.replied.term < (place.state.term or 0)


def _refuses_vote(place: TraceMark) -> bool:
    return place.replied is not None and place.replied.is_vote_request and not _may_reset_timer(place)


def _steady_replies(since: Place, is_of_kind: Callable[[TraceMark], bool]) -> list[TraceMark]:
    """Return a server's replies of a kind, if such requests came often enough to hold its timer back."""
    life = since.life
    replies = [mark for mark in life.emitted_between(since.at_ns, life.end_ns) if is_of_kind(mark)]
    times_ns = [since.at_ns, *(mark.at_ns for mark in replies), life.end_ns]
    is_steady = all(later - earlier < LONGEST_TIMEOUT_NS for earlier, later in pairwise(times_ns))
    return replies if is_steady else []


def _last_timer_restart(history: History, replies: list[TraceMark]) -> Taken | None:
    """Return the last restart of the election timer in the handlers of these replies.

    The very last handler may have none: if each new term restarts the timer, a term's second candidate does not.
    """
    for reply in reversed(replies[-MOST_HANDLERS:]):
        if restart := _timer_restart(history, reply):
            return restart
    return None


def _timer_restart(history: History, reply: TraceMark) -> Taken | None:
    """Return the statement by which the handler of a reply has restarted the election timer, if it has."""
    if (request := reply.request) is None:
        return None
    execution = Execution(history.recording, reply.life)
    restarts = targets_of(history, Omitted(request, TIMER))
    later = execution.after(request.position, request.thread, reply.at_ns)
    handler = takewhile(lambda each: each.position < reply.position, later)
    if (restart := next((each for each in handler if each.number in restarts), None)) is None:
        return None
    place = replace(execution.place_of(restart), line=request.line)
    # A helper such as ``resetTimer`` is right for its other callers, so its call is the violation.
    if len(place.stack) > 1 and mentions("time|reset|postpone|deadline", [restart.site.function]):
        return Taken(replace(place, stack=place.stack[1:]), flaw=Flaw.EXACT, also=(restart.number,))
    return Taken(place, flaw=Flaw.EXACT)
