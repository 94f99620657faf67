"""Chooses the finding that explains a failure."""

from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from itertools import chain, islice

from raftkit.explain.by_kind import HARMS, Harm, harm_of
from raftkit.explain.watched.breaches import Breach
from raftkit.explain.watched.finding import STALL_NS, Finding, Omitted, Taken
from raftkit.explain.watched.history import History
from raftkit.explain.watched.life import END, TraceMark, Write
from raftkit.explain.watched.program import mentions
from raftkit.explain.watched.rules import (
    NOT_BELOW_A_SERVICE,
    NOT_WITH_FILES,
    RULES,
    WHEN_MEMBERS_CHANGE,
    WITHOUT_TERM,
)
from raftkit.explain.watched.variables import OF_THE_LOG, Field
from raftkit.model import SECOND, Failure
from raftkit.model import paper_rules as paper
from raftkit.model.failure_kinds import Trait, has_trait
from raftkit.trace import Event, StepBegan
from raftkit.trace.causality import past, server_of

LATELY_NS = 5 * SECOND
"""A check may follow the steps that it judges, so delays count in this time even if they precede the last step."""
MOST_FINDINGS = 2000
"""How many findings of one rule are read."""
_LASTING = frozenset(
    {Breach.NOT_RESTORED, Breach.NOT_SAVED, Breach.TERM_LOWERED, Breach.WRONG_REPLY_TERM, Breach.WRONG_ANSWER}
)
"""These can break another term than the one in which they are taken."""
_OF_ENTRIES = frozenset(
    {Breach.MISMATCH_ACCEPTED, Breach.ENTRY_DELETED, Breach.ENTRIES_NOT_STORED, Breach.OLD_TERM_COMMITTED}
    | {
        Breach.COMMITTED_BY_FEW,
        Breach.VOTE_FOR_OLD_LOG,
        Breach.OLD_TERM_ACCEPTED,
        Breach.SECOND_VOTE,
        Breach.VOTE_CLEARED,
    }
)
"""These harm only the entries that exist when they are taken. A wrong start of the log shifts later ones, too."""
_OWN_WORD = ("TermWentBack", "VotedTwice", "AskedAfterVoting")
"""A server has contradicted itself. Another server may have the same bug, and may have shown it earlier."""
_OF_ELECTIONS = (paper.ONE_VOTE, paper.MAJORITY_OF_VOTES, paper.TERMS)
"""A later election undoes the breach of these rules, so one that is long ago explains no standstill."""


def wrong_steps(
    history: History, failure: Failure, inputs: Collection[str]
) -> tuple[Finding | None, list[Finding]]:
    """Return the finding that explains a failure, and the first forbidden step of each other kind.

    It is the first forbidden step that leads to the failure, or else the step whose delays explain it. ``inputs`` are
    the names that a crash depends on.
    """
    harm, events = harm_of(failure), history.events
    rules = RULES if Field.TERM in history.layout.paths else WITHOUT_TERM
    if history.trace.changes_members:
        rules = WHEN_MEMBERS_CHANGE
    if failure.blame:
        rules = tuple(rule for rule in rules if rule not in NOT_BELOW_A_SERVICE)
    if history.trace.has_files:
        rules = tuple(rule for rule in rules if rule not in NOT_WITH_FILES)

    def counts(each: Finding) -> bool:
        # The rules would blame a server with a new disk for what it has lost.
        return bool(each.harm & harm) and all(
            each.at.line <= wipe for wipe in history.trace.wipes(each.at.server)
        )

    by_rule = [[*islice(filter(counts, rule(history)), MOST_FINDINGS)] for rule in rules]
    lines = _last_lines(events, failure)
    forbidden = [
        each
        for findings in by_rule
        for each in findings
        if (each.delay_ns is None or each.harm & harm & Harm.THREADS)
        and each.at.line <= lines.get(each.at.server, -1)
    ]
    forbidden.sort(key=lambda each: each.at.position)
    if failure.kind in _OWN_WORD:
        forbidden.sort(key=lambda each: each.at.server not in failure.servers[:1])
    step_ns = next((each.at_ns for each in reversed(events) if type(each) is StepBegan), 0)
    since_ns = min(step_ns, events[-1].at_ns - LATELY_NS)
    leading = (each for each in forbidden if _leads_to(history, each, failure, inputs, since_ns))
    lasting = (each for findings in by_rule for each in _lasting(findings, since_ns))
    if failure.kind == "TermsDiffer":  # one ignored term is enough, if the server still lacks it
        ignored = (each for findings in by_rule for each in findings if each.breach is Breach.TERM_IGNORED)
        lasting = (each for each in ignored if each.at.state.term == each.at.life.state_at(END).term)
    # The trace has taken this message at its word. The sender's fields know better.
    known = failure.explanation
    misread = (
        each
        for each in forbidden
        if known
        and known.cause
        and each.step.place.line == known.cause_line
        and isinstance(each.step.place, TraceMark)
    )
    first = next(chain(leading, lasting, misread), None)
    others = {
        each.breach: each for each in reversed(forbidden) if first is None or each.breach is not first.breach
    }
    return first, sorted(others.values(), key=lambda each: each.at.position)


