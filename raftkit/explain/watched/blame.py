"""Chooses the finding that explains a failure."""

from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Sequence
from itertools import chain, islice

from raftkit.explain.by_kind import HARMS, harm_of
from raftkit.explain.from_trace.repairs import line_when_flooding
from raftkit.explain.watched.blocked_loop import find_block_behind, find_longest_block
from raftkit.explain.watched.caught_errors import find_error_behind
from raftkit.explain.watched.delays.threads import swallowed_errors
from raftkit.explain.watched.missing_await import find_await_behind, missing_awaits
from raftkit.explain.watched.rule_order import RULES
from raftkit.field_rules.breaches import Breach
from raftkit.field_rules.harm import Harm
from raftkit.field_rules.recording.history import History
from raftkit.field_rules.recording.life import END, TraceMark, Write
from raftkit.field_rules.recording.program import mentions
from raftkit.field_rules.recording.variables import OF_THE_LOG, Field
from raftkit.field_rules.rule import FieldRule
from raftkit.field_rules.wrong_step import STALL_NS, Omitted, Taken, WrongStep
from raftkit.model import SECOND, Failure
from raftkit.model import paper_rules as paper
from raftkit.model.failure_kinds import Trait, has_trait
from raftkit.trace import Event, SnapshotApplied, StepBegan
from raftkit.trace.causality import past, server_of
from raftkit.trace.run_history import RunHistory

LATELY_NS = 5 * SECOND
"""A check may follow the steps that it judges, so delays count in this time even if they precede the last step."""
MOST_FINDINGS = 2000
"""How many findings of one rule are read."""
_LASTING = frozenset(
    {
        Breach.NOT_RESTORED,
        Breach.NOT_SAVED,
        Breach.TERM_WENT_BACK,
        Breach.WRONG_REPLY_TERM,
        Breach.WRONG_ANSWER,
    }
)
"""These can break another term than the one in which they are taken."""
_OF_ENTRIES = frozenset(
    {
        Breach.ACCEPTED_ON_ANOTHER_LOG,
        Breach.ENTRY_DELETED,
        Breach.ENTRIES_NOT_STORED,
        Breach.COMMITTED_OLD_TERM,
    }
    | {
        Breach.COMMITTED_WITHOUT_MAJORITY,
        Breach.VOTED_FOR_OUTDATED_LOG,
        Breach.OLD_TERM_ACCEPTED,
        Breach.VOTED_TWICE,
        Breach.VOTE_CLEARED,
    }
)
"""These harm only the entries that exist when they are taken. A wrong start of the log shifts later ones, too."""
_OWN_WORD = ("TermWentBack", "VotedTwice", "AskedAfterVoting")
"""A server has contradicted itself. Another server may have the same bug, and may have shown it earlier."""
_OF_ONE_SERVER = (
    *("AppliedOutOfOrder", "OldCommandApplied", "SnapshotWentBack", "SnapshotMismatch", "SnapshotCorrupt"),
    *("AnsweredBeforeSaving", "EntriesNotSaved", "TermNotSaved", "VoteNotSaved", "VoteNotKept"),
    "AcknowledgedEntryLost",
)
"""A server has wronged its own service, disk or log. Another server has a part in that only by what it has sent."""
_OF_ELECTIONS = (paper.ONE_VOTE, paper.NEW_VOTE, paper.MAJORITY_OF_VOTES, paper.TERMS)
"""A later election undoes the breach of these rules, so one that is long ago explains no standstill."""


def wrong_steps(
    history: History, failure: Failure, inputs: Collection[str]
) -> tuple[WrongStep | None, list[WrongStep]]:
    """Return the finding that explains a failure, and the forbidden steps of other kinds, the earliest first.

    It is the first forbidden step that leads to the failure, or else the step whose delays explain it. ``inputs`` are
    the names that a crash depends on.
    """
    by_rule = {
        rule: _harmful_findings(history, failure, rule) for rule in _applicable_rules(history, failure)
    }
    errors = by_rule.pop(swallowed_errors)
    forbidden = _forbidden_steps(history, failure, chain.from_iterable(by_rule.values()))
    since_ns = _lately_ns(history.events)
    in_time = before_flood(history.trace, failure, forbidden)
    leading = (finding for finding in in_time if _leads_to(history, finding, failure, inputs, since_ns))
    causes = chain(
        _convicted_step_first(leading, failure),
        _stalling_steps(failure, [*by_rule.values()], since_ns),
        (finding for finding in forbidden if _is_at_traces_cause(finding, failure)),
    )
    step = next(causes, None)
    cause = step and (find_error_behind(history, step, errors) or find_await_behind(history, step) or step)
    if cause is step:
        cause = find_block_behind(history, failure, step, since_ns) or step
    of_asyncio = filter(None, (*missing_awaits(history), find_longest_block(history)))
    told = {each.breach for each in (step, cause) if each}
    others = [finding for finding in (*forbidden, *errors, *of_asyncio) if finding.breach not in told]
    return cause, sorted(others, key=lambda finding: finding.at.position)


