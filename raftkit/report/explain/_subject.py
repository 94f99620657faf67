"""What a failure is about: an index, a term, servers; and the events by which it shows."""

from collections.abc import Sequence
from dataclasses import dataclass

from raftkit.failure_kinds import Trait, has_trait
from raftkit.model import US, Failure
from raftkit.report.explain._messages import granted, is_append, is_vote, term_of
from raftkit.report.explain.moments._standstill import last_deed, last_news
from raftkit.trace import Applied, Event, RpcReplied, RpcSent, ServerCrashed, StateRead, TestEnded
from raftkit.trace.causality import server_of
from raftkit.trace.messages import entry_range


@dataclass(frozen=True, slots=True)
class FailureContext:
    """What a failure is about.

    Attributes:
        index: A log index, or None.
        term: A term, or None.
        servers: Those of the failure.
        ends: Numbers of the events by which it shows, in order.
    """

    index: int | None
    term: int | None
    servers: tuple[int, ...]
    ends: tuple[int, ...]


def subject_of(failure: Failure, events: Sequence[Event]) -> FailureContext:
    """Return what the explanation of a failure follows, and the events that show the failure."""
    servers = failure.servers
    index = failure.index if has_trait(failure.kind, Trait.INDEX) else None
    term = failure.term if has_trait(failure.kind, Trait.TERM) else None
    if has_trait(failure.kind, Trait.LOST_ENTRY) and index is not None:
        term = failure.term or _last_leader(events, index)
    if vote := failure.findings.second_vote:
        given = _vote_given(events, servers[0], vote.first_ns)
        return FailureContext(index, term, servers, () if given is None else (given,))
    ends: set[int | None] = {_last(failure, events, servers)}
    if has_trait(failure.kind, Trait.TERM) and term is not None:
        ends |= _claims(events, term)
    if index is not None:
        ends.add(_first_applied(events, index))
    if has_trait(failure.kind, Trait.UNSAVED) and servers:
        ends |= _lost_in_a_crash(events, servers[0])
    return FailureContext(index, term, servers, tuple(sorted(end for end in ends if end is not None)))


def _last(failure: Failure, events: Sequence[Event], servers: tuple[int, ...]) -> int | None:
    """The event at which it was noticed."""
    end = len(events) - 1
    if failure.kind == "Deadlock" and servers:
        left_ns = failure.findings.lock_left_ns
        before = None if left_ns is None else last_news(events, servers[0], left_ns)
        return last_deed(events, servers[0]) if before is None else before
    if (
        has_trait(failure.kind, Trait.AT_EVENT | Trait.OWN_STEP)
        and end > 0
        and type(events[end]) is TestEnded
    ):
        end -= 1
    return end if end >= 0 else None


def _vote_given(events: Sequence[Event], voter: int, at_ns: int) -> int | None:
    """The reply with which a server gave its vote, at a moment."""
    return next(
        (
            number
            for number, event in enumerate(events)
            if type(event) is RpcReplied
            and event.target == voter
            and granted(event)
            and event.at_ns // US == at_ns // US
        ),
        None,
    )


def _lost_in_a_crash(events: Sequence[Event], server: int) -> set[int | None]:
    """The last crash of a server, and the last that was seen of it before."""
    numbers = range(len(events) - 1, -1, -1)
    crash = next((i for i in numbers if type(e := events[i]) is ServerCrashed and e.server == server), None)
    if crash is None:
        return set()
    return {crash, next((i for i in numbers if i < crash and server_of(events[i]) == server), None)}


def _first_applied(events: Sequence[Event], index: int) -> int | None:
    """Where an entry became a fact, if it did."""
    return next(
        (i for i, event in enumerate(events) if type(event) is Applied and event.index == index), None
    )


def _last_leader(events: Sequence[Event], index: int) -> int | None:
    """The term of the leader that last sent something at an index: whose election let it."""
    for event in reversed(events):
        carried = entry_range(event) if type(event) is RpcSent and is_append(event.method) else None
        if carried is not None and carried[0] <= index <= carried[1]:
            return term_of(event.args)  # type: ignore[attr-defined]
    return None


def _claims(events: Sequence[Event], term: int) -> set[int | None]:
    """Where each leader of a term first acts as one, and where each vote in it is given."""
    claims: dict[int, int] = {}
    votes: set[int] = set()
    asked: set[int] = set()
    for number, event in enumerate(events):
        match event:
            case StateRead() if event.leader and event.term == term:
                claims.setdefault(event.server, number)
            case RpcSent() if is_append(event.method) and term_of(event.args) == term:
                claims.setdefault(event.source, number)
            case RpcSent() if is_vote(event.method) and term_of(event.args) == term:
                asked.add(event.call)
            case RpcReplied() if event.call in asked and granted(event):
                votes.add(number)
    return {*claims.values(), *votes}
