"""Raft §5.2: the first stage of an election that is missing.

A server asks for votes, the others grant them, and a majority makes it the leader.
"""

from collections.abc import Iterator
from typing import NamedTuple

from raftkit.explain.cause import MANY, Cause, FailureContext, no_event, no_request, who
from raftkit.explain.from_trace._calls import last_answers
from raftkit.explain.from_trace.terms import old_term_accepted
from raftkit.explain.from_trace.timers import (
    TOO_LONG_NS,
    Candidacy,
    candidacies,
    find_long_pause,
    recent_candidacies,
    recent_since,
    timer_restarted_by_old_leader,
)
from raftkit.explain.from_trace.votes import claims_to_lead
from raftkit.invariants.texts import log_text
from raftkit.model import MS, SECOND, seconds
from raftkit.model.paper_rules import ELECTION, STEP_DOWN, UP_TO_DATE
from raftkit.support.text import listed
from raftkit.trace import Event, ServerCrashed
from raftkit.trace.calls import Call, Handling
from raftkit.trace.causality import server_of
from raftkit.trace.history import RunHistory
from raftkit.trace.known_log import KnownEntry, KnownLog, follow_log

TRYING_NS = 10 * SECOND
"""How long the tester offers a command to all servers."""
CLOSE_NS = 30 * MS
"""Two events within this time of each other happen at the same moment: neither can be a reaction to the other."""
HEARS_NS = SECOND // 2
"""A server that heard from a leader within this time has no reason to begin an election."""
SETTLING_NS = SECOND // 2
"""For so long after an election begins, its own requests may still be sent."""
FEWEST_REFUSALS = 2
"""A single refused vote costs one timeout at most, which does not fail a test."""


class _Refusal(NamedTuple):
    """A refused vote, with the term and the index at which each of the two logs ends, and the voter's last entry."""

    handling: Handling
    candidate_end: tuple[int, int]
    voter_end: tuple[int, int]
    voter_entry: KnownEntry | None


def is_refused_everywhere(context: FailureContext) -> bool:
    """Whether a command was not agreed on because no server accepted it. Then the trouble is a missing leader."""
    history = context.history
    was_accepted = bool(history.starts) and history.is_recent(history.starts[-1], TRYING_NS)
    return context.failure.kind == "AgreementFailed" and not was_accepted


def no_acceptor(context: FailureContext) -> Iterator[Cause]:
    """If a suite's check has failed because no server accepted a command, look for an old leader that is in the way."""
    if context.failure.any_evidence.no_acceptor:
        yield from old_term_accepted(context)
        yield from timer_restarted_by_old_leader(context)


def stuck_election(context: FailureContext) -> Iterator[Cause]:
    """Find the stage at which the last elections stopped, from the latest stage to the earliest."""
    yield from _win_ignored(context.history)
    yield from vote_refused(context)
    yield from _no_election(context)
    yield from split_votes(context)


# -- a majority makes a leader -----------------------------------------------------


def _win_ignored(history: RunHistory) -> Iterator[Cause]:
    """A candidate got the votes of a majority, and had time to act as leader, but never did."""
    leaders = {(term, server_of(claim)) for term, claim in claims_to_lead(history)}
    for candidacy in reversed(recent_candidacies(history) or candidacies(history)[-1:]):
        votes = last_answers(call for call in candidacy.calls if call.is_accepted)
        has_won = bool(votes) and history.quorum.is_majority({candidacy.server, *votes})
        if not has_won or (candidacy.term, candidacy.server) in leaders:
            continue
        deciding_vote = history.completing_majority(votes.values())
        left = _end_of_term(history, candidacy)
        left_ns = left.at_ns if left else history.end_ns
        if left_ns - deciding_vote.at_ns >= CLOSE_NS:  # else it may have left the term before it could act
            yield _win_ignored_cause(history, candidacy, votes, deciding_vote, left)


def _end_of_term(history: RunHistory, candidacy: Candidacy) -> Event | None:
    """Return the first event at which a candidate heard of a later term, or else the first at which it showed one."""
    for event in history.of(candidacy.server, after=candidacy.request):
        if (history.term_heard(event) or 0) > candidacy.term:
            return event
    return next((shown.by for shown in history.terms[candidacy.server] if shown.term > candidacy.term), None)