def before_flood(trace: RunHistory, failure: Failure, findings: list[WrongStep]) -> list[WrongStep]:
    """Leave out the steps that were taken when a flood was under way. Its check fails long after it has begun."""
    line = line_when_flooding(trace) if failure.kind == "RpcFlood" else None
    return [finding for finding in findings if line is None or finding.at.line <= line]


def _convicted_step_first(findings: Iterator[WrongStep], failure: Failure) -> Iterator[WrongStep]:
    """Yield the first of these steps; or, if it is about saving, its repetition that the check has caught.

    A Raft that does not save its vote does so in every term. The lost vote of term 4 is not due to that of term 1.
    """
    if (first := next(findings, None)) is None:
        return
    is_about_own_state = failure.kind in _OWN_WORD or harm_of(failure) & (Harm.SAVED_TERM | Harm.SAVED_VOTE)
    if first.breach is not Breach.NOT_RESTORED and not (
        is_about_own_state and first.breach is Breach.NOT_SAVED
    ):
        yield first
        return
    own = [
        each
        for each in (first, *findings)
        if each.breach is first.breach and each.at.server in failure.servers[:1]
    ]
    in_term = (each for each in own if each.breach is Breach.NOT_SAVED and each.at.state.term == failure.term)
    yield next(in_term, own[-1 if is_about_own_state else 0] if own else first)


def _applicable_rules(history: History, failure: Failure) -> list[FieldRule]:
    """Return the rules whose assumptions hold in this run."""
    has_service = failure.blame is not None  # only a test of a service says which layer is to blame
    return [rule for rule in RULES if not rule.obstacle(history, has_service=has_service)]


def _harmful_findings(history: History, failure: Failure, rule: FieldRule) -> list[WrongStep]:
    """Return the findings of a rule that can do the kind of harm which the failure shows."""
    harm = harm_of(failure)

    harmful = (finding for finding in rule(history) if finding.harm & harm)
    return [*islice(harmful, MOST_FINDINGS)]


def _forbidden_steps(history: History, failure: Failure, findings: Iterable[WrongStep]) -> list[WrongStep]:
    """Return the findings that are more than delays and that can have influenced the failure, the earliest first."""
    last_lines = _last_lines(history.events, failure)
    stuck_threads = harm_of(failure) & Harm.THREADS  # for a deadlock, a held lock is more than a delay
    forbidden = [
        finding
        for finding in findings
        if (finding.delay_ns is None or finding.harm & stuck_threads)
        and finding.at.line <= last_lines.get(finding.at.server, -1)
    ]
    forbidden.sort(key=lambda finding: finding.at.position)
    if failure.kind in _OWN_WORD:  # the steps of the convicted server come first
        forbidden.sort(key=lambda finding: finding.at.server not in failure.servers[:1])
    if failure.blame and failure.index:
        # A service's test is long, and has many harmless breaches before the entry at that index is even made.
        made = history.trace.first_start_line(failure.index)
        forbidden.sort(key=lambda finding: finding.at.line < made)
    return forbidden


def _lately_ns(events: Sequence[Event]) -> int:
    """Return since when a step counts as recent: in the test's last step, or in the last seconds of the run."""
    last_step_ns = next((event.at_ns for event in reversed(events) if type(event) is StepBegan), 0)
    return min(last_step_ns, events[-1].at_ns - LATELY_NS)


def _stalling_steps(failure: Failure, by_rule: list[list[WrongStep]], since_ns: int) -> Iterator[WrongStep]:
    """Yield the steps that only delay, but enough to explain the failure, in the order of their rules."""
    for findings in by_rule:
        if failure.kind != "TermsDiffer":
            yield from _adding_up_to_standstill(findings, since_ns)
            continue
        for finding in findings:  # one ignored term is enough, if the server still lacks it at the end
            is_still_in_that_term = finding.at.state.term == finding.at.life.state_at(END).term
            if finding.breach is Breach.TERM_IGNORED and is_still_in_that_term:
                yield finding


