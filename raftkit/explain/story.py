"""What a failure is about, the cause that the trace alone proves, and the events that led to the failure."""

from collections.abc import Iterator
from dataclasses import replace
from heapq import merge

from raftkit.explain.by_kind import find_cause
from raftkit.explain.cause import Cause, FailureContext, at
from raftkit.explain.failed_run import FailedRun
from raftkit.explain.from_trace.elections import is_refused_everywhere
from raftkit.explain.from_trace.votes import first_claims
from raftkit.explain.moments._causal_chain import causal_chain, key_lines, with_requests
from raftkit.explain.moments._servers import snapshots_of, steps_of, terms_of, who_lacks_what, who_uses_what
from raftkit.explain.moments._standstill import ACTIONS, busiest, followers, last_elections, standstill
from raftkit.explain.server_names import shown_text
from raftkit.explain.service import follow
from raftkit.explain.unwritten import PLACEHOLDER, RESTORE, unmet_requirements
from raftkit.explain.wording import duplicate_text
from raftkit.model import US, ExplanationStep, Failure, Layer
from raftkit.model.failure_kinds import Trait, has_trait
from raftkit.trace import Event, Persisted, ServerCrashed, TestEnded, Warned
from raftkit.trace.calls import Handling
from raftkit.trace.history import RunHistory


def cause_in_trace(run: FailedRun) -> Cause | None:
    """Return what the events prove, with their story. It has no name if they prove no cause."""
    failure, history = run.failure, run.history
    if failure.explanation or not history.events:
        return None  # it was explained before its instrumented rerun, or has no trace
    context = context_of(failure, history)
    if follows_service(failure):
        cause, moments = follow(context)
        keys = tuple(moment.line for moment in moments if moment.line)
    else:
        cause = _cause_of(context)
        moments = [*who_uses_what(history), *_moments(context, cause)]
        keys = key_lines(context, cause, moments)
    duplicates = _duplicates_text(history, cause)
    # A bare cause has only a server and a time. Before another sentence, it needs what happened then.
    observed = (
        f": {shown_text(failure, failure.observed)}"
        if cause.is_bare and duplicates and failure.observed
        else ""
    )
    return replace(
        cause,
        text=cause.text + observed + duplicates,
        is_bare=cause.is_bare and not duplicates,
        moments=moments,
        key_lines=keys,
        evidence=[history.line(event) for event in (*context.ends, *cause.events)],
    )


def follows_service(failure: Failure) -> bool:
    """Whether the explanation is about a key/value service. What is said of Raft might be false there."""
    if failure.blame is None:
        return False  # the test has no service
    if failure.blame.layer is Layer.SERVICE or has_trait(failure.kind, Trait.SERVICE):
        return True
    is_of_any_layer = _is_about_code(failure) or failure.kind == "TestLimitExceeded"
    return is_of_any_layer and failure.blame.layer is Layer.UNDECIDED


def _is_about_code(failure: Failure) -> bool:
    """Whether a failure is a deadlock or an exception, and not a violation of one of Raft's rules."""
    return failure.kind == "Deadlock" or has_trait(failure.kind, Trait.RAISED)


def _cause_of(context: FailureContext) -> Cause:
    """Return what a finder proves; or else the first thing that every Raft does, and that has never happened.

    The second says less about a function that is written. But while start() returns the handout's placeholder, any
    other cause is only a result of that.
    """
    history, cause = context.history, find_cause(context)
    has_placeholder = bool(history.starts) and history.starts[0].term == PLACEHOLDER
    if cause.name and not has_placeholder:
        return cause
    for requirement, unmet in unmet_requirements(history, context.failure):
        if requirement.name != RESTORE:  # only the source shows whether that one is met
            return unmet
    return cause


def _duplicates_text(history: RunHistory, cause: Cause) -> str:
    """Return a sentence for each duplicated or late request that a cause rests on."""
    handlings = dict.fromkeys(map(history.handling_of, cause.events))
    return "".join(
        f". What S{each.call.target} {_handled_text(each)} was {duplicate_text(each)}"
        for each in handlings
        if each and each.is_duplicate
    )


def _handled_text(handling: Handling) -> str:
    """Say when a request arrived. A cause may name it by its reply, so add that time if the handler was slow."""
    got = f"got at {at(handling.delivery)}"
    if handling.reply is None or at(handling.reply) == at(handling.delivery):
        return got
    return f"{got} and answered at {at(handling.reply)}"


def _moments(context: FailureContext, cause: Cause) -> list[ExplanationStep]:
    """Return the events that prove the cause. Unless that is about a rule of its own, add the check's story."""
    history = context.history
    proofs = [] if cause.is_bare else steps_of(history, with_requests(history, cause.events))
    if proofs and cause.rule is not None:
        return proofs
    story = _story(context)
    told_lines = {moment.line for moment in story}
    return _merged(story, [step for step in proofs if step.line not in told_lines])


def _merged(first: list[ExplanationStep], second: list[ExplanationStep]) -> list[ExplanationStep]:
    """Return two lists of moments, which are each in the order of the trace, as one."""
    return list(merge(first, second, key=lambda moment: moment.line))


def _story(context: FailureContext) -> list[ExplanationStep]:
    """Choose the story that fits a kind of failure: the elections, the traffic, one server, or an index and a term."""
    failure, history = context.failure, context.history
    if failure.kind == "NoLeader" or is_refused_everywhere(context):
        return last_elections(history)
    if has_trait(failure.kind, Trait.TRAFFIC):
        return busiest(history)
    if failure.servers:
        server = failure.servers[0]
        if _is_about_code(failure):
            return standstill(history, server, context.last if failure.kind == "Deadlock" else None)
        if has_trait(failure.kind, Trait.SNAPSHOTS):
            return snapshots_of(history, server)
        if failure.kind == "TermWentBack":
            return terms_of(history, server)
    return _story_of_index_and_term(context)


def _story_of_index_and_term(context: FailureContext) -> list[ExplanationStep]:
    """Tell what decided the failure's index and term. For a standstill, add who lacks what, and what they were sent."""
    failure, history = context.failure, context.history
    has_subject = context.index is not None or has_trait(failure.kind, Trait.TERM)
    told = causal_chain(context) if has_subject else []
    if has_trait(failure.kind, Trait.FOLLOWERS):
        lagging = failure.servers[0] if failure.kind == "NotCaughtUp" and failure.servers else None
        told = _merged(told, followers(history, context.index, lagging))
    return [*who_lacks_what(history), *told] if has_trait(failure.kind, Trait.PROGRESS) else told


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
