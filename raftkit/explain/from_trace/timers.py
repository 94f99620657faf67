"""Raft §5.2: a server becomes a candidate when it has not heard its leader for an election timeout, and only then."""

from collections.abc import Callable, Iterator
from itertools import pairwise
from statistics import median, median_low

from raftkit.explain.cause import (
    MANY,
    Absence,
    Cause,
    FailureContext,
    at,
    in_ms,
    no_event,
    no_request,
    who,
)
from raftkit.explain.history import RunHistory
from raftkit.model import MS, SECOND
from raftkit.model.paper_rules import ELECTION
from raftkit.trace import (
    Event,
    FaultBegan,
    RpcReplied,
    RpcSent,
    ServerCrashed,
    ServerCreated,
    Started,
    StateRead,
)
from raftkit.trace.calls import Call, Handling
from raftkit.trace.early_elections import TOO_SOON_NS

WINDOW_NS = 10 * SECOND
"""How far back from the end early elections are counted."""
RARE_NS = 250 * MS
"""The lab allows ten heartbeats a second, and expects a new leader within 5 s."""
SHORT_NS = 400 * MS
"""The lab's heartbeats are 100 ms apart, and may be late or lost."""
TOO_LONG_NS = 2 * SECOND
"""No election timeout is as long, where a new leader has to come within 5 s."""
ENDED = 3
"""After so many usual pauses without a heartbeat, heartbeats have ended."""


def _interruptions(history: RunHistory) -> Iterator[tuple[Call, Handling]]:
    """Yield the first request of each term's first candidate, with its last reply to the leader of the term before."""
    if any((call.kind is None or call.proves_nothing) and not call.is_probe for call in history.calls):
        return  # a PreVote, or a leader's wish that another server takes over, has rules of its own
    newest = -1
    heard: dict[int, Handling] = {}  # by server, unless its timer has begun anew for another reason
    for event in history.events:
        if type(event) is ServerCreated:
            heard.pop(event.server, None)
        elif type(event) is RpcReplied and (handling := history.handling_of(event)):
            if handling.call.is_vote_request and handling.is_accepted:
                heard.pop(event.target, None)
            elif not handling.call.is_vote_request and handling.reply_term == handling.call.term:
                heard[event.target] = handling
        elif type(event) is RpcSent and (call := history.call_of(event)) and call.is_ballot:
            if call.term is None or call.term <= newest:
                continue
            if (last := heard.get(call.source)) and newest <= (last.reply_term or 0) < call.term:
                yield call, last
            newest = call.term


def _usual_pause(history: RunHistory) -> float | None:
    """The median time between two heartbeats of one leader to one follower."""
    last: dict[tuple[int, int, int | None], Call] = {}
    pauses = []
    for call in history.calls:
        if call.is_append:
            way = call.source, call.target, call.term
            if way in last and last[way].is_heartbeat and call.is_heartbeat:
                pauses.append(call.request.at_ns - last[way].request.at_ns)
            last[way] = call
    return median(pauses) if pauses else None


def _gap(ballot: Call, heard: Handling) -> int:
    return ballot.request.at_ns - heard.last_event.at_ns


def _candidate_after(ballot: Call, heard: Handling) -> str:
    what = (
        "it had refused a request"
        if heard.is_accepted is False
        else "a heartbeat"
        if heard.call.is_heartbeat
        else "a request"
    )
    return (
        f"{who(ballot.request)}: it became a candidate in term {ballot.term}, {in_ms(_gap(ballot, heard))} "
        f"after {what} from its leader S{heard.call.source}"
    )


def _too_early(ballot: Call, heard: Handling, more: str = "") -> Cause:
    return Cause(
        "early_candidate",
        (ballot.source, heard.call.source),
        _candidate_after(ballot, heard) + more,
        "restart the election timer at each request from the leader, and let it run for several heartbeats",
        ballot.request,
        [heard.last_event],
        rule=ELECTION,
    )


def _too_soon_ns(history: RunHistory) -> float:
    """No timeout may end before the next heartbeat is due."""
    return min(TOO_SOON_NS, _usual_pause(history) or TOO_SOON_NS)


def _early(history: RunHistory) -> list[tuple[Call, Handling]]:
    """The candidates that did not wait until the next heartbeat was due; those after an accepted request last."""
    limit = _too_soon_ns(history)
    return sorted(
        (each for each in _interruptions(history) if _gap(*each) < limit),
        key=lambda each: bool(each[1].is_accepted),
    )


def short_timeout(context: FailureContext) -> Iterator[Cause]:
    """Most candidates that began another election did not wait as long as a heartbeat takes, up to the last seconds.

    A candidate that no server hears disturbs nobody, so it does not count.
    """
    history = context.history
    if any(fault.kind == "clock" for fault in history.all(FaultBegan)):
        return
    latest: dict[int, Call] = {}
    again: list[tuple[int, Call, Call]] = []
    for call in history.calls:
        before = latest.get(call.source)
        if call.is_ballot and (before is None or (call.term or 0) > (before.term or 0)):
            latest[call.source] = call
            if before and call.handlings and not history.restart(call.source, before.request, call.request):
                again.append((call.request.at_ns - before.request.at_ns, before, call))
    limit = _too_soon_ns(history)
    short = [each for each in again if each[0] < limit]
    if len(short) < max(MANY, len(again) / 2) or short[-1][2].request.at_ns < history.end_ns - WINDOW_NS:
        return
    usual_ns = median_low(each[0] for each in short)
    gap_ns, before, call = next(each for each in short if each[0] <= usual_ns)
    yield Cause(
        "short_timeout",
        (call.source,),
        f"{who(call.request)}: it began an election in term {call.term}, {in_ms(gap_ns)} after its last one. "
        f"{len(short):,} elections began within {in_ms(limit)} of the same server's last one",
        "restart the election timer when an election begins, and let it run for several hundred ms",
        call.request,
        [before.request],
        rule=ELECTION,
    )


