"""Raft §5.2: a server has one vote in a term, and a leader needs the votes of a majority."""

from collections.abc import Iterator
from dataclasses import replace
from typing import NamedTuple

from raftkit.explain.cause import (
    Cause,
    FailureContext,
    Suspect,
    at,
    in_ms,
    no_request,
    who,
    with_suspects,
)
from raftkit.invariants.texts import field_text
from raftkit.model import CloneReply, Failure
from raftkit.model.paper_rules import TERMS
from raftkit.trace import Event, Persisted, StateRead
from raftkit.trace.calls import Call
from raftkit.trace.causality import server_of
from raftkit.trace.history import RunHistory
from raftkit.trace.messages import key_of


class _Vote(NamedTuple):
    """``event`` is the reply that grants the vote, or the request of a candidate, which votes for itself."""

    event: Event
    voter: int
    candidate: int


class _Claim(NamedTuple):
    """The first event in which a server acts as the leader of a term."""

    event: Event
    server: int
    term: int


class _Answer(NamedTuple):
    """A request for a vote, and the event at which the candidate got the reply."""

    call: Call
    event: Event


# -- one vote in a term ------------------------------------------------------------


def voted_twice(context: FailureContext) -> Iterator[Cause]:
    """A server voted for two different candidates in the failure's term."""
    history, failure = context.history, context.failure
    # Another server may have the same bug. The headline names the failure's own, so that one comes first.
    named = failure.servers[:1] if failure.kind == "VotedTwice" else ()
    votes = sorted(
        _votes_in(history, context.term), key=lambda vote: (vote.voter not in named, history.line(vote.event))
    )
    first_votes: dict[int, _Vote] = {}
    for vote in votes:
        first = first_votes.setdefault(vote.voter, vote)
        if first.candidate != vote.candidate:
            yield _voted_twice_cause(history, first, vote, context.term or 0)


def _votes_in(history: RunHistory, term: int | None) -> Iterator[_Vote]:
    """Yield all votes of a term. One that was granted to a duplicate of a request counts, too."""
    for call in history.calls:
        if call.is_ballot and call.term == term:
            yield _Vote(call.request, voter=call.source, candidate=call.source)
            for handling in call.handlings:
                if handling.is_accepted:
                    yield _Vote(handling.last_event, voter=call.target, candidate=call.source)


def _why_vote_was_forgotten(history: RunHistory, first: _Vote, second: _Vote, term: int) -> Iterator[Suspect]:
    """Yield what happened between a server's two votes in a term, and may have made it overlook the first."""
    between = history.of(first.voter, first.event, second.event)
    # It may not have saved voted_for.
    if restart := history.restart(first.voter, first.event, second.event):
        yield Suspect(restart, f"It restarted at {at(restart)}")
    # Two handlers may both have found voted_for unset, before either one set it.
    handling = history.handling_of(second.event)
    if handling and history.is_before(handling.delivery, first.event):
        yield Suspect(handling.delivery, "The second request had arrived before the first vote")
    # Its term may have gone back, so that it entered this term once more, and cleared its vote.
    lower_terms = [each for each in between if type(each) is StateRead and each.term < term]
    if lower_terms:
        yield Suspect(lower_terms[0], f"At {at(lower_terms[0])}, it was in term {lower_terms[0].term}")
    # It may clear its vote for a PreVote as for an election, although the term stays (dissertation §9.6).
    pre_votes = [
        call.request for call in history.sent_by(first.voter, first.event, second.event) if call.is_pre_vote
    ]
    if pre_votes:
        yield Suspect(pre_votes[-1], f"It began a PreVote at {at(pre_votes[-1])}")


def vote_not_kept(context: FailureContext) -> Iterator[Cause]:
    """Point to the vote in the run that its voter does not remember.

    The check has found this after the run: a clone of the voter also voted for a rival. The failure itself says how.
    """
    history, vote = context.history, context.last
    if vote is None or (handling := history.handling_of(vote)) is None:
        return
    voter = handling.call.target
    save = history.latest(Persisted, voter, handling.delivery, vote)
    proofs = [save] if save else []
    yield Cause("vote_not_kept", (voter,), who(vote), context.failure.advice, vote, proofs, is_bare=True)


