"""Finds the violation nearest to a failure, and goes back from there.

After a wait in vain, it begins with what the test was still waiting for, and the steps that have held that up.
"""

from collections import Counter, defaultdict
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from typing import NamedTuple

from raftkit.explain.by_kind import WRONG_VALUE, harm_of
from raftkit.explain.from_trace.repairs import line_when_flooding
from raftkit.explain.instrumented.chain._damage import damage_of
from raftkit.explain.instrumented.chain._reads import (
    OF_ENTRIES,
    Damage,
    Part,
    StateUse,
    Value,
    any_call_at,
    call_at,
    only,
    read_by_check,
    read_by_crash,
    read_by_statement,
    read_by_step,
    read_by_vote,
)
from raftkit.explain.instrumented.facts import connected_lives
from raftkit.explain.instrumented.lines import Origin
from raftkit.explain.standstill import LastWait, is_timeout
from raftkit.invariants.harm import Harm
from raftkit.invariants.recording.history import History
from raftkit.invariants.recording.incarnation import END, Place, TraceMark, Write
from raftkit.invariants.recording.program import mentions
from raftkit.invariants.violation import STALL_NS, Flaw, Violation
from raftkit.invariants.violation_kinds import ViolationKind
from raftkit.model import SECOND, Failure
from raftkit.model import paper_rules as paper
from raftkit.model.failure_kinds import Trait, has_trait, rule_of
from raftkit.trace import Event, StepBegan

LATELY_NS = 5 * SECOND
"""A check may follow the steps that it judges, so delays count in this time even if they precede the last step."""
STEADY_NS = 2 * SECOND
"""The lab's tester waits so long for one command. If one leader has had all that time, no election was missing."""
_OF_ELECTIONS = (paper.ELECTION, paper.TERMS, paper.NEW_VOTE, paper.UP_TO_DATE)
_OF_REPAIRS = (
    ViolationKind.REFUSALS_REPEAT,
    ViolationKind.USELESS_HINT,
    ViolationKind.NEXT_NOT_RAISED,
    ViolationKind.SNAPSHOT_IGNORED,
)


class Link(NamedTuple):
    """A step that leads to a later step, or to the failure.

    Attributes:
        is_exact: Whether both are about the same entry, term or value. Otherwise, the step only may have led there.
    """

    step: Violation
    is_exact: bool


