"""What a failure is about: an index, a term, and the events by which it shows."""

from collections.abc import Iterator

from raftkit.explain.cause import FailureContext
from raftkit.explain.from_trace.votes import first_claims
from raftkit.explain.moments._standstill import ACTIONS
from raftkit.model import US, Failure
from raftkit.model.failure_kinds import Trait, has_trait
from raftkit.trace import Event, Persisted, ServerCrashed, TestEnded, Warned
from raftkit.trace.run_history import RunHistory


def context_of(failure: Failure, history: RunHistory) -> FailureContext:
    """Return what the explanation of a failure follows, and the events that show the failure."""
    index = failure.index if has_trait(failure.kind, Trait.INDEX) else None
    term = _term_to_follow(failure, history, index)
    by_line = {
        history.line(event): event for event in _showing_events(failure, history, index, term) if event
    }
    return FailureContext(failure, history, index, term, tuple(by_line[line] for line in sorted(by_line)))


def _term_to_follow(failure: Failure, history: RunHistory, index: int | None) -> int | None:
    """Return the term whose election belongs to the story. For a lost entry, that of its last sender will do."""
    if has_trait(failure.kind, Trait.LOST_ENTRY) and index is not None:
        senders_terms = (call.term for call in reversed(history.appends) if call.carries(index))
        return failure.term or next(senders_terms, None)
    return failure.term if has_trait(failure.kind, Trait.TERM) else None


def _showing_events(
    failure: Failure, history: RunHistory, index: int | None, term: int | None
) -> Iterator[Event | None]:
    """Yield the events that make the run a failure. The story is chosen from what can have influenced these."""
    if second_vote := failure.any_evidence.second_vote:
        # A clone of the voter gave that vote after the run, so the run itself shows only the first one.
        yield _vote_at(history, failure.servers[0], second_vote.first_ns)
        return
    yield _noticed_at(failure, history)
    if has_trait(failure.kind, Trait.TERM) and term is not None:
        yield from _outcome_of_election(history, term)
    if index is not None:
        yield history.first_applied.get(index)
    if has_trait(failure.kind, Trait.UNSAVED) and failure.servers:
        yield from _last_crash(history, failure.servers[0])


def _vote_at(history: RunHistory, voter: int, at_ns: int) -> Event | None:
    """Return the reply with which a server said yes at a time, to the microsecond."""
    replies = (each.last_event for each in history.handled_by(voter) if each.is_accepted)
    return next((reply for reply in replies if reply.at_ns // US == at_ns // US), None)


def _outcome_of_election(history: RunHistory, term: int) -> Iterator[Event | None]:
    """Yield the first step of each leader of a term, and each vote that was granted in it."""
    yield from first_claims(history, term).values()
    for each in history.replies:
        if each.call.is_vote_request and each.is_accepted and each.call.term == term:
            yield each.reply


def _last_crash(history: RunHistory, server: int) -> list[Event]:
    """Return a server's last crash, and its last event before that; nothing if it has never crashed."""
    crash = history.latest(ServerCrashed, server)
    return [crash, *history.of(server, before=crash)[-1:]] if crash else []


def _noticed_at(failure: Failure, history: RunHistory) -> Event | None:
    """Return the event at which a failure was noticed. For a check that fires at an event, the test ends just after."""
    if failure.kind == "Deadlock" and failure.servers:
        return _last_step_before_deadlock(history, failure.servers[0], failure.any_evidence.lock_left_ns)
    if (vote_ns := failure.any_evidence.double_vote_ns) is not None:
        return _vote_at(history, failure.servers[0], vote_ns)  # the test went on after it
    events = history.events
    fires_at_event = has_trait(failure.kind, Trait.AT_EVENT | Trait.OWN_STEP)
    if fires_at_event and len(events) > 1 and type(events[-1]) is TestEnded:
        # Another oracle may have warned of the same event.
        return next((event for event in reversed(events[:-1]) if type(event) is not Warned), None)
    return events[-1] if events else None


def _last_step_before_deadlock(history: RunHistory, server: int, lock_left_ns: int | None) -> Event | None:
    """Return a server's last event up to when an ended thread left a lock held; or else its last own action."""
    own = history.of(server)
    if lock_left_ns is not None:
        before = [
            each for each in own if each.at_ns // US <= lock_left_ns // US and type(each) is not Persisted
        ]
        if before:
            return before[-1]
    return next((each for each in reversed(own) if isinstance(each, ACTIONS)), None)