def _is_at_traces_cause(finding: WrongStep, failure: Failure) -> bool:
    """Whether a finding is about the very message that the explanation from the trace has blamed.

    The trace has taken that message at its word. The sender's fields know better.
    """
    known, place = failure.explanation, finding.step.place
    return bool(known and known.cause and isinstance(place, TraceMark) and place.line == known.cause_line)


def _leads_to(
    history: History, finding: WrongStep, failure: Failure, inputs: Collection[str], since_ns: int
) -> bool:
    """Whether a step in the causal past of a failure concerns what has failed. Almost all of a run is in that past."""
    if has_trait(failure.kind, Trait.RAISED):
        return (
            _reaches_crashed_server(finding, failure)
            and _is_read(history, finding.step, inputs)
            and not _stays_in_range(finding, failure)
        )
    known = failure.explanation
    is_convicted = (
        known is not None and finding.at.line in known.evidence[-1:]
    )  # an oracle points at this very event
    if not (finding.has_effect or is_convicted):
        return False
    if (
        failure.kind in _OF_ONE_SERVER
        and failure.servers
        and not _reaches(history, finding, failure.servers[0])
    ):
        return False
    if failure.kind == "ElectedWithoutMajority" and finding.at.server not in failure.servers:
        return False  # the check counts every vote that was granted, however wrongly, so no voter is to blame
    if failure.term is not None and harm_of(failure) is Harm.VOTES:
        return _concerns_term(finding, failure.term)
    if has_trait(failure.kind, Trait.SAFETY):
        return failure.index is None or is_convicted or _concerns_index(history, finding, failure.index)
    if has_trait(failure.kind, Trait.PROGRESS) and (
        _is_of_past_election(history, finding) or _is_of_settled_entries(history, finding)
    ):
        return False
    is_undone = finding.breach.rule in _OF_ELECTIONS or _is_of_settled_entries(history, finding)
    return finding.at.at_ns >= since_ns or not is_undone


def _reaches(history: History, finding: WrongStep, server: int) -> bool:
    """Whether a step is the server's own, is a message to it, or has spoiled a snapshot that it may have got since."""
    place = finding.step.place
    if place.server == server:
        return True
    if finding.breach.rule is paper.SNAPSHOT and not place.shows(SnapshotApplied):
        later = (got for got in history.received if got.server == server and got.position > place.position)
        return any(got.delivered and got.delivered.is_snapshot for got in later)
    # A server that has no right to lead sends to all, but only its first request is a finding.
    is_false_leader = finding.breach.rule in (paper.ONE_LEADER, paper.MAJORITY_OF_VOTES)
    return is_false_leader or (
        isinstance(place, TraceMark) and bool(place.sent and place.sent.target == server)
    )


def _is_of_past_election(history: History, finding: WrongStep) -> bool:
    """Whether a step has broken a rule of elections, but its server has since joined the term of a later leader."""
    place = finding.step.place
    if finding.breach.rule not in _OF_ELECTIONS:
        return False
    term, last_term = place.state.term or 0, place.life.state_at(END).term or 0
    return any(term < (call.term or 0) <= last_term for call in reversed(history.trace.appends))


def _reaches_crashed_server(finding: WrongStep, failure: Failure) -> bool:
    """Whether a step was taken by the server that crashed, or is a wrong request to it."""
    place = finding.at
    servers = {place.server}
    if finding.breach is Breach.WRONG_REQUEST and isinstance(place, TraceMark) and place.call:
        servers.add(place.call.target)
    return not failure.servers or failure.servers[0] in servers


def _stays_in_range(finding: WrongStep, failure: Failure) -> bool:
    """Whether a crash is about an index out of range, while a step has harmed only entries that the log has by then.

    An entry that is committed too early is still there, and a deleted one may be back. Reading it cannot fail.
    """
    entries, log = _harmed_entries(finding), finding.at.life.state_at(END).log
    is_about_range = failure.kind == "IndexError" or "out of range" in failure.summary  # Go's own words
    return is_about_range and entries is not None and log is not None and entries.stop - 1 <= log.last


def _concerns_term(finding: WrongStep, term: int) -> bool:
    """Whether a step can have spoiled the election of a term: it is taken in it, or has effects on other terms."""
    place = finding.at
    terms = [place.life.state_at(place.position - 1).term, place.state.term]
    if isinstance(place, TraceMark) and place.call:
        terms.append(place.call.term)
    return term in terms or finding.breach in _LASTING