def _is_sent_as_leader(call: Call, term: int) -> bool | None:
    """Whether a request may show that its sender leads a term: it has that term, and does not ask for a vote."""
    if call.is_vote_request or call.is_probe:
        return False
    return None if call.term is None else call.term == term


# -- voters grant their votes ------------------------------------------------------


def vote_refused(context: FailureContext) -> Iterator[Cause]:
    """Voters refused candidates, though they had not voted in that term and their own logs were not more up to date."""
    history = context.history
    spent = _spent_votes(history)
    refusals = [each for voter in range(history.size) for each in _groundless_refusals(history, voter, spent)]
    if len(refusals) >= FEWEST_REFUSALS:
        for refusal in sorted(refusals, key=lambda each: -each.handling.delivery.at_ns):
            yield _vote_refused_cause(history, refusal, len(refusals))


def _spent_votes(history: RunHistory) -> set[tuple[int, int]]:
    """Return each server and term in which it may have voted: for itself, or in any reply that is no clear refusal."""
    spent = {(each.server, each.term) for each in candidacies(history)}
    for each in history.replies:
        if each.call.is_vote_request and each.is_accepted is not False:
            spent.add((each.call.target, each.call.term or 0))
    return spent


def _groundless_refusals(history: RunHistory, voter: int, spent: set[tuple[int, int]]) -> Iterator[_Refusal]:
    """Yield a voter's recent refusals for which neither its term, its vote, its log nor a leader gives a reason."""
    heard_leader_ns = -TOO_LONG_NS
    for event, log in follow_log(history, voter):
        handling = history.ended_handling(event)
        if handling is None:
            continue
        if not handling.call.is_vote_request:
            if not handling.is_outdated:
                heard_leader_ns = event.at_ns
            continue
        # A sound Raft may refuse every candidate for a while after a leader's message (dissertation §4.2.3).
        may_follow_a_leader = event.at_ns < heard_leader_ns + TOO_LONG_NS
        if may_follow_a_leader or not history.is_recent(event, TRYING_NS):
            continue
        if refusal := _due_vote(handling, log, spent):
            yield refusal


def _due_vote(handling: Handling, log: KnownLog, spent: set[tuple[int, int]]) -> _Refusal | None:
    """Return a reply as a wrong refusal, if Figure 2 makes the voter grant this vote.

    It does so in the candidate's term, if it has not voted yet, and the candidate's log is at least as up to date.
    """
    call = handling.call
    is_same_term = handling.reply_term in (None, call.term)
    has_free_vote = (call.target, call.term) not in spent
    if not (call.is_ballot and is_same_term and has_free_vote):
        return None
    candidate_end, voter_end = call.candidate_log_end, log.end
    if candidate_end is None or voter_end is None or not log.is_settled(handling.last_event):
        return None  # one of the two logs is not known
    return _Refusal(handling, candidate_end, voter_end, log.highest) if candidate_end >= voter_end else None


def leader_kept_without_majority(context: FailureContext) -> Iterator[Cause]:
    """Voters refuse candidates because they still hear a leader, though no majority answers that leader any more.

    Such voters are right only if a leader steps down when it loses its majority (dissertation §4.2.3 and §6.2).
    For example, of five servers the leader reaches one follower, whose vote the other connected ones need.
    """
    history = context.history
    refusals = list(_refusals_for_a_leader(history))
    if len(refusals) < FEWEST_REFUSALS:
        return
    refusal, heard = refusals[-1]
    if not history.is_recent(refusal.last_event, TRYING_NS):
        return
    if _has_lost_its_majority(history, heard.call.source, heard.reply_term, refusal.last_event.at_ns):
        yield _leader_kept_cause(refusal, heard)


def _refusals_for_a_leader(history: RunHistory) -> Iterator[tuple[Handling, Handling]]:
    """Yield each refused vote whose voter stays in the term of a leader that it just heard, with that last request."""
    last_heard: dict[int, Handling] = {}
    for handling in history.replies:
        call = handling.call
        if call.is_append and handling.reply_term == call.term:
            last_heard[call.target] = handling
        elif (heard := last_heard.get(call.target)) and _is_refused_for(handling, heard):
            yield handling, heard


