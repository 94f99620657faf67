"""Explanations: which rule a failure is about, who broke it, how it came about, and what to look at first.

Made from a failure and its trace, after the run. It reads events and knows nothing of how they came about.
"""

from collections.abc import Sequence
from dataclasses import replace
from heapq import merge

from raftkit.failure_kinds import Trait, has_trait, is_overdue, rule_of
from raftkit.model import Explanation, ExplanationStep, Failure
from raftkit.report.explain._cause import Cause
from raftkit.report.explain._go_words import go_text, result_in_go
from raftkit.report.explain._subject import FailureContext, subject_of
from raftkit.report.explain.causes._blame import broken_by, is_refused_everywhere, unreturned_call
from raftkit.report.explain.causes._broken_promises import vote_of_copy, vote_story
from raftkit.report.explain.moments._causal_chain import Chain
from raftkit.report.explain.moments._elections import Elections
from raftkit.report.explain.moments._followers import followers
from raftkit.report.explain.moments._key_events import KeyEvents
from raftkit.report.explain.moments._progress import terms_of, who_lacks_what
from raftkit.report.explain.moments._snapshots import snapshots
from raftkit.report.explain.moments._standstill import breakdown, standstill
from raftkit.report.explain.moments._traffic import busiest
from raftkit.trace import Event
from raftkit.trace.causality import past

__all__ = ["explain", "go_text", "lacks_candidates", "result_in_go"]


def explain(failure: Failure, events: Sequence[Event]) -> Failure:
    """Return a failure with its explanation, from the events of its run, and with the advice that fits its cause.

    Its kind stays. Its summary begins with what went wrong, where the check has seen only that nothing happens.
    """
    subject = subject_of(failure, events)
    cause = broken_by(failure, events, subject)
    rule = cause.rule or rule_of(failure.kind)
    steps = _steps(events, cause)
    moments = steps or _moments(failure, events, subject)
    key = KeyEvents(events, cause.text, moments, subject.ends)
    lines = [step.line for step in steps]
    ends = [number + 1 for number in subject.ends]
    explanation = Explanation(
        source=rule.source,
        rule=rule.text,
        broken_by=cause.text,
        moments=tuple(moments),
        evidence=tuple(sorted({*ends, *lines})),
        look="" if cause.advice else rule.look,  # two that differ send the reader to two places
        cause_line=lines[-1] if lines else key.cause,
        key_lines=tuple(lines) or key.lines,
        copy_reply=vote_of_copy(failure, subject) if key.cause else None,
        bare_cause=cause.bare,
    )
    summary = "; ".join(filter(None, (cause.headline or unreturned_call(failure), failure.summary)))
    return replace(
        failure,
        summary=summary,
        advice=cause.advice or failure.advice,
        details="\n".join(filter(None, (cause.thread, failure.details))),
        explanation=explanation,
    )


def lacks_candidates(failure: Failure, events: Sequence[Event]) -> bool:
    """Whether a leader or an agreement did not come in time, after seconds without a new candidate."""
    return is_overdue(failure.kind) and Elections(events).has_long_pause


def _steps(events: Sequence[Event], cause: Cause) -> list[ExplanationStep]:
    """The events that prove a cause, in order; they say more of it than what else led to the failure."""
    texts = {id(proof.event): proof.text for proof in cause.proofs}
    return [
        ExplanationStep(text=texts[id(event)], at_ns=event.at_ns, line=line)
        for line, event in enumerate(events, 1)
        if id(event) in texts
    ]


def _moments(failure: Failure, events: Sequence[Event], subject: FailureContext) -> list[ExplanationStep]:
    if failure.kind == "NoLeader" or is_refused_everywhere(failure, events):
        return Elections(events, failure.findings.idle_servers).why_nobody_leads()
    if has_trait(failure.kind, Trait.TRAFFIC):
        return busiest(events)
    if failure.kind == "Deadlock" and subject.servers and subject.ends:
        return standstill(events, subject.servers[0], subject.ends[-1])
    if has_trait(failure.kind, Trait.RAISED) and subject.servers:
        return breakdown(events, subject.servers[0])
    if failure.findings.second_vote and subject.ends:
        return vote_story(events, subject.ends[0])
    if has_trait(failure.kind, Trait.SNAPSHOTS) and subject.servers:
        return snapshots(events, subject.servers[0])
    if failure.kind == "TermWentBack" and subject.servers:
        return terms_of(events, subject.servers[0])
    told: list[ExplanationStep] = []
    if subject.index is not None or has_trait(failure.kind, Trait.TERM):
        about_saving = has_trait(failure.kind, Trait.UNSAVED)
        told = Chain(events, past(events, subject.ends), subject, is_about_saving=about_saving).moments
    if has_trait(failure.kind, Trait.FOLLOWERS):
        whom = subject.servers[0] if failure.kind == "NotCaughtUp" and subject.servers else None
        told = [*merge(told, followers(events, subject.index, whom), key=lambda moment: moment.line)]
    return [*who_lacks_what(events), *told] if has_trait(failure.kind, Trait.PROGRESS) else told
