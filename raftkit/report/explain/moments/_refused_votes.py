"""Why voters refuse every candidate: their earlier votes, and how the logs compared."""

from collections.abc import Sequence
from dataclasses import dataclass, field

from raftkit.model import SECOND, seconds
from raftkit.report.explain._cause import UNKNOWN, Cause
from raftkit.report.explain._messages import granted, is_append, is_vote, succeeded, term_of
from raftkit.trace import Event, RpcReplied, RpcSent, ServerCreated, Started
from raftkit.trace.messages import entry_range, number, parse_vote_request

HEARS_A_LEADER_NS = 2 * SECOND
"""Some refuse every candidate for a while after a leader's message."""
MANY = 3
"""Fewer refusals may have a reason that the trace does not show."""

CLEAR = "clear voted_for in each new term"
EQUAL = "also vote for a candidate whose log is equal to yours; a new server's voted_for must be None"
NO_REASON = "in each new term, vote for the first candidate whose log is at least as good as yours"


@dataclass(slots=True)
class _Voter:
    """A server, as far as its messages show.

    Attributes:
        terms: In which it has voted, for itself too.
        choice: For whom it voted last.
        last: Term and index of its last entry, or more.
        heard_ns: When it last obeyed a leader.
    """

    terms: set[int] = field(default_factory=set)
    choice: int | None = None
    last: tuple[int, int] = (0, 0)
    heard_ns: int = -HEARS_A_LEADER_NS


@dataclass(frozen=True, slots=True)
class _Refusals:
    """Refusals that had no good reason: the voter had not voted in that term, heard no leader, and had no better log.

    Attributes:
        after_a_vote: By voters that had voted in an earlier term.
        without_a_vote: By those that had never voted, with a log equal to the candidate's.
        has_changed: Whether a server has ever voted for two.
        has_accepted_equal: Whether one has voted for a log equal to its own.
    """

    after_a_vote: int = 0
    without_a_vote: int = 0
    has_changed: bool = False
    has_accepted_equal: bool = False


def cause_of_refused_votes(events: Sequence[Event], since_ns: int) -> Cause:
    """Return what all refusals have in common that had no good reason, and what that proves."""
    found = _refusals(events, since_ns)
    if (
        found.after_a_vote >= MANY
        and found.has_accepted_equal
        and not found.has_changed
        and not found.without_a_vote
    ):
        return Cause(
            "some servers had voted in an earlier term, and then refused candidates with logs as good as their own.",
            CLEAR,
        )
    if found.without_a_vote >= MANY and not found.has_accepted_equal:
        return Cause(
            "some servers had never voted, but refused candidates with logs equal to their own.", EQUAL
        )
    return UNKNOWN


def cause_of_some_refusals(events: Sequence[Event], since_ns: int) -> Cause:
    """Return how many votes were refused without a good reason, where others were granted."""
    found = _refusals(events, since_ns)
    count = found.after_a_vote + found.without_a_vote
    if count < MANY:
        return UNKNOWN
    return Cause(
        f"Since t={seconds(since_ns)}, {count} requests for votes were refused without a reason. Each time, the voter "
        f"had not voted in that term, and had heard no leader for 2 s. Its log was not better than the candidate's.",
        NO_REASON,
    )


def _refusals(events: Sequence[Event], since_ns: int) -> _Refusals:
    voters: dict[int, _Voter] = {}
    requests: dict[int, RpcSent] = {}
    after_a_vote: list[tuple[_Voter, int]] = []  # voters that refused without a good reason, and the term
    without_a_vote: list[tuple[_Voter, int]] = []
    # whether any server has voted for two candidates, or for an equal log
    has_changed = has_accepted_equal = False
    for event in events:
        match event:
            case ServerCreated():
                voters.setdefault(event.server, _Voter())
            case Started() if event.accepted:
                voters.setdefault(event.server, _Voter()).last = event.term, event.index
            case RpcSent() if is_vote(event.method):
                if (ballot := parse_vote_request(event)) is None:
                    return _Refusals()  # a PreVote has rules of its own
                requests[event.call] = event
                candidate = voters.setdefault(event.source, _Voter())
                candidate.last = _last_entry(event)
                candidate.terms.add(ballot.term)
                candidate.choice = event.source
            case RpcSent() if is_append(event.method):
                requests[event.call] = event
            case RpcReplied() if (request := requests.get(event.call)) and is_append(event.method):
                if succeeded(event):
                    voter = voters.setdefault(event.target, _Voter())
                    voter.heard_ns = event.at_ns
                    last_index = (entry_range(request) or (0, 0))[1]
                    voter.last = max(voter.last, (term_of(request.args) or 0, last_index))
            case RpcReplied() if request := requests.get(event.call):
                voter = voters.setdefault(event.target, _Voter())
                term, last = term_of(request.args) or 0, _last_entry(request)
                if granted(event):
                    has_changed |= voter.choice not in (None, event.source)
                    has_accepted_equal |= last == voter.last
                    voter.terms.add(term)
                    voter.choice = event.source
                elif (
                    event.at_ns >= since_ns
                    and term not in voter.terms
                    and term_of(event.reply) in (None, term)
                    and last >= voter.last
                    and event.at_ns - voter.heard_ns >= HEARS_A_LEADER_NS
                ):
                    if voter.terms:
                        after_a_vote.append((voter, term))
                    elif last == voter.last:
                        without_a_vote.append((voter, term))
    # Who stands in that term a moment later had already voted for itself.
    return _Refusals(
        after_a_vote=sum(term not in voter.terms for voter, term in after_a_vote),
        without_a_vote=sum(term not in voter.terms for voter, term in without_a_vote),
        has_changed=has_changed,
        has_accepted_equal=has_accepted_equal,
    )


def _last_entry(request: RpcSent) -> tuple[int, int]:
    """Term and index of a candidate's last entry."""
    return number(request.args, "last_log_term") or 0, number(request.args, "last_log_index") or 0