# -- a leader needs a majority -----------------------------------------------------


def claims_to_lead(history: RunHistory) -> Iterator[tuple[int | None, Event]]:
    """Yield the term and the event whenever a server acts as a leader.

    It does so when it sends AppendEntries, accepts a command, or tells the tester that it leads.
    """
    yield from ((call.term, call.request) for call in history.appends)
    yield from ((event.term, event) for event in history.starts)
    yield from ((event.term, event) for event in history.all(StateRead) if event.leader)


def first_claims(history: RunHistory, term: int) -> dict[int, Event]:
    """Return by server the first event in which it acts as the leader of a term."""
    in_term = [event for claimed_term, event in claims_to_lead(history) if claimed_term == term]
    first: dict[int, Event] = {}
    for event in sorted(in_term, key=history.line):
        first.setdefault(server_of(event) or 0, event)
    return first


def leader_without_votes(context: FailureContext) -> Iterator[Cause]:
    """A server acted as the leader of the failure's term: without an election, or before a majority had voted."""
    history, term = context.history, context.term
    if term is None:
        return
    for server, event in first_claims(history, term).items():
        claim = _Claim(event, server, term)
        ballots = [call for call in history.sent_by(server, before=event) if call.is_ballot]
        if any(call.term == term for call in ballots):
            yield from _elected_without_majority(history, claim, ballots)
        elif (request := history.call_of(event)) and (won := _later_term_won(history, claim, ballots)):
            yield _old_term_in_request_cause(request, won)
        else:
            yield _acted_as_leader_cause(history, claim)


def _later_term_won(history: RunHistory, claim: _Claim, ballots: list[Call]) -> Call | None:
    """Return a request of the server's last election, if it has won that, and in a later term than it now names."""
    if not ballots or (ballots[-1].term or 0) <= claim.term:
        return None
    last = ballots[-1]
    voters = {call.target for call in ballots if call.term == last.term and call.is_accepted and call.answer}
    has_won = history.quorum.is_majority({claim.server, *voters})
    return last if has_won and not history.restart(claim.server, last.request, claim.event) else None


def _elected_without_majority(history: RunHistory, claim: _Claim, ballots: list[Call]) -> Iterator[Cause]:
    """The votes that had reached a candidate when it first acted as leader were no majority.

    ``ballots`` has its requests of earlier terms, too: it may have counted a late answer to one of these.
    """
    election = next(call.request for call in ballots if call.term == claim.term)
    answers = _answers_between(history, ballots, election, claim.event)
    if any(answer.call.is_accepted is None for answer in answers):
        return  # an answer that cannot be read may be a vote
    votes = [answer for answer in answers if answer.call.is_accepted and answer.call.term == claim.term]
    voters = {claim.server, *(vote.call.target for vote in votes)}
    if not history.quorum.is_majority(voters):
        proofs = [election, *(vote.event for vote in votes)]
        suspects = _miscounted_answers(answers, votes, claim.term)
        yield _elected_without_majority_cause(history, claim, len(voters), suspects, proofs)


def _answers_between(history: RunHistory, calls: list[Call], after: Event, before: Event) -> list[_Answer]:
    """Return the answers to these calls that arrived between two events."""
    answers = (_Answer(call, call.answer) for call in calls if call.answer)
    return [each for each in answers if history.line(after) < history.line(each.event) < history.line(before)]


def _miscounted_answers(answers: list[_Answer], votes: list[_Answer], term: int) -> list[Suspect]:
    """Return what a candidate may have counted as a further vote: a refusal, an old vote, or a repeated one.

    Of each of these three sorts, only the last answer is named.
    """
    voters = [vote.call.target for vote in votes]
    by_sort: dict[str, Suspect] = {}
    for call, event in answers:
        if not call.is_accepted:
            by_sort["refusal"] = Suspect(event, f"A refusal from S{call.target} had arrived")
        elif call.term != term:
            text = f"The vote of S{call.target} from the earlier term {call.term} had arrived late"
            by_sort["late"] = Suspect(event, text)
        elif (times := voters.count(call.target)) > 1:
            by_sort["repeated"] = Suspect(event, f"The vote of S{call.target} had arrived {times} times")
    return list(by_sort.values())