def _leads_to(
    history: History, finding: Finding, failure: Failure, inputs: Collection[str], since_ns: int
) -> bool:
    """Whether a step in the causal past of a failure concerns what has failed. Almost all of a run is in that past."""
    place, step = finding.at, finding.step
    call = place.call if isinstance(place, TraceMark) else None
    if has_trait(failure.kind, Trait.RAISED):
        receivers = {call.target} if call and finding.breach is Breach.WRONG_REQUEST else set()
        servers = {place.server, *receivers}
        return not servers.isdisjoint(failure.servers[:1] or servers) and _is_read(history, step, inputs)
    known = failure.explanation
    is_convicted = known is not None and place.line in known.evidence[-1:]
    if not (finding.has_effect or is_convicted):
        return False
    if failure.term is not None and harm_of(failure) is Harm.VOTES:
        before = place.life.state_at(place.position - 1).term
        return failure.term in (before, place.state.term, call and call.term) or finding.breach in _LASTING
    highest = _highest_index(finding)
    index = failure.index if has_trait(failure.kind, Trait.SAFETY) else None
    if index is not None and highest is not None and history.layout.counts_commands and not is_convicted:
        return highest >= index
    if index is not None and finding.breach in _OF_ENTRIES:
        states = (life.state_at(place.position) for life in history.lives)
        return any(each.log is None or each.log.last + 1 >= index for each in states)
    if has_trait(failure.kind, Trait.SAFETY) or place.at_ns >= since_ns:
        return True
    # Entries that every service has got cannot hold up later ones.
    settled = min((index for index, _ in history.trace.reached.values()), default=0)
    return finding.breach.rule not in _OF_ELECTIONS and (highest is None or highest > settled)


def _is_read(history: History, step: Taken | Omitted, inputs: Collection[str]) -> bool:
    """Whether a crash depends on what a step has made wrong.

    An entry's wrong term does not put ``log[-2]`` out of range: the crash has to read that part of the entry, too.
    """
    if not isinstance(step.place, Write):
        return any(history.name(each) in inputs for each in getattr(step, "variables", OF_THE_LOG))
    part = step.value if isinstance(step, Taken) and isinstance(step.value, str) else ""
    return history.name(step.place.variable) in inputs and (not part or mentions(part, inputs))


def _highest_index(finding: Finding) -> int | None:
    """The last entry that a wrong commit index or match index vouches for; None for other steps."""
    write = finding.step.place
    if not isinstance(write, Write) or not isinstance(finding.step, Taken):
        return None
    if write.variable is Field.MATCH:
        return max((index for peer, index in (write.new or {}).items() if write.concerns(peer)), default=None)
    return write.new if write.variable is Field.COMMIT and finding.breach.rule is not paper.ORDER else None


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
