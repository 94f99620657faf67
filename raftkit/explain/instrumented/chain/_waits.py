"""What a test that has waited in vain was still waiting for, and which steps have held that up."""

from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence

from raftkit.explain.from_trace.repairs import line_when_flooding
from raftkit.explain.instrumented.chain._reads import OF_ENTRIES
from raftkit.explain.instrumented.chain._values import Part, StateUse, Value, call_at, only
from raftkit.explain.instrumented.facts import connected_lives
from raftkit.explain.last_wait import LastWait, is_timeout
from raftkit.invariants.recording.history import History
from raftkit.invariants.recording.incarnation import END
from raftkit.invariants.violation import STALL_NS, Violation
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