def _is_refused_for(vote: Handling, heard: Handling) -> bool:
    """Whether a voter refuses a candidate of a later term, and keeps the term of a leader that it has just heard."""
    is_refused = vote.call.is_ballot and vote.is_accepted is False and not vote.is_outdated
    keeps_leaders_term = vote.reply_term == heard.reply_term and vote.reply_term != vote.call.term
    has_just_heard = vote.last_event.at_ns - heard.last_event.at_ns < HEARS_NS
    return is_refused and keeps_leaders_term and has_just_heard


def _has_lost_its_majority(history: RunHistory, leader: int, term: int | None, until_ns: int) -> bool:
    """Whether a server has led its term for longer than any timeout before a moment, and no majority has answered."""
    since_ns = until_ns - TOO_LONG_NS
    sent = [call for call in history.sent_by(leader) if call.term == term]
    answering = {call.target for call in sent if call.answer and since_ns <= call.answer.at_ns <= until_ns}
    return sent[0].sent_ns <= since_ns and not history.quorum.is_majority({leader, *answering})


# -- a server asks for votes -------------------------------------------------------


def _no_election(context: FailureContext) -> Iterator[Cause]:
    """For longer than any election timeout, no server asked for votes in a new term."""
    history = context.history
    pause = find_long_pause(history)
    if pause is None or history.size == 1:  # a single server holds its elections without a message
        return
    start_ns, end_ns = pause
    earlier = [each for each in candidacies(history) if each.request.at_ns <= start_ns]
    during = [call for call in history.calls if start_ns + SETTLING_NS < call.sent_ns < end_ns]
    yield _no_election_cause(context, earlier[-1] if earlier else None, end_ns, during)


def _may_be_hidden_ballot(call: Call) -> bool | None:
    """Return None for a request that may ask for a vote in a way that cannot be read, and False for all others.

    As the test of an ``Absence``, this lets a single unreadable request defeat a claim about elections.
    """
    is_other_kind = call.is_append or call.is_snapshot or call.is_pre_vote or call.is_probe
    is_readable_vote = call.is_vote_request and call.term is not None
    return False if is_other_kind or is_readable_vote else None


def split_votes(context: FailureContext) -> Iterator[Cause]:
    """In at least half of the recent terms, two servers became candidates at the same moment, and none won.

    With random timeouts that is rare (Raft §5.2), so the servers' timeouts are too much alike.
    """
    history = context.history
    first_requests: dict[int, list[Event]] = {}  # by term, one for each candidate
    for candidacy in recent_candidacies(history):
        first_requests.setdefault(candidacy.term, []).append(candidacy.request)
    led_terms = {term for term, _ in claims_to_lead(history)}
    split = [
        requests for term, requests in first_requests.items() if term not in led_terms and _is_tie(requests)
    ]
    if len(split) >= MANY and 2 * len(split) >= len(first_requests):
        yield _split_votes_cause(history, split, len(first_requests))


def _is_tie(first_requests: list[Event]) -> bool:
    """Whether a term's second candidate began before it could have heard of the first."""
    return len(first_requests) > 1 and first_requests[1].at_ns - first_requests[0].at_ns < CLOSE_NS


# -- wording -----------------------------------------------------------------------


def _win_ignored_cause(
    history: RunHistory,
    candidacy: Candidacy,
    votes: dict[int, Event],
    deciding_vote: Event,
    left: Event | None,
) -> Cause:
    """Say that a candidate had won, and claim that it neither sent as a leader nor crashed before its term ended."""
    server, term = candidacy.server, candidacy.term
    return Cause(
        "win_ignored",
        (server,),
        f"{who(deciding_vote)}: it had {len({server, *votes})} of {history.size} votes in term {term}, including its "
        "own, but sent no request as the leader of that term",
        f"become leader on reaching {history.quorum.majority} votes in current_term, including the server's own, and "
        "send heartbeats immediately",
        step=deciding_vote,
        proofs=[vote for vote in votes.values() if vote is not deciding_vote],
        absences=[
            no_request(history, server, lambda call: _is_sent_as_leader(call, term), deciding_vote),
            no_event(ServerCrashed, server, candidacy.request, left),
        ],
        rule=ELECTION,
    )