def early_candidate(context: FailureContext) -> Iterator[Cause]:
    """A server became a candidate just after it had heard its leader."""
    for each in _early(context.history)[-1:]:
        yield _too_early(*each)


def early_candidates(context: FailureContext) -> Iterator[Cause]:
    """The same, again and again in the last seconds."""
    history = context.history
    early = [each for each in _early(history) if each[0].request.at_ns >= history.end_ns - WINDOW_NS]
    if len(early) >= MANY:
        yield _too_early(
            *early[-1], f". In the last {WINDOW_NS // SECOND} s, {len(early)} elections began so early"
        )


def needless_term(context: FailureContext) -> Iterator[Cause]:
    """The first candidate after the term that a suite's check expects had no time to miss its leader."""
    history, terms = context.history, context.failure.findings.compared_terms
    if len(set(terms)) < 2:
        return
    yield from short_timeout(context)
    ballot = next((call for call in history.calls if call.is_ballot and (call.term or 0) > min(terms)), None)
    if ballot is None:
        return
    for first, heard in _interruptions(history):
        if first is ballot and _gap(ballot, heard) < SHORT_NS:
            yield _too_early(ballot, heard)
    created = history.latest(ServerCreated, ballot.source, before=ballot.request)
    if created and (waited_ns := ballot.request.at_ns - created.at_ns) < SHORT_NS:
        text = f"{who(ballot.request)}: it became a candidate only {in_ms(waited_ns)} after its start"
        advice = "let a server that has just started wait for several heartbeats before its first election"
        yield Cause(
            "early_candidate", (ballot.source,), text, advice, ballot.request, [created], rule=ELECTION
        )


def silent_leader(context: FailureContext) -> Iterator[Cause]:
    """A follower became a candidate, and its living leader had sent it nothing since their last exchange."""
    history = context.history
    if history.all(FaultBegan):
        return
    usual_ns = _usual_pause(history)
    for ballot, heard in reversed(list(_interruptions(history))):
        leader, gap_ns = heard.call.source, _gap(ballot, heard)
        if ballot.request.at_ns < history.end_ns - WINDOW_NS - TOO_LONG_NS:
            return
        sent = [
            call
            for call in history.calls
            if call.source == leader and call.request.at_ns < ballot.request.at_ns
        ]
        since_ns = heard.call.request.at_ns - ENDED * (usual_ns or RARE_NS)
        answering = {call.target for call in sent if call.answer and call.answer.at_ns >= since_ns}
        if not history.quorum.is_majority({leader, *answering}):
            continue  # a leader may end its heartbeats if no majority answers
        text = f"{_candidate_after(ballot, heard)}. S{leader} was running, but had sent it nothing since"
        text += f". Heartbeats come about every {in_ms(usual_ns)}" if usual_ns else ""
        advice = "make the election timeout several times as long as the pause between heartbeats"
        if gap_ns >= RARE_NS and (usual_ns is None or usual_ns >= RARE_NS or gap_ns >= ENDED * usual_ns):
            advice = "send each follower a heartbeat about every 100 ms, whether or not replies have come"
            if waits := [call for call in sent[-1:] if not call.answer]:
                text += f". Its last request, to S{waits[0].target}, got no answer"
        span = heard.call.request, ballot.request
        absences = [
            no_request(history, leader, _is_to(ballot.source), *span),
            no_event(ServerCrashed, leader, *span),
            Absence(leader, _denies_leading, *span),
        ]
        yield Cause(
            "silent_leader",
            (leader, ballot.source),
            text,
            advice,
            ballot.request,
            [heard.last_event],
            absences,
            ELECTION,
        )


def _is_to(server: int) -> Callable[[Call], bool]:
    return lambda call: call.target == server


def _denies_leading(event: Event) -> bool:
    return (type(event) is StateRead and not event.leader) or (type(event) is Started and not event.accepted)


def waiting_for_old_leader(context: FailureContext) -> Iterator[Cause]:
    """A server refuses a leader of an earlier term again and again, and does not become a candidate."""
    history = context.history
    for server in sorted(history.reached):
        refusals: list[Handling] = []
        for event in reversed(history.of(server)):
            handling = history.handling_of(event) if type(event) is RpcReplied else None
            if handling and handling.call.is_append and handling.is_outdated and not handling.is_accepted:
                refusals.insert(0, handling)
            elif isinstance(event, RpcSent | ServerCreated) or (
                handling and (handling.is_accepted or not handling.call.is_vote_request)
            ):
                break  # its timer has begun anew
        moments = [*(each.last_event.at_ns for each in refusals), history.end_ns]
        if moments[-1] - moments[0] >= TOO_LONG_NS and all(b - a < SECOND // 2 for a, b in pairwise(moments)):
            first = refusals[0]
            yield Cause(
                "timer_restarted_by_old_leader",
                (server, first.call.source),
                f"Since {at(first.last_event)}, S{server} has refused {len(refusals)} AppendEntries of the old term "
                f"{first.call.term}. It has heard no other leader, and has not become a candidate",
                "begin an election when the timeout has passed, and let no request of an old term restart the timer",
                proofs=[first.last_event, refusals[-1].last_event],
                absences=[no_event(RpcSent, server, first.last_event)],
                rule=ELECTION,
            )
