"""The cause that the trace alone proves, and the events that led to the failure."""

from dataclasses import replace
from heapq import merge

from raftkit.explain._messages import duplicate_text
from raftkit.explain._subject import context_of
from raftkit.explain.by_kind import find_cause
from raftkit.explain.cause import Cause, FailureContext, at
from raftkit.explain.failed_run import FailedRun
from raftkit.explain.from_trace.elections import is_refused_everywhere
from raftkit.explain.history import RunHistory
from raftkit.explain.moments._causal_chain import causal_chain
from raftkit.explain.moments._elections import last_elections
from raftkit.explain.moments._key_events import key_lines, with_requests
from raftkit.explain.moments._servers import (
    snapshots_of,
    steps_of,
    terms_of,
    who_lacks_what,
    who_uses_what,
)
from raftkit.explain.moments._standstill import standstill
from raftkit.explain.moments._traffic import busiest, followers
from raftkit.explain.service import follow
from raftkit.explain.unwritten import PLACEHOLDER, RESTORE, unmet_requirements
from raftkit.model import ExplanationStep, Failure, Layer
from raftkit.model.failure_kinds import Trait, has_trait


def cause_in_trace(run: FailedRun) -> Cause | None:
    """Return what the events prove, with their story. It has no name if they prove no cause."""
    failure, history = run.failure, run.history
    if failure.explanation or not history.events:
        return None
    context = context_of(failure, history)
    if follows_service(failure):
        cause, moments = follow(context)
        keys = tuple(moment.line for moment in moments if moment.line)
    else:
        cause = _cause_of(context)
        moments = [*who_uses_what(history), *_moments(context, cause)]
        keys = key_lines(context, cause, moments)
    call = failure.findings.unreturned_call if failure.kind == "TestLimitExceeded" else ""
    duplicates = _duplicates(history, cause)
    return replace(
        cause,
        text=cause.text + duplicates,
        headline=cause.headline or (call and f"{call} has not returned"),
        is_bare=cause.is_bare and not duplicates,
        moments=moments,
        key_lines=keys,
        evidence=[history.line(event) for event in (*context.ends, *cause.events)],
    )


def follows_service(failure: Failure) -> bool:
    """Whether the explanation is about a key/value service. What is said of Raft might be false there."""
    if failure.blame is None:
        return False
    is_code = failure.kind == "Deadlock" or has_trait(failure.kind, Trait.RAISED)
    if failure.blame.layer is Layer.SERVICE or has_trait(failure.kind, Trait.SERVICE):
        return True
    return is_code and failure.blame.layer is Layer.UNDECIDED


def _cause_of(context: FailureContext) -> Cause:
    """What a finder proves; or else what has never happened, which says less about a function that is written."""
    cause = find_cause(context)
    missed = (
        each
        for requirement, each in unmet_requirements(context.history, context.failure)
        if requirement.name != RESTORE
    )
    is_placeholder = any(each.term == PLACEHOLDER for each in context.history.starts[:1])
    return cause if cause.name and not is_placeholder else next(missed, cause)


def _duplicates(history: RunHistory, cause: Cause) -> str:
    """A sentence for each duplicated request that a cause rests on."""
    copies = {
        id(each): each for event in cause.events if (each := history.handling_of(event)) and each.is_copy
    }
    return "".join(
        f". What S{each.call.target} got at {at(each.delivery)} was {duplicate_text(each)}"
        for each in copies.values()
    )


def _moments(context: FailureContext, cause: Cause) -> list[ExplanationStep]:
    """The events that prove the cause; among the check's story, unless the cause is about another rule."""
    history = context.history
    proofs = [] if cause.is_bare else steps_of(history, with_requests(history, cause.events))
    if proofs and cause.rule is not None:
        return proofs
    story = _story(context)
    told = {moment.line for moment in story}
    return [*merge(story, (step for step in proofs if step.line not in told), key=lambda moment: moment.line)]


def _story(context: FailureContext) -> list[ExplanationStep]:
    failure, history = context.failure, context.history
    kind, server = failure.kind, failure.servers[0] if failure.servers else None
    if kind == "NoLeader" or is_refused_everywhere(context):
        return last_elections(history)
    if has_trait(kind, Trait.TRAFFIC):
        return busiest(history)
    if server is not None:
        if kind == "Deadlock" or has_trait(kind, Trait.RAISED):
            return standstill(history, server, context.last if kind == "Deadlock" else None)
        if has_trait(kind, Trait.SNAPSHOTS):
            return snapshots_of(history, server)
        if kind == "TermWentBack":
            return terms_of(history, server)
    told = causal_chain(context) if context.index is not None or has_trait(kind, Trait.TERM) else []
    if has_trait(kind, Trait.FOLLOWERS):
        sent = followers(history, context.index, server if kind == "NotCaughtUp" else None)
        told = [*merge(told, sent, key=lambda moment: moment.line)]
    return [*who_lacks_what(history), *told] if has_trait(kind, Trait.PROGRESS) else told
