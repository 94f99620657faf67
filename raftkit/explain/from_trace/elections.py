"""Raft §5.2: the first stage of an election that is missing.

A server asks for votes, the others answer and grant them, a majority makes it the leader, and it accepts commands.
"""

from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from itertools import pairwise

from raftkit.explain._messages import log_text
from raftkit.explain.cause import (
    MANY,
    Absence,
    Cause,
    FailureContext,
    at,
    no_event,
    no_request,
    who,
)
from raftkit.explain.from_trace.terms import obeyed_old_leader
from raftkit.explain.from_trace.timers import TOO_LONG_NS, waiting_for_old_leader
from raftkit.explain.from_trace.votes import claims, first_claims
from raftkit.explain.history import RunHistory
from raftkit.model import MS, SECOND, seconds
from raftkit.model.paper_rules import ELECTION, STEP_DOWN, UP_TO_DATE
from raftkit.support.text import listed
from raftkit.trace import Event, FaultBegan, RpcReplied, RpcSent, ServerCrashed, Started
from raftkit.trace.calls import Call, Handling
from raftkit.trace.causality import server_of
from raftkit.trace.messages import number
from raftkit.trace.servers import follow_log

WINDOW_NS = 6 * SECOND
"""How far before the failure elections count: a little more than the tester waits for a leader."""
TRYING_NS = 10 * SECOND
"""How long the tester offers a command to all servers."""
CLOSE_NS = 30 * MS
"""Elections that begin within this time of each other begin at the same moment."""
HEARS_NS = SECOND // 2
"""A server that heard from a leader within this time has no reason to begin an election."""


@dataclass(slots=True)
class Candidacy:
    """The requests with which a server asked for votes in a term."""

    server: int
    term: int
    calls: list[Call] = field(default_factory=list)

    @property
    def request(self) -> RpcSent:
        return self.calls[0].request


def candidacies(history: RunHistory) -> list[Candidacy]:
    """Return all candidacies, in the order in which they began."""
    found: dict[tuple[int, int], Candidacy] = {}
    for call in history.calls:
        if (
            call.is_vote_request
            and call.term is not None
            and (call.is_ballot or number(call.request.args, "candidate") != call.source)
        ):
            found.setdefault((call.source, call.term), Candidacy(call.source, call.term)).calls.append(call)
    return list(found.values())


def recent_since(history: RunHistory) -> int:
    """Return the time from which elections count."""
    return max(history.end_ns - WINDOW_NS, 0)


def _recent(history: RunHistory) -> list[Candidacy]:
    return [each for each in candidacies(history) if each.request.at_ns >= recent_since(history)]


def _longest_pause(history: RunHistory) -> tuple[int, int]:
    """The start and the end of the longest recent time without a new candidate."""
    moments = [recent_since(history), *(each.request.at_ns for each in _recent(history)), history.end_ns]
    return max(pairwise(moments), key=lambda pause: pause[1] - pause[0])


def has_long_pause(history: RunHistory) -> bool:
    """Whether no server became a candidate for too long, in the seconds before the end."""
    start, end = _longest_pause(history)
    return end - start >= TOO_LONG_NS


def is_refused_everywhere(context: FailureContext) -> bool:
    """Whether a command was not agreed on since no server accepted it."""
    starts = context.history.starts
    is_accepted = bool(starts) and starts[-1].at_ns >= context.history.end_ns - TRYING_NS
    return context.failure.kind == "AgreementFailed" and not is_accepted


def no_acceptor(context: FailureContext) -> Iterator[Cause]:
    """Why no server accepted the command that a suite's check is about."""
    if context.failure.findings.no_acceptor:
        yield from obeyed_old_leader(context)
        yield from waiting_for_old_leader(context)


def leader_refuses(context: FailureContext) -> Iterator[Cause]:
    """A leader refused a command between two of its own AppendEntries."""
    history = context.history
    last = next((call for call in reversed(history.calls) if call.is_append), None)
    if last is None or last.term is None:
        return
    first, refusal = (
        first_claims(history, last.term)[last.source],
        history.latest(Started, last.source, before=last.request),
    )
    if refusal and not refusal.accepted and first.at_ns < refusal.at_ns < last.request.at_ns - HEARS_NS / 10:
        yield Cause(
            "leader_refuses",
            (last.source,),
            f"{who(refusal)}: its start() answered that it is not the leader, but it sent AppendEntries in term "
            f"{last.term} before and after that",
            "let start() accept the command and return true whenever the server is the leader",
            refusal,
            [first, last.request],
            [Absence(last.source, lambda event: type(event) is Started and event.accepted, first)],
        )