class Chains:
    """The links between the violations of one run, which are given rule by rule, and its failure.

    Args:
        may_be_blamed: Whether a step may be a link. It is asked only about steps that would be one, since it may start
            a clone of a server.

    Attributes:
        forbidden: The steps that are more than delays, the earliest first.
    """

    def __init__(
        self,
        history: History,
        failure: Failure,
        by_rule: Sequence[list[Violation]],
        may_be_blamed: Callable[[Violation], bool],
    ) -> None:
        self._may_be_blamed = may_be_blamed
        self._history, self._failure, harm = history, failure, harm_of(failure)
        self._by_rule = [[each for each in steps if each.harm & harm] for steps in by_rule]
        stuck_threads = harm & Harm.THREADS  # for a deadlock, a held lock is more than a delay
        self.forbidden = sorted(
            (
                each
                for steps in by_rule
                for each in steps
                if each.delay_ns is None or each.harm & stuck_threads
            ),
            key=lambda each: each.at.position,
        )
        self._suspects = [each for each in self.forbidden if each.harm & harm]
        self._harmless = [each for each in self.forbidden if not each.harm & harm]
        self._damage: dict[int, list[Damage]] = {}

    def from_failure(self, shown: Origin | None) -> Link | None:
        """Return the first step of the chain that leads to the failure. ``shown`` is the failure's own statement."""
        for nearest in self._nearest(shown):
            if not self._may_be_blamed(nearest.step):
                continue
            links = [nearest, *self._sources_of(nearest.step)]
            if self._explains_traces_cause([link.step for link in links]):
                first = links[-1].step
                return Link(first, all(link.is_exact for link in links) or self._spoils_awaited_entry(first))
        return None

    def _spoils_awaited_entry(self, step: Violation) -> bool:
        """Whether the entry for which the test has waited is still wrong or missing because of this step."""
        awaited = Standstill(self._history, self._failure).awaited_entry()
        return any(link.is_exact for link in self._spoiling(awaited, [step]))

    def stalls(self) -> list[Violation]:
        """Return the first long delay of each rule, whether or not it explains the failure."""
        standstill = Standstill(self._history, self._failure)
        return [each for steps in self._by_rule for each in standstill.stalls(steps)[:1]]

    def find_source_of_fields(self, place: Place, names: Collection[str]) -> Violation | None:
        """Return the step that has spoiled one of the fields with these names, on which a statement depends."""
        sources = self._spoiling(read_by_statement(self._history, place, names))
        return next((link.step for link in sources if self._may_be_blamed(link.step)), None)

    def steps_before(self, step: Violation) -> list[Violation]:
        """Return the steps from which a step follows, the nearest first."""
        return [link.step for link in self._sources_of(step)]

    def _sources_of(self, step: Violation) -> Iterator[Link]:
        while link := self._find_source(step):
            yield link
            step = link.step

    def _find_source(self, violation: Violation) -> Link | None:
        """Return the step that has spoiled something on which this one depends."""
        # Where two rules describe one mistake, the one that speaks of this failure's harm says it better.
        earlier = (each for each in (*self._suspects, *self._harmless) if _is_before(each, violation))
        for link in self._spoiling(read_by_step(self._history, violation), earlier):
            if _can_mislead(link.step, violation) and self._may_be_blamed(link.step):
                return link
        return None

    def _nearest(self, shown: Origin | None) -> Iterator[Link]:
        """Yield the steps with a direct link to the failure, the surest link first."""
        history, failure = self._history, self._failure
        is_at_one_moment = failure.variant == WRONG_VALUE or has_trait(
            failure.kind, Trait.SAFETY | Trait.RAISED
        )
        if is_at_one_moment and not history.recording.is_complete:
            return  # nothing shows what was still wrong at that moment
        if shown and shown.step.flaw is Flaw.CRASH:
            read = [each for each in self._suspects if _reads_wrong_part(shown, each)]
            yield from (Link(each, True) for each in read if _is_request_at_hand(each, shown.step.place))
            yield from self._spoiling(read_by_crash(history, failure, shown.step.place, shown.inputs), read)
        if has_trait(failure.kind, Trait.RAISED):
            return
        known = failure.explanation
        if (reads := read_by_check(history, failure)) is None:
            standstill = Standstill(history, failure)
            for steps in self._by_rule:
                yield from (Link(delay, False) for delay in standstill.delays(steps))
            reads = standstill.reads()
        else:
            yield from (Link(each, True) for each in self._at_lines(known.evidence[-1:] if known else ()))
            if shown and isinstance(write := shown.step.place, Write):
                yield from (Link(each, True) for each in self._suspects if each.step.place is write)
        yield from self._spoiling(reads)
        if known and known.cause:  # these links are as sure as the cause from the trace
            yield from (Link(each, not known.is_hint) for each in self._at_lines([known.cause_line]))
            for link in self._spoiling(read_by_vote(history, known.cause_line)):
                yield Link(link.step, link.is_exact and not known.is_hint)

    def _at_lines(self, lines: Collection[int]) -> Iterator[Violation]:
        """Yield the steps that are these very events of the trace."""
        for each in self._suspects:
            if isinstance(each.step.place, TraceMark) and each.step.place.line in lines:
                yield each

    def _spoiling(self, reads: list[StateUse], among: Iterable[Violation] | None = None) -> Iterator[Link]:
        """Yield the steps because of which one of these reads has got a wrong value: direct and exact links first."""
        inexact, indirect = [], []
        for each in self._suspects if among is None else among:
            if id(each) not in self._damage:
                self._damage[id(each)] = damage_of(self._history, each)
            later = (read for read in reads if each.at.position <= read.position)
            reaching = [
                (damage, read) for read in later for damage in self._damage[id(each)] if damage.reaches(read)
            ]
            if not reaching:
                continue
            link = Link(each, any(damage.is_about_same_value(read) for damage, read in reaching))
            if not any(damage.is_direct for damage, _ in reaching):
                indirect.append(link)
            elif link.is_exact:
                yield link
            else:
                inexact.append(link)
        yield from (*inexact, *indirect)

    def _explains_traces_cause(self, steps: list[Violation]) -> bool:
        """Whether a chain passes through a server that the trace's own cause is about. Otherwise that cause stays."""
        known = self._failure.explanation
        if known is None or not known.cause or not known.servers or known.bare_cause:
            return True
        if steps[0].harm & Harm.THREADS:
            return True  # a lock that is still held stops its server, and the others show only the effects
        calls = [call for each in steps if (call := any_call_at(self._history, each.step.place))]
        servers = {each.at.server for each in steps} | {
            end for call in calls for end in (call.source, call.target)
        }
        return not servers.isdisjoint(known.servers)


