"""What a failure is about: an index, a term, and the events by which it shows."""

from raftkit.explain.cause import FailureContext
from raftkit.explain.from_trace.votes import first_claims
from raftkit.explain.history import RunHistory
from raftkit.explain.moments._standstill import ACTIONS
from raftkit.model import US, Failure
from raftkit.model.failure_kinds import Trait, has_trait
from raftkit.trace import Applied, Event, Persisted, ServerCrashed, TestEnded


def context_of(failure: Failure, history: RunHistory) -> FailureContext:
    """Return what the explanation of a failure follows, and the events that show the failure."""
    index = failure.index if has_trait(failure.kind, Trait.INDEX) else None
    term = failure.term if has_trait(failure.kind, Trait.TERM) else None
    if has_trait(failure.kind, Trait.LOST_ENTRY) and index is not None:
        senders = (call.term for call in reversed(history.calls) if call.is_append and call.carries(index))
        term = failure.term or next(senders, None)
    if vote := failure.findings.second_vote:
        votes = (each.last_event for each in history.handled_by(failure.servers[0]) if each.is_accepted)
        given = [reply for reply in votes if reply.at_ns // US == vote.first_ns // US]
        return FailureContext(failure, history, index, term, tuple(given[:1]))
    ends = [_noticed_at(failure, history)]
    if has_trait(failure.kind, Trait.TERM) and term is not None:
        ends += first_claims(history, term).values()
        ends += [
            each.reply
            for each in history.replies
            if each.call.is_vote_request and each.is_accepted and each.call.term == term
        ]
    if index is not None:
        ends.append(next((event for event in history.all(Applied) if event.index == index), None))
    for server in failure.servers[:1] if has_trait(failure.kind, Trait.UNSAVED) else ():
        if crash := history.latest(ServerCrashed, server):
            ends += [crash, *history.of(crash.server, before=crash)[-1:]]
    by_line = {history.line(event): event for event in ends if event is not None}
    return FailureContext(failure, history, index, term, tuple(by_line[line] for line in sorted(by_line)))


def _noticed_at(failure: Failure, history: RunHistory) -> Event | None:
    events = history.events
    if failure.kind == "Deadlock" and failure.servers:
        own, left_ns = history.of(failure.servers[0]), failure.findings.lock_left_ns
        before = (
            []
            if left_ns is None
            else [e for e in own if e.at_ns // US <= left_ns // US and type(e) is not Persisted]
        )
        return next(reversed(before or [event for event in own if isinstance(event, ACTIONS)]), None)
    is_one_event = has_trait(failure.kind, Trait.AT_EVENT | Trait.OWN_STEP)
    if is_one_event and len(events) > 1 and type(events[-1]) is TestEnded:
        return events[-2]
    return events[-1] if events else None