def stuck_election(context: FailureContext) -> Iterator[Cause]:
    """The stage at which the last elections stopped."""
    yield from _winner_does_not_lead(context)
    yield from refused_votes(context)
    yield from _unanswered(context)
    yield from _no_candidate(context)
    yield from split_votes(context)


def _winner_does_not_lead(context: FailureContext) -> Iterator[Cause]:
    history = context.history
    leaders = {(term, server_of(claim)) for term, claim in claims(history)}
    for each in reversed(_recent(history) or candidacies(history)[-1:]):
        votes = {call.target: call.answer for call in each.calls if call.is_accepted and call.answer}
        voters = {each.server, *votes}
        if not votes or not history.quorum.is_majority(voters) or (each.term, each.server) in leaders:
            continue
        won = sorted(votes.values(), key=history.line)[history.quorum.majority - 2]
        later = (
            event
            for event in history.of(each.server, each.request)
            if (history.term_heard(event) or 0) > each.term
        )
        ended = next(later, None) or next(
            (s.by for s in history.terms[each.server] if s.term > each.term), None
        )
        if (ended.at_ns if ended else history.end_ns) - won.at_ns < CLOSE_NS:
            continue  # it may have left the term before it could act
        yield Cause(
            "winner_does_not_lead",
            (each.server,),
            f"{who(won)}: it had {len(voters)} of {history.size} votes in term {each.term}, its own included, but "
            "never acted as leader of that term",
            f"become leader at {history.quorum.majority} votes, the server's own included, and send heartbeats at once",
            won,
            [vote for vote in votes.values() if vote is not won],
            [
                no_request(history, each.server, _leads(each.term), won),
                no_event(ServerCrashed, each.server, each.request, ended),
            ],
            ELECTION,
        )


def _leads(term: int) -> Callable[[Call], bool | None]:
    return lambda call: (
        False if call.is_vote_request or call.is_probe else None if call.term is None else call.term == term
    )


def refused_votes(context: FailureContext) -> Iterator[Cause]:
    """Voters refused candidates, though they had not voted in that term and their own logs were not more up-to-date."""
    history, refusals = context.history, []
    voted = {(each.server, each.term) for each in candidacies(history)}
    voted |= {
        (each.call.target, each.call.term or 0)
        for each in history.replies
        if each.call.is_vote_request and each.is_accepted is not False
    }
    for voter in range(history.size):
        heard_ns = -TOO_LONG_NS  # some Rafts refuse every candidate for a while after a leader's message
        for event, log in follow_log(history, voter):
            handling = history.handling_of(event) if type(event) is RpcReplied else None
            if handling is None or (call := handling.call).is_vote_request is False:
                heard_ns = event.at_ns if handling and not handling.is_outdated else heard_ns
            elif (
                call.is_ballot
                and handling.reply_term in (None, call.term)
                and (voter, call.term) not in voted
            ):
                is_recent = event.at_ns >= max(history.end_ns - TRYING_NS, heard_ns + TOO_LONG_NS)
                if (
                    is_recent
                    and log.is_settled(event)
                    and log.end
                    and call.candidate_log_end
                    and call.candidate_log_end >= log.end
                ):
                    refusals.append((handling, call.candidate_log_end, log.end, log.highest))
    if len(refusals) < MANY - 1:
        return
    for handling, theirs, own, entry in sorted(refusals, key=lambda each: -each[0].delivery.at_ns):
        call, reply = handling.call, handling.last_event
        yield Cause(
            "vote_refused",
            (call.target, call.source),
            f"{who(reply)}: it refused S{call.source} its vote in term {call.term}, and voted for no other server in "
            f"that term. S{call.source} has {log_text(theirs)}, and S{call.target} has "
            f"{'the same' if own == theirs else log_text(own)}. There were {len(refusals)} such refusals",
            "clear voted_for in each new term, and vote for a candidate whose log is at least as up-to-date",
            reply,
            [entry.last_shown_by] if entry else [],
            [no_request(history, call.target, _is_unreadable)],
            UP_TO_DATE,
        )


def _unanswered(context: FailureContext) -> Iterator[Cause]:
    arrived = [call.original for each in _recent(context.history) for call in each.calls if call.original]
    if len(arrived) >= MANY and not any(handling.reply for handling in arrived):
        first = arrived[0]
        yield Cause(
            "vote_not_answered",
            (first.call.target,),
            f"Since {at(first.delivery)}, {len(arrived)} requests for votes have arrived, and none was answered",
            proofs=[first.delivery],
        )