def _concerns_index(history: History, finding: WrongStep, index: int) -> bool:
    """Whether a step can have harmed the entry at an index. A wrong commit of index 3 does not explain index 40."""
    entries = _harmed_entries(finding)
    if entries is not None and history.layout.counts_commands:
        return index in entries
    if _is_vote_without_effect(history, finding):
        return False
    if finding.breach in _OF_ENTRIES:  # some log must have got as far as just before that entry
        logs = (life.state_at(finding.at.position).log for life in history.lives)
        return any(log is None or log.last + 1 >= index for log in logs)
    return True


def _is_vote_without_effect(history: History, finding: WrongStep) -> bool:
    """Whether a wrong vote has made no wrong leader. Only a leader can harm an entry.

    A second vote needs two leaders in its term. A vote for an outdated log needs that its candidate has won.
    """
    place = finding.step.place
    if finding.breach.rule is paper.ONE_VOTE:
        return len(history.leaders_of(place.state.term)) < 2
    if finding.breach is Breach.VOTED_FOR_OUTDATED_LOG and isinstance(place, TraceMark) and place.call:
        is_last_step = place.at_ns == history.trace.end_ns  # the check has failed at this very vote
        return not is_last_step and place.call.source not in history.leaders_of(place.call.term)
    return False


def _is_of_settled_entries(history: History, finding: WrongStep) -> bool:
    """Whether a step has harmed only entries that all servers have applied since, so that it holds nothing up."""
    applied_everywhere = min((index for index, _ in history.trace.reached.values()), default=0)
    entries = _harmed_entries(finding)
    return entries is not None and entries.stop - 1 <= applied_everywhere


def _is_read(history: History, step: Taken | Omitted, inputs: Collection[str]) -> bool:
    """Whether a crash depends on what a step has made wrong.

    An entry's wrong term does not put ``log[-2]`` out of range: the crash has to read that part of the entry, too.
    """
    if not isinstance(step.place, Write):
        return any(history.name(each) in inputs for each in getattr(step, "variables", OF_THE_LOG))
    part = step.value if isinstance(step, Taken) and isinstance(step.value, str) else ""
    return history.name(step.place.variable) in inputs and (not part or mentions(part, inputs))


def _harmed_entries(finding: WrongStep) -> range | None:
    """Return the indexes of the entries that a step has harmed; None if it may have harmed any."""
    highest = _highest_index(finding)
    return finding.entries if highest is None else range(highest + 1)


def _highest_index(finding: WrongStep) -> int | None:
    """The last entry that a wrong commit index or match index vouches for; None for other steps."""
    write = finding.step.place
    if not isinstance(write, Write) or not isinstance(finding.step, Taken):
        return None
    if write.variable is Field.MATCH:
        return max((index for peer, index in (write.new or {}).items() if write.concerns(peer)), default=None)
    return write.new if write.variable is Field.COMMIT and finding.breach.rule is not paper.ORDER else None


def _last_lines(events: Sequence[Event], failure: Failure) -> dict[int, int]:
    """Return by server the last line of the trace that can have influenced the failure."""
    is_at_one_event = has_trait(failure.kind, Trait.AT_EVENT | Trait.OWN_STEP)
    if is_at_one_event and len(events) >= 2:
        return _ends_of_causal_past(events, failure.explanation.evidence if failure.explanation else ())
    # A standstill has no single event. All that its servers have done may count.
    servers = failure.servers if failure.kind in HARMS and failure.servers else map(server_of, events)
    return {server: len(events) for server in servers if server is not None}


def _ends_of_causal_past(events: Sequence[Event], evidence: Sequence[int]) -> dict[int, int]:
    """Return by server its last line that happened before the failing event, or before a line of the evidence."""
    failing = len(events) - 2  # the last event only ends the test
    is_in_past = past(events, {failing, *(line - 1 for line in evidence if 0 < line <= len(events))})
    return {
        server: line
        for line, event in enumerate(events, 1)
        if is_in_past[line - 1] and (server := server_of(event)) is not None
    }


def _adding_up_to_standstill(findings: list[WrongStep], since_ns: int) -> Iterator[WrongStep]:
    """Yield the delays since a moment, if those of their kind add up to a standstill."""
    recent = [each for each in findings if each.delay_ns and each.at.at_ns + each.delay_ns >= since_ns]
    total = Counter[Breach]()
    for each in recent:
        total[each.breach] += each.delay_ns or 0
    return (
        each for each in sorted(recent, key=lambda each: each.at.position) if total[each.breach] >= STALL_NS
    )