def _is_before(source: Violation, effect: Violation) -> bool:
    """One write can be forbidden, and also be where a delay begins."""
    if effect.delay_ns is not None and source.delay_ns is None:
        return source.at.position <= effect.step.place.position
    return source.at.position < effect.at.position


def _can_mislead(source: Violation, effect: Violation) -> bool:
    """A wrong ``last_log_term`` does not excuse a second vote: no rule on terms or on one vote reads that field."""
    if source.kind is not ViolationKind.WRONG_REQUEST or source.harm & Harm.VOTES:
        return True
    return not effect.kind.harm & Harm.VOTES


def _reads_wrong_part(crash: Origin, violation: Violation) -> bool:
    """If only one field of an entry or of a request is wrong, such as its term, the crash has to depend on that."""
    step = violation.step
    if violation.kind not in (
        ViolationKind.WRONG_REQUEST,
        ViolationKind.WRONG_ENTRY,
        ViolationKind.WRONG_SNAPSHOT_TERM,
    ):
        return True
    return not step.value or mentions(str(step.value), crash.inputs)


def _is_request_at_hand(violation: Violation, handler: Place) -> bool:
    return violation.kind is ViolationKind.WRONG_REQUEST and call_at(violation.step.place) is call_at(handler)


def lately_ns(events: Sequence[Event]) -> int:
    """Return since when a step counts as recent: in the test's last step, or in the last seconds of the run."""
    last_step_ns = next((event.at_ns for event in reversed(events) if type(event) is StepBegan), 0)
    return min(last_step_ns, events[-1].at_ns - LATELY_NS)