def _no_candidate(context: FailureContext) -> Iterator[Cause]:
    history, idle = context.history, context.failure.findings.idle_servers
    if not has_long_pause(history):
        return
    start, end = _longest_pause(history)
    earlier = [each for each in candidacies(history) if each.request.at_ns <= start]
    during = [call for call in history.calls if start + SECOND // 2 < call.request.at_ns < end]
    start = earlier[-1].request.at_ns if earlier else 0
    text = f"From t={seconds(start)} to t={seconds(end)}, no server became a candidate in a new term"
    advice = "begin an election in a new term after at most about 1 s without a leader, also as a candidate"
    if any(event.kind == "clock" for event in history.all(FaultBegan)):
        text, advice = f"{text}. The test had changed the clocks", ""
    elif sum(call.is_pre_vote for call in during) >= MANY:
        text, advice = f"{text}, though servers asked for PreVotes", ""
    elif sum(call.is_ballot for call in during) >= MANY:
        text += ", though servers still asked for votes in old terms"
    elif idle is not None and idle.until_ns is not None:
        text += f": threads sleep until t={seconds(idle.until_ns)} or later"
    elif idle is not None:
        text += ": no thread waits for an election timeout"
    elif earlier and len((last := earlier[-1]).calls) < history.size - 1 and last.calls[-1].answer is None:
        asked = listed(f"S{call.target}" for call in last.calls)
        text += f". In term {last.term}, S{last.server} had asked only {asked}, and got no answer"
    elif earlier:
        text += f". The last one was S{earlier[-1].server}, in term {earlier[-1].term}"
    began, ended = (
        (earlier[-1].request if earlier else None),
        next((e for e in history.events if e.at_ns >= end), None),
    )
    readable = [no_request(history, server, _is_unreadable, began, ended) for server in range(history.size)]
    yield Cause(
        "no_candidate",
        (),
        text,
        "" if any(call.is_append for call in during) else advice,
        proofs=[each.request for each in earlier[-1:]],
        absences=readable,
    )


def _is_unreadable(call: Call) -> bool | None:
    """None for a request that may ask for a vote in a way that cannot be read."""
    is_read = (
        call.is_append
        or call.is_probe
        or call.is_snapshot
        or call.is_pre_vote
        or (call.is_vote_request and call.term is not None)
    )
    return False if is_read else None


def split_votes(context: FailureContext) -> Iterator[Cause]:
    """In most terms, several servers became candidates at the same moment, and none won."""
    history = context.history
    by_term: dict[int, list[Event]] = {}
    for each in _recent(history):
        by_term.setdefault(each.term, []).append(each.request)
    led = {term for term, _ in claims(history)}
    split = [
        requests
        for term, requests in by_term.items()
        if len(requests) > 1 and requests[1].at_ns - requests[0].at_ns < CLOSE_NS and term not in led
    ]
    if len(split) >= MANY and 2 * len(split) >= len(by_term):
        yield Cause(
            "split_votes",
            (),
            f"In {len(split)} of {len(by_term)} terms since t={seconds(recent_since(history))}, several servers became "
            f"candidates within {CLOSE_NS // MS} ms, and none of them won",
            "draw a new random timeout for each election, on each server, from a range of a few hundred ms",
            proofs=split[-1],
            rule=ELECTION,
        )


def kept_leader(context: FailureContext) -> Iterator[Cause]:
    """Voters stay in the term of a leader that they hear, though no majority answers that leader."""
    history = context.history
    heard: dict[int, Handling] = {}
    refused: list[tuple[Handling, Handling]] = []
    for handling in history.replies:
        call, last = handling.call, heard.get(handling.call.target)
        if call.is_append and handling.reply_term == call.term:
            heard[call.target] = handling
        elif call.is_ballot and handling.is_accepted is False and last and not handling.is_outdated:
            is_near = handling.last_event.at_ns - last.last_event.at_ns < HEARS_NS
            if is_near and handling.reply_term == last.reply_term != call.term:
                refused.append((handling, last))
    if len(refused) < MANY - 1:
        return
    vote, last = refused[-1]
    leader, until_ns = last.call.source, vote.last_event.at_ns
    led = [call for call in history.calls if (call.source, call.term) == (leader, last.reply_term)]
    answering = {
        call.target for call in led if call.answer and until_ns - TOO_LONG_NS <= call.answer.at_ns <= until_ns
    }
    is_late = until_ns >= history.end_ns - TRYING_NS
    if (
        is_late
        and led[0].request.at_ns <= until_ns - TOO_LONG_NS
        and not history.quorum.is_majority({leader, *answering})
    ):
        yield Cause(
            "leader_kept_without_majority",
            (vote.call.target, leader),
            f"{who(vote.last_event)}: it did not vote for S{vote.call.source} in term {vote.call.term}. It stayed in "
            f"term {last.reply_term} and still hears its leader S{leader}, which no majority has answered for 2 s",
            "let a leader step down when no majority has answered it for an election timeout",
            vote.last_event,
            [last.last_event],
            rule=STEP_DOWN,
        )
