"""Chooses the finding that explains a failure, and puts it into the failure."""

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import islice

from raftkit.explain.watched.breaches import SAFETY, Breach, Harm
from raftkit.explain.watched.finding import STALL_NS, Finding
from raftkit.explain.watched.history import History
from raftkit.explain.watched.life import Place, TraceMark
from raftkit.explain.watched.lines import code_of
from raftkit.explain.watched.own_step import own_step
from raftkit.explain.watched.records import Recording
from raftkit.explain.watched.rules import NOT_BELOW_A_SERVICE, RULES, WHEN_MEMBERS_CHANGE, WITHOUT_TERM
from raftkit.explain.watched.server_states import states_of
from raftkit.explain.watched.states import ServerState
from raftkit.explain.watched.variables import Field
from raftkit.model import SECOND, Explanation, Failure
from raftkit.model import paper_rules as paper
from raftkit.model.failure_kinds import Trait, has_trait, rule_of
from raftkit.trace import Event, StepBegan, TestBegan
from raftkit.trace.causality import past, server_of

LATELY_NS = 5 * SECOND
"""A check may follow the steps that it judges, so delays count in this time even if they precede the last step."""
MOST_FINDINGS = 2000
"""How many findings of one rule are read."""

_OF_KINDS = {
    "TermNotSaved": Harm.SAVED_TERM,
    "VoteNotSaved": Harm.SAVED_VOTE | Harm.SAVED_TERM,
    "VoteNotKept": Harm.SAVED_VOTE,
    "EntriesNotSaved": Harm.SAVED_ENTRIES | Harm.LOGS,
    "AnsweredBeforeSaving": Harm.SAVED_VOTE | Harm.SAVED_TERM | Harm.SAVED_ENTRIES | Harm.LOGS,
    "Deadlock": Harm.THREADS,
    "BusyLoop": Harm.LOGS | Harm.APPLYING,
    "SavedStateTooLarge": Harm.COMPACTION,
    "SavedStateGrows": Harm.COMPACTION,
    "SnapshotCorrupt": Harm.COMPACTION | Harm.APPLYING,
    "EarlyElection": Harm.PROGRESS,
    "DataRace": Harm(0),
    # No rule knows reads, and a wrong log would have failed another check first.
    "StaleRead": Harm(0),
    "ReadNotServed": Harm(0),
    "ReadNeverEnds": Harm.THREADS,
}


def blame(
    failure: Failure, events: Sequence[Event], recording: Recording
) -> tuple[Failure, list[ServerState]]:
    """Return the failure with the cause and the line that a watched run shows, and the servers' states."""
    history = History(recording, events)
    states = states_of(history)
    if finding := first_finding(history, failure):
        breach, known = finding.breach, failure.explanation or Explanation(source="", rule="")
        explanation = replace(
            known,
            source=breach.rule.source,
            rule=breach.rule.text,
            broken_by=finding.text,
            cause=breach.name.lower(),
            servers=(finding.at.server,),
            look="",
            cause_line=max(finding.step.place.line, 1),
            key_lines=tuple(sorted({*_key_lines(history, finding.step.place), *known.evidence[-1:]})),
            bare_cause=None,
        )
        code = code_of(history, finding.step, breach.about or finding.step.value)
        is_known = (
            breach is Breach.LOCK_HELD and failure.kind == "Deadlock"
        )  # the world knows what it waits for
        advice = (is_known and failure.advice) or breach.advice
        return replace(failure, explanation=explanation, advice=advice, code=code), states
    own = own_step(history, failure)
    return replace(failure, code=code_of(history, own.step, own.about) if own else None), states


def _key_lines(history: History, place: Place) -> set[int]:
    """The lines of the trace for a step, and for the call that its thread was handling."""
    got = place if place in place.life.received else place.life.last_received(place)
    call = got.call if isinstance(got, TraceMark) else None
    messages = (each for each in (*history.emitted, *history.received) if call and each.call is call)
    return {max(place.line, 1), *(each.line for each in messages if each.at_ns <= place.at_ns)}


def _harm_of(failure: Failure) -> Harm:
    """Which wrong steps can have led to a failure."""
    kind, rule = failure.kind, rule_of(failure.kind)
    if kind in _OF_KINDS:
        return _OF_KINDS[kind]
    if has_trait(kind, Trait.TRAFFIC):
        return Harm.TRAFFIC | Harm.LOGS
    if has_trait(kind, Trait.SAFETY) and rule in (
        paper.ONE_LEADER,
        paper.MAJORITY_OF_VOTES,
        paper.GROWING_TERM,
    ):
        return Harm.VOTES
    if rule in (paper.ORDER, paper.SNAPSHOT) or has_trait(kind, Trait.RAISED):
        return Harm.LOGS | Harm.APPLYING
    return Harm.LOGS if has_trait(kind, Trait.SAFETY) else SAFETY | Harm.PROGRESS


def first_finding(history: History, failure: Failure) -> Finding | None:
    """Return the first forbidden step in the causal past of a failure; or else the step whose delays explain it."""
    harm, events = _harm_of(failure), history.events
    rules = RULES if Field.TERM in history.layout.paths else WITHOUT_TERM
    if any(type(event) is TestBegan and event.voters for event in events[:1]):
        rules = WHEN_MEMBERS_CHANGE
    if failure.blame:
        rules = tuple(rule for rule in rules if rule not in NOT_BELOW_A_SERVICE)
    by_rule = [
        [*islice((each for each in rule(history) if each.harm & harm), MOST_FINDINGS)] for rule in rules
    ]
    lines = _last_lines(events, failure)
    forbidden = [
        each
        for findings in by_rule
        for each in findings
        if (each.delay_ns is None or each.harm & harm & Harm.THREADS)
        and each.at.line <= lines.get(each.at.server, -1)
    ]
    if forbidden:
        return min(forbidden, key=lambda each: each.at.position)
    step_ns = next((each.at_ns for each in reversed(events) if type(each) is StepBegan), 0)
    since_ns = min(step_ns, events[-1].at_ns - LATELY_NS)
    return next((each for findings in by_rule for each in _lasting(findings, since_ns)), None)


def _last_lines(events: Sequence[Event], failure: Failure) -> dict[int, int]:
    """By server: the last line of the trace that can have influenced the failure."""
    if not has_trait(failure.kind, Trait.AT_EVENT | Trait.OWN_STEP) or len(events) < 2:
        servers = failure.servers if failure.kind in _OF_KINDS and failure.servers else map(server_of, events)
        return {server: len(events) for server in servers if server is not None}
    evidence = failure.explanation.evidence if failure.explanation else ()
    marks = past(events, {len(events) - 2, *(line - 1 for line in evidence if 0 < line <= len(events))})
    return {
        server: line
        for line, event in enumerate(events, 1)
        if marks[line - 1] and (server := server_of(event)) is not None
    }


def _lasting(findings: list[Finding], since_ns: int) -> Iterator[Finding]:
    """Yield the delays since a moment, if those of their kind add up to a standstill."""
    recent = [each for each in findings if each.delay_ns and each.at.at_ns + each.delay_ns >= since_ns]
    total = Counter[Breach]()
    for each in recent:
        total[each.breach] += each.delay_ns or 0
    return (
        each for each in sorted(recent, key=lambda each: each.at.position) if total[each.breach] >= STALL_NS
    )
