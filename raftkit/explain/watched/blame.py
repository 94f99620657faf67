"""Chooses the finding that explains a failure."""

from collections import Counter
from collections.abc import Iterator, Sequence
from itertools import islice

from raftkit.explain.by_kind import HARMS, harm_of
from raftkit.explain.watched.breaches import Breach, Harm
from raftkit.explain.watched.finding import STALL_NS, Finding
from raftkit.explain.watched.history import History
from raftkit.explain.watched.rules import NOT_BELOW_A_SERVICE, RULES, WHEN_MEMBERS_CHANGE, WITHOUT_TERM
from raftkit.explain.watched.variables import Field
from raftkit.model import SECOND, Failure
from raftkit.model.failure_kinds import Trait, has_trait
from raftkit.trace import Event, StepBegan, TestBegan
from raftkit.trace.causality import past, server_of

LATELY_NS = 5 * SECOND
"""A check may follow the steps that it judges, so delays count in this time even if they precede the last step."""
MOST_FINDINGS = 2000
"""How many findings of one rule are read."""


def first_finding(history: History, failure: Failure) -> Finding | None:
    """Return the first forbidden step in the causal past of a failure; or else the step whose delays explain it."""
    harm, events = harm_of(failure), history.events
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
        servers = failure.servers if failure.kind in HARMS and failure.servers else map(server_of, events)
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
