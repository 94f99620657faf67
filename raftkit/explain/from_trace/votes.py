"""Raft §5.2: a server has one vote in a term, and a leader needs the votes of a majority."""

from collections.abc import Iterator
from dataclasses import replace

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
from raftkit.explain.history import RunHistory
from raftkit.model import CopyReply, Failure
from raftkit.trace import Event, Persisted, RpcSent, StateRead
from raftkit.trace.calls import Call
from raftkit.trace.causality import server_of


def second_vote(context: FailureContext) -> Iterator[Cause]:
    """A server voted for two candidates in the failure's term."""
    history, term = context.history, context.term
    votes: list[tuple[Event, int, int]] = []  # each with its voter and its candidate
    for call in history.calls:
        if call.is_ballot and call.term == term:
            votes.append((call.request, call.source, call.source))
            votes += [
                (each.last_event, call.target, call.source) for each in call.handlings if each.is_accepted
            ]
    firsts: dict[int, tuple[Event, int]] = {}
    # Another server may have the same bug. The headline names the failure's own, so that one comes first.
    named = context.failure.servers[:1] if context.failure.kind == "VotedTwice" else ()
    for vote, voter, candidate in sorted(
        votes, key=lambda each: (each[1] not in named, history.line(each[0]))
    ):
        first, chosen = firsts.setdefault(voter, (vote, candidate))
        if chosen != candidate:
            whom, earlier = ("itself" if each == voter else f"S{each}" for each in (candidate, chosen))
            text = f"it voted for {whom} in term {term}, but had voted for {earlier} at {at(first)}"
            suspects = _between_votes(history, voter, first, vote, term or 0)
            kept = ", also over a restart" if history.restart(voter, first, vote) else ""
            advice = f"keep voted_for until the term grows{kept}, and refuse every other candidate"
            yield with_suspects("second_vote", vote, text, suspects, advice, [first])


def _between_votes(
    history: RunHistory, voter: int, first: Event, second: Event, term: int
) -> Iterator[Suspect]:
    between = history.of(voter, first, second)
    if restart := history.restart(voter, first, second):
        yield Suspect(restart, f"It restarted at {at(restart)}")
    handling = history.handling_of(second)
    if handling and history.line(handling.delivery) < history.line(first):
        yield Suspect(handling.delivery, "The second request had arrived before the first vote")
    for shown in history.terms[voter]:
        if shown.term < term and type(shown.by) is StateRead and any(shown.by is event for event in between):
            yield Suspect(shown.by, f"At {at(shown.by)}, it was in term {shown.term}")
            break
    for event in reversed(between):
        if type(event) is RpcSent and (call := history.call_of(event)) and call.is_pre_vote:
            yield Suspect(event, f"It began a PreVote at {at(event)}")
            break


def claims(history: RunHistory) -> Iterator[tuple[int | None, Event]]:
    """Yield each event in which a server acts as a leader, after its term."""
    yield from ((call.term, call.request) for call in history.calls if call.is_append)
    yield from ((event.term, event) for event in history.starts)
    yield from ((event.term, event) for event in history.all(StateRead) if event.leader)


def first_claims(history: RunHistory, term: int) -> dict[int, Event]:
    """Return by server the first event in which it acts as the leader of a term."""
    first: dict[int, Event] = {}
    for claim in sorted((claim for led, claim in claims(history) if led == term), key=history.line):
        first.setdefault(server_of(claim) or 0, claim)
    return first


def leader_without_votes(context: FailureContext) -> Iterator[Cause]:
    """A server acted as the leader of the failure's term before a majority had voted for it."""
    history, term = context.history, context.term
    if term is None:
        return
    for server, claim in first_claims(history, term).items():
        ballots = [call for call in history.calls if call.source == server and call.is_ballot]
        ballots = [call for call in ballots if history.line(call.request) < history.line(claim)]
        how = "said that it leads" if type(claim) is StateRead else "acted as leader of"
        if any(call.term == term for call in ballots):
            yield from _too_few_votes(history, server, term, claim, f"it {how} term {term}", ballots)
        else:
            yield _never_asked(history, server, term, claim, f"it {how} term {term}")


def _never_asked(history: RunHistory, server: int, term: int, claim: Event, text: str) -> Cause:
    before = history.of(server, before=claim)
    suspects = []
    if news := next((event for event in before if history.term_heard(event) == term), None):
        gap = in_ms(claim.at_ns - news.at_ns)
        suspects = [Suspect(news, f"A message with term {term} had arrived {gap} earlier")]
    text += ", but had not asked for votes in that term"
    advice = (
        "lead only a term whose election the server has won, and become a follower on adopting a later term"
    )
    cause = with_suspects("leader_without_election", claim, text, suspects, advice, [])

    def asks(call: Call) -> bool | None:
        if call.is_append or call.is_snapshot or call.is_pre_vote or call.is_probe:
            return False
        return None if call.term is None else call.term == term

    return replace(cause, absences=[no_request(history, server, asks, before=claim)])


def _too_few_votes(
    history: RunHistory, server: int, term: int, claim: Event, text: str, ballots: list[Call]
) -> Iterator[Cause]:
    began = next(call.request for call in ballots if call.term == term)
    came = [
        (call, call.answer)
        for call in ballots
        if call.answer and history.line(began) < history.line(call.answer) < history.line(claim)
    ]
    votes = [(call.target, answer) for call, answer in came if call.is_accepted and call.term == term]
    voters = [voter for voter, _ in votes]
    if history.quorum.is_majority({server, *voters}) or any(call.is_accepted is None for call, _ in came):
        return
    suspects = {}  # the last one of each kind
    for call, answer in came:
        if not call.is_accepted:
            suspects["refusal"] = Suspect(answer, f"A refusal from S{call.target} had arrived")
        elif call.term != term:
            fact = f"The vote of S{call.target} from the earlier term {call.term} had arrived late"
            suspects["late"] = Suspect(answer, fact)
        elif (times := voters.count(call.target)) > 1:
            suspects["repeated"] = Suspect(answer, f"The vote of S{call.target} had arrived {times} times")
    count = len({server, *voters})
    text += f" with {count} of {history.size} votes, its own included"
    advice = (
        f"become leader only with the votes of {history.quorum.majority} different servers in current_term"
    )
    yield with_suspects(
        "too_few_votes", claim, text, suspects.values(), advice, [began, *(a for _, a in votes)]
    )


def vote_not_kept(context: FailureContext) -> Iterator[Cause]:
    """A copy of a voter has voted for a rival after the run. The failure says how; this is the vote in the run."""
    history, vote = context.history, context.last
    if vote is not None and (handling := history.handling_of(vote)):
        voter = handling.call.target
        save = history.latest(Persisted, voter, handling.delivery, vote)
        yield Cause(
            "vote_not_kept",
            (voter,),
            who(vote),
            context.failure.advice,
            vote,
            [save] if save else [],
            is_bare=True,
        )


def vote_of_copy(failure: Failure) -> CopyReply | None:
    """Return the second vote, which a copy of the voter gave after the run; None for other failures."""
    vote = failure.findings.second_vote
    if vote is None:
        return None
    voter, candidate, rival = failure.servers
    start = (
        f"S{voter} restarted with its saved state"
        if vote.after_restart
        else f"S{voter} voted for S{candidate} again"
    )
    text = f"{start}. Then S{rival} asked it for a vote in term {failure.term}, and S{voter} voted for S{rival} too"
    return CopyReply(server=voter, peer=rival, text=text)
