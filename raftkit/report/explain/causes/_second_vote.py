"""Finds the server that voted twice in a term, and what became of its first vote."""

from collections.abc import Sequence
from dataclasses import dataclass

from raftkit.model import MS, seconds
from raftkit.report.explain._cause import Cause
from raftkit.report.explain._messages import granted, is_append, is_vote, term_of
from raftkit.trace import (
    Event,
    Persisted,
    RpcAnswered,
    RpcDelivered,
    RpcReplied,
    RpcSent,
    ServerCreated,
    StateRead,
)
from raftkit.trace.messages import is_pre_vote

REACTION_NS = 10 * MS
"""A server saves at once what a reply has made it change, but a thread may be held up."""

IS_NONE = "test `voted_for is None` before each vote: `not voted_for` is also true for server 0"
ONE_LOCK = "test and set voted_for under one lock, and do not release the lock in between"
ONE_LOCK_AND_NONE = "test `voted_for is None` and set voted_for under one lock"
KEEP = "after a lost election, keep current_term and voted_for as they are"
ONLY_IN_A_NEW_TERM = (
    "clear voted_for only when current_term grows: not for a PreVote, nor when a leader steps down"
)


@dataclass(frozen=True, slots=True)
class _Vote:
    """A server's first vote in a term.

    Attributes:
        request: The call with which another asked for it; None for a vote for itself.
    """

    at_ns: int
    candidate: int
    request: int | None = None


def second_vote(events: Sequence[Event], term: int, last: RpcReplied | RpcSent) -> Cause:
    """The vote, and whether a restart lies between it and the first."""
    voter, how = (
        (last.target, f"for S{last.source}") if isinstance(last, RpcReplied) else (last.source, "for itself")
    )
    text = f"S{voter} at t={seconds(last.at_ns)}: it voted for the second time in term {term}, {how}"
    asked, first = set[int](), None
    for event in events:
        if first and (earlier := _term_told(event, voter)) is not None and earlier < term:
            return Cause(
                f"{text}; at t={seconds(event.at_ns)} it had gone back to term {earlier}, and forgotten "
                "its first vote",
                "check each place that sets current_term: it must never get smaller",
            )
        match event:
            case RpcSent() if is_pre_vote(event):
                pass
            case RpcSent() if is_vote(event.method) and term_of(event.args) == term:
                asked.add(event.call)
                if event.source == voter:
                    first = first or _Vote(event.at_ns, voter)
            case RpcReplied() if event.target == voter and event.call in asked and granted(event):
                first = first or _Vote(event.at_ns, event.source, event.call)
            case ServerCreated() if event.server == voter and first:
                lost = "it had forgotten its first vote"
                advice = "save voted_for before the reply, and read it back after a restart"
                if isinstance(
                    last, RpcSent
                ):  # a candidate has raised its term, so the term had gone back, too
                    lost = "it had forgotten that term and its first vote"
                    advice = "save current_term and voted_for at each change, and read them back"
                return Cause(f"{text}; after its restart at t={seconds(event.at_ns)}, {lost}", advice)
    if first is None:
        return Cause(text)
    is_zero = first.candidate == 0
    if first.request is not None and _handled_together(events, first, last):
        return Cause(
            f"{text}; it handled the request from S{first.candidate} at the same time",
            ONE_LOCK_AND_NONE if is_zero else ONE_LOCK,
        )
    if first.request is None and (refusal := _gave_up(events, voter, term)):
        return Cause(
            f"{text}. After a refusal from S{refusal.target}, S{voter} deleted its own vote, or went back to an "
            "earlier term",
            KEEP,
        )
    whom = "itself" if first.request is None else f"S{first.candidate}"
    text += f"; its first vote was for {whom}, at t={seconds(first.at_ns)}"
    for event in reversed(events):
        if (
            type(event) is RpcSent
            and event.source == voter
            and event.at_ns > first.at_ns
            and is_pre_vote(event)
        ):
            return Cause(
                f"{text}. In between, it began a PreVote at t={seconds(event.at_ns)}", ONLY_IN_A_NEW_TERM
            )
    return Cause(text, IS_NONE if is_zero else "")


def _handled_together(events: Sequence[Event], first: _Vote, last: RpcReplied | RpcSent) -> bool:
    """Whether the second request came before the first was answered, and no leader's message in between."""
    if not isinstance(last, RpcReplied):
        return False
    came = next((e for e in events if type(e) is RpcDelivered and e.call == last.call), None)
    has_leader = any(
        first.at_ns <= event.at_ns <= last.at_ns
        for event in events
        if type(event) is RpcReplied and event.target == last.target and is_append(event.method)
    )
    return came is not None and came.at_ns < first.at_ns and not has_leader


def _gave_up(events: Sequence[Event], candidate: int, term: int) -> RpcReplied | None:
    """The refusal after which a candidate saved its state, though nothing in it called for that.

    Some save after each reply: only who has also heard a refusal without saving is meant here.
    """
    requests, refusals = set[int](), dict[int, RpcReplied]()
    heard: RpcReplied | None = None  # a refusal, if it is the last that the candidate heard
    found: RpcReplied | None = None
    heard_ns, has_kept_calm = 0, False
    for event in events:
        match event:
            case RpcSent() if event.source == candidate and is_vote(event.method):
                if (stood_in := term_of(event.args)) == term:
                    requests.add(event.call)
                elif stood_in is not None and stood_in > term:
                    found = None  # that save was for its next election
            case RpcReplied() if event.call in requests and not granted(event):
                if term_of(event.reply) in (None, term):
                    refusals[event.call] = event
            case RpcAnswered() if event.source == candidate:
                has_kept_calm |= heard is not None
                heard, heard_ns = refusals.get(event.call), event.at_ns
            case RpcDelivered() if event.target == candidate:
                has_kept_calm |= heard is not None
                heard = None  # it may save for another reason
            case Persisted() if event.server == candidate and heard is not None:
                if event.at_ns - heard_ns <= REACTION_NS and has_kept_calm:
                    found = found or heard
                heard = None
    return found


def _term_told(event: Event, server: int) -> int | None:
    """The term in which a server says that it is."""
    match event:
        case StateRead() if event.server == server:
            return event.term
        case RpcReplied() if event.target == server:
            return term_of(event.reply)
        case RpcSent() if event.source == server and is_append(event.method):
            return term_of(event.args)
    return None