def _asks_for_votes(call: Call, term: int) -> bool | None:
    """Whether a request asks for a real vote in a term. One of an unknown kind does so if it has that term."""
    if call.is_append or call.is_snapshot or call.is_pre_vote or call.is_probe:
        return False
    return None if call.term is None else call.term == term


# -- wording -----------------------------------------------------------------------


def _voted_twice_cause(history: RunHistory, first: _Vote, second: _Vote, term: int) -> Cause:
    """Say that a server has voted twice in a term, and what may have made it forget the first vote."""
    text = (
        f"it voted for {_whom(second)} in term {term}, but had voted for {_whom(first)} at {at(first.event)}"
    )
    kept = ", even across a restart" if history.restart(first.voter, first.event, second.event) else ""
    advice = f"keep voted_for until the term increases{kept}, and refuse every other candidate"
    suspects = _why_vote_was_forgotten(history, first, second, term)
    return with_suspects("voted_twice", second.event, text, suspects, advice, [first.event])


def _whom(vote: _Vote) -> str:
    return "itself" if vote.candidate == vote.voter else f"S{vote.candidate}"


def _claim_text(claim: _Claim) -> str:
    how = "said that it is the leader of" if type(claim.event) is StateRead else "acted as leader of"
    return f"it {how} term {claim.term}"


def _old_term_in_request_cause(request: Call, won: Call) -> Cause:
    """Say that the winner of an election has put another term into a request. Go sends 0 for a field that is unset."""
    return Cause(
        "wrong_request",
        (request.source,),
        f"{who(request.request)}: it had won term {won.term}, but its AppendEntries has term {request.term}",
        step=request.request,
        proofs=[won.request],
        rule=TERMS,
        wrong_field=field_text(request, key_of(request.request.args, "term")),
    )


def _acted_as_leader_cause(history: RunHistory, claim: _Claim) -> Cause:
    """Say that a server leads a term in which it never asked for votes.

    Usually it led an earlier term, adopted this one from a message, and kept its role. So that message is named.
    """
    before = history.of(claim.server, before=claim.event)
    suspects = []
    if news := next((event for event in before if history.term_heard(event) == claim.term), None):
        gap = in_ms(claim.event.at_ns - news.at_ns)
        suspects = [Suspect(news, f"A message with term {claim.term} had arrived {gap} earlier")]
    text = f"{_claim_text(claim)}, but had not asked for votes in that term"
    advice = "act as leader only in a term that the server has won, and become a follower on adopting a higher term"
    cause = with_suspects("acted_as_leader", claim.event, text, suspects, advice, [])
    never_asked = no_request(
        history, claim.server, lambda call: _asks_for_votes(call, claim.term), before=claim.event
    )
    return replace(cause, absences=[never_asked])


def _elected_without_majority_cause(
    history: RunHistory, claim: _Claim, vote_count: int, suspects: list[Suspect], proofs: list[Event]
) -> Cause:
    """Say that a candidate became the leader with too few votes."""
    text = f"{_claim_text(claim)} with {vote_count} of {history.size} votes, including its own"
    advice = (
        f"become leader only with the votes of {history.quorum.majority} different servers in current_term"
    )
    return with_suspects("elected_without_majority", claim.event, text, suspects, advice, proofs)


def vote_of_clone(failure: Failure) -> CloneReply | None:
    """Describe the second vote, which a clone of the voter gave after the run; None for other failures."""
    vote = failure.any_evidence.second_vote
    if vote is None:
        return None
    voter, candidate, rival = failure.servers
    if vote.after_restart:
        start = f"S{voter} restarted with its saved state"
    else:
        start = f"S{voter} voted for S{candidate} again"
    text = f"{start}. Then S{rival} asked it for a vote in term {failure.term}, and S{voter} voted for S{rival} too"
    return CloneReply(server=voter, peer=rival, text=text)
