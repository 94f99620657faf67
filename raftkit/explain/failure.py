"""The two ways to explain a failure.

``from_trace`` runs for every failure. ``from_watched_run`` follows if the run can be watched. What it finds replaces
the cause from the trace only if it leads to the failure; ``watched/conclusion.py`` has the order.
"""

from collections.abc import Sequence
from dataclasses import replace
from heapq import merge
from typing import TYPE_CHECKING

from raftkit.explain._messages import duplicate_text
from raftkit.explain._subject import context_of
from raftkit.explain.by_kind import find_cause
from raftkit.explain.cause import Cause, FailureContext, at
from raftkit.explain.from_trace.elections import has_long_pause, is_refused_everywhere
from raftkit.explain.from_trace.votes import vote_of_copy
from raftkit.explain.go_words import go_text, result_in_go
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
from raftkit.explain.server_names import with_clerks
from raftkit.explain.service import follow
from raftkit.explain.unwritten import PLACEHOLDER, RESTORE, missed_duties
from raftkit.model import BareCause, Explanation, ExplanationStep, Failure, Layer
from raftkit.model.failure_kinds import Trait, has_trait, is_overdue, rule_of
from raftkit.trace import Event

if TYPE_CHECKING:
    from raftkit.explain.watched.records import Recording
    from raftkit.explain.watched.states import ServerState

__all__ = ["follows_service", "from_trace", "from_watched_run", "go_text", "lacks_candidates", "result_in_go"]


def from_trace(failure: Failure, events: Sequence[Event]) -> Failure:
    """Return a failure with its explanation, from the events of its run, and with the advice that fits its cause.

    Its kind stays. Its summary begins with what went wrong, where the check has seen only that nothing happens.
    """
    history = RunHistory(events)
    context = context_of(failure, history)
    if follows_service(failure):
        cause, moments = follow(context)
        keys = tuple(moment.line for moment in moments if moment.line)
        summary, details = (with_clerks(text, history.size) for text in (failure.summary, failure.details))
        failure = replace(failure, summary=summary, details=details)
    else:
        cause = _cause_of(context)
        moments = [*who_uses_what(history), *_moments(context, cause)]
        keys = key_lines(context, cause, moments)
    rule, step = cause.rule or rule_of(failure.kind), cause.step
    explanation = Explanation(
        source=rule.source,
        rule=rule.text,
        broken_by=cause.text + _duplicates(history, cause),
        moments=tuple(moments),
        evidence=tuple(sorted({history.line(event) for event in (*context.ends, *cause.events)})),
        look="" if cause.advice else rule.look,  # two that differ send the reader to two places
        cause_line=history.line(step) if step else 0,
        key_lines=keys,
        copy_reply=vote_of_copy(failure) if step else None,
        bare_cause=_bare(context, cause),
        cause=cause.name,
        servers=cause.servers,
    )
    call = failure.findings.unreturned_call if failure.kind == "TestLimitExceeded" else ""
    headline = cause.headline or (call and f"{call} has not returned")
    return replace(
        failure,
        summary="; ".join(filter(None, (headline, failure.summary))),
        advice=cause.advice or failure.advice,
        details="\n".join(filter(None, (cause.thread, failure.details))),
        explanation=explanation,
    )


def from_watched_run(
    failure: Failure, events: Sequence[Event], recording: "Recording"
) -> tuple[Failure, list["ServerState"]]:
    """Return the failure with the cause and the line that a watched run shows, and the servers' states."""
    # A run that passes loads this file, and has no need of the rules.
    from raftkit.explain.watched.conclusion import with_wrong_step
    from raftkit.explain.watched.history import History
    from raftkit.explain.watched.server_states import states_of

    history = History(recording, events)
    return with_wrong_step(failure, history), states_of(history)


def follows_service(failure: Failure) -> bool:
    """Whether the explanation is about a key/value service. What is said of Raft might be false there."""
    if failure.blame is None:
        return False
    is_code = failure.kind == "Deadlock" or has_trait(failure.kind, Trait.RAISED)
    if failure.blame.layer is Layer.SERVICE or has_trait(failure.kind, Trait.SERVICE):
        return True
    return is_code and failure.blame.layer is Layer.UNDECIDED


def lacks_candidates(failure: Failure, events: Sequence[Event]) -> bool:
    """Whether a leader or an agreement did not come in time, after seconds without a new candidate."""
    return is_overdue(failure.kind) and has_long_pause(RunHistory(events))


def _cause_of(context: FailureContext) -> Cause:
    """What a finder proves; or else what has never happened, which says less about a function that is written."""
    cause = find_cause(context)
    missed = (each for duty, each in missed_duties(context.history, context.failure) if duty.name != RESTORE)
    is_placeholder = any(each.term == PLACEHOLDER for each in context.history.starts[:1])
    return cause if cause.name and not is_placeholder else next(missed, cause)


def _bare(context: FailureContext, cause: Cause) -> BareCause | None:
    if not cause.is_bare or cause.step is None or _duplicates(context.history, cause):
        return None
    where = context.failure.where if has_trait(context.failure.kind, Trait.RAISED) else None
    return BareCause(cause.servers[0], (where or cause.step).at_ns)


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