class Standstill:
    """The end of a run in which a leader, an agreement or quiet did not come."""

    def __init__(self, history: History, failure: Failure) -> None:
        self._history, self._failure, self._since_ns = history, failure, lately_ns(history.events)
        self._wait = LastWait(history.trace)
        self._awaits_entries = rule_of(failure.kind) is not paper.ELECTION
        self._minds_waste = has_trait(failure.kind, Trait.TRAFFIC)
        self._awaits_leader = not (has_trait(failure.kind, Trait.PROGRESS) and _has_steady_leader(history))

    def delays(self, steps: list[Violation]) -> Iterator[Violation]:
        """Yield those steps of one rule that hold up what is awaited, for most of the time."""
        if self._failure.kind == "TermsDiffer":  # one ignored term is enough, if the server still lacks it
            ignored = (each for each in steps if each.kind is ViolationKind.TERM_IGNORED)
            yield from (each for each in ignored if each.at.state.term == each.at.life.state_at(END).term)
            return
        stalls = self.stalls(steps)
        if self._minds_waste or self._failure.kind == "EarlyElection":
            yield from stalls  # the check has counted these very steps, and not the time that they took
        elif is_timeout(self._failure):
            spans = defaultdict(list)
            for each in stalls:
                spans[each.kind].append(each.delayed_span)
            # The rules report only those locks that are still held, however late they were taken.
            long = {kind for kind in spans if kind.rule is paper.LOCKS or self._wait.is_covered(spans[kind])}
            # The trace also counts pauses that are too short for a rule.
            told = self._failure.explanation
            long |= {each.kind for each in stalls if told and each.name == told.cause}
            yield from (
                each for each in stalls if each.kind in long and each.delayed_span[1] > self._wait.began_ns
            )

    def stalls(self, steps: list[Violation]) -> list[Violation]:
        """Return the recent delays of one rule that add up to more than a sound design has, the earliest first."""
        recent = [each for each in steps if each.delay_ns and each.delayed_span[1] >= self._since_ns]
        total = Counter[ViolationKind]()
        for each in recent:
            total[each.kind] += each.delay_ns or 0
        recent.sort(key=lambda each: each.at.position)
        return [each for each in recent if total[each.kind] >= STALL_NS and self._holds_up(each)]

    def _holds_up(self, delay: Violation) -> bool:
        if delay.kind.rule in (paper.LOCKS, paper.CONTRACT) or delay.kind is ViolationKind.SILENT_LEADER:
            return True
        if delay.kind.rule in _OF_ELECTIONS:
            return self._awaits_leader
        if not self._minds_waste and delay.kind in _OF_REPAIRS and (call := call_at(delay.step.place)):
            return self._awaits_entries and not self._has_caught_up(call.target, call.source)
        return self._awaits_entries

    def _has_caught_up(self, follower: int, leader: int) -> bool:
        """Whether a follower has all that its leader has. A next index that stays behind then only wastes bytes."""
        own, leaders = (self._history.state_of(server, END).log for server in (follower, leader))
        return own is not None and leaders is not None and not any(leaders.lacking_in(own))

    def reads(self) -> list[StateUse]:
        """Return the values that the awaited step needs. For a flood, they count as they were when it began."""
        if self._failure.kind == "TestLimitExceeded" and not self._failure.any_evidence.flood:
            return []  # a hang is about no entry and no term, so a wrong one is only a finding
        history, values = self._history, [Value(Part.ANSWER)]
        if self._awaits_leader:
            terms = [
                got.state.term or 0 for got in history.emitted if got.at_ns >= self._since_ns and got.call
            ]
            values.append(Value(Part.TERM, None, range(min(terms, default=0), END)))
        if self._awaits_entries and is_timeout(self._failure):
            # Nobody waits for a server that is cut off, and an early commit holds nothing up.
            parts = Part.LOG, Part.SNAPSHOT, Part.APPLIED, Part.MATCH
            values += (Value(part, life.server) for life in connected_lives(history) for part in parts)
        elif self._awaits_entries:
            values += (Value(part) for part in (*OF_ENTRIES, Part.MATCH))
        line = line_when_flooding(history.trace) if self._failure.kind == "RpcFlood" else None
        position = next((mark.position for mark in history.emitted if line and mark.line > line), END)
        return [StateUse(value, position, is_certain=False) for value in values]

    def awaited_entry(self) -> list[StateUse]:
        """Return the entry for which the test has waited in vain, in the log of each connected server."""
        index = self._failure.index
        if index is None or not is_timeout(self._failure) or not self._history.layout.counts_commands:
            return []
        return [
            StateUse(Value(Part.LOG, life.server, only(index))) for life in connected_lives(self._history)
        ]


def _has_steady_leader(history: History) -> bool:
    """Whether one leader has been heard by a majority all through the end of the run, and no other term by anyone."""
    trace = history.trace
    heard = [call for call in trace.calls if call.answer and trace.is_recent(call.request, STEADY_NS)]
    if len({(call.source, call.term) for call in heard}) != 1 or not all(
        call.is_from_leader for call in heard
    ):
        return False
    servers = {heard[0].source, *(call.target for call in heard)}
    terms = {history.state_of(server, END).term for server in servers}
    return terms == {heard[0].term} and history.quorum.is_majority(servers)