def _vote_refused_cause(history: RunHistory, refusal: _Refusal, count: int) -> Cause:
    """Say that a voter refused without a reason, and claim that it sent nothing that may be a candidacy of its own."""
    call, reply = refusal.handling.call, refusal.handling.last_event
    voter_log = "the same" if refusal.voter_end == refusal.candidate_end else log_text(refusal.voter_end)
    return Cause(
        "vote_refused",
        (call.target, call.source),
        f"{who(reply)}: it refused to vote for S{call.source} in term {call.term}, and voted for no other server in "
        f"that term. S{call.source} has {log_text(refusal.candidate_end)}, and S{call.target} has {voter_log}. There "
        f"were {count} such refusals",
        "in each new term, vote for the first candidate whose log is at least as up-to-date",
        step=reply,
        proofs=[refusal.voter_entry.last_shown_by] if refusal.voter_entry else [],
        absences=[no_request(history, call.target, _may_be_hidden_ballot)],
        rule=UP_TO_DATE,
    )


def _leader_kept_cause(refusal: Handling, heard: Handling) -> Cause:
    """Say that a voter refused a candidate for the sake of a leader that has no majority."""
    call, leader = refusal.call, heard.call.source
    return Cause(
        "leader_kept_without_majority",
        (call.target, leader),
        f"{who(refusal.last_event)}: it did not vote for S{call.source} in term {call.term}. It stayed in term "
        f"{heard.reply_term} and still hears from its leader S{leader}, which has had no replies from a majority for "
        "2 s",
        "make a leader step down when no majority has answered it for an election timeout",
        step=refusal.last_event,
        proofs=[heard.last_event],
        rule=STEP_DOWN,
    )


def _no_election_cause(
    context: FailureContext, last: Candidacy | None, end_ns: int, during: list[Call]
) -> Cause:
    """Say from the last candidacy until when there was no other, and claim that all requests in between can be read."""
    history = context.history
    began = last.request if last else None
    ended = next((event for event in history.events if event.at_ns >= end_ns), None)
    start_ns = began.at_ns if began else 0
    text = f"From t={seconds(start_ns)} to t={seconds(end_ns)}, no server asked for votes in a new term"
    excuse = _excuse_for_pause(history, during)
    return Cause(
        "no_election",
        (),
        text + (excuse or _during_pause_text(context, last, during)),
        proofs=[began] if began else [],
        absences=[
            no_request(history, each, _may_be_hidden_ballot, began, ended) for each in range(history.size)
        ],
    )


def _excuse_for_pause(history: RunHistory, during: list[Call]) -> str:
    """Say why servers with sound timers may have begun no election; empty if the trace shows no such reason."""
    if history.has_clock_faults:
        return ". The test had changed the clocks"
    if sum(call.is_pre_vote for call in during) >= MANY:
        return ", though servers asked for PreVotes"
    return ""


def _during_pause_text(context: FailureContext, last: Candidacy | None, during: list[Call]) -> str:
    """Say what the servers did instead of beginning an election, as far as the trace or their threads show it."""
    idle = context.failure.any_evidence.idle_servers
    if sum(call.is_ballot for call in during) >= MANY:
        return ", though servers still asked for votes in old terms"
    if idle is not None:
        if idle.until_ns is None:
            return ": no thread waits for an election timeout"
        return f": threads sleep until t={seconds(idle.until_ns)} or later"
    if last is None:
        return ""
    # A candidate that asks its peers one after the other hangs at the first that does not answer.
    has_asked_all = len(last.calls) >= context.history.size - 1
    if not has_asked_all and last.calls[-1].answer is None:
        asked = listed(f"S{call.target}" for call in last.calls)
        return f". In term {last.term}, S{last.server} had asked only {asked}, and got no reply"
    return f". The last candidate was S{last.server}, in term {last.term}"


def _split_votes_cause(history: RunHistory, split: list[list[Event]], term_count: int) -> Cause:
    """Say in how many of the recent terms the votes were split."""
    return Cause(
        "split_votes",
        (),
        f"In {len(split)} of {term_count} terms since t={seconds(recent_since(history))}, several servers became "
        f"candidates within {CLOSE_NS // MS} ms, and none of them won",
        proofs=split[-1],
        rule=ELECTION,
    )
