"""Checks the fields of a run that nothing else objects to, so only what is surely a mistake may be reported.

Safe departures from the paper are no findings. A server may repeat a vote without comparing the logs again, or read
its saved state in a thread. A match index may begin at the commit index, or at the end of the log. A role may be a
flag or an object, and a vote may be any name of its candidate.

A ``matchIndex`` is judged only if a commit reads it, and a ``votedFor`` only if a condition does. A saved snapshot is
known to be new only if its size has changed. A step on a log, a save or a leader needs evidence from ``witnesses/``.

A step with a ``witness`` is a confirmed violation of safety, and fails the command. Any other is unconfirmed.
"""

from collections.abc import Sequence
from dataclasses import dataclass, replace

from raftkit.invariants.recording.field_validation import find_doubts
from raftkit.invariants.recording.history import History
from raftkit.invariants.recording.log import Field
from raftkit.invariants.recording.records import Recording
from raftkit.invariants.rule import Certainty, Invariant, RunSort, unconfirmed_convention
from raftkit.invariants.rules import INVARIANTS
from raftkit.invariants.violation import Violation
from raftkit.invariants.violation_kinds import ViolationKind
from raftkit.invariants.witnesses import Witnesses, is_suspicion
from raftkit.model import STATE_INVARIANTS, DroppedViolation, Failure
from raftkit.support.text import listed
from raftkit.trace import Event
from raftkit.trace.clones import Clones
from raftkit.trace.conventions import Convention
from raftkit.trace.history import RunHistory

CHECKED_RULES = tuple(rule for rule in INVARIANTS if rule.certainty is not Certainty.HINT)

_Obstacle = RunSort | Field | Convention | ViolationKind
"""The sort of run, a variable that cannot be read, an unconfirmed convention, or a suspicion without evidence."""

_SUBJECTS: dict[Field, str] = {
    Field.TERM: "the term",
    Field.VOTE: "the vote",
    Field.ROLE: "the role",
    Field.LOG: "the log",
    Field.COMMIT: "the commit index",
    Field.MATCH: "the match indexes",
}


@dataclass(frozen=True, slots=True, kw_only=True)
class FieldCheck:
    """What the fields of one run show.

    Attributes:
        steps: At most one violation of each kind. Confirmed ones come first, and then the earliest.
        left_out: Why some rules could not judge the run, as a clause; mostly empty.
        rules: The names of those that have judged it.
        has_skipped: Whether a rule that applies to this run has not judged all of it.
        suspicions: One for each reason why an apparent violation was not reported.
    """

    steps: tuple[Violation, ...]
    left_out: str
    rules: tuple[str, ...]
    has_skipped: bool
    suspicions: frozenset[DroppedViolation]


def check_fields(recording: Recording, events: Sequence[Event], clones: Clones | None = None) -> FieldCheck:
    """Check a run, also one below a service. The recording needs no statements."""
    history = History(recording, RunHistory(events))
    judge = _Judge(history, clones)
    found = [(violation, rule) for rule in CHECKED_RULES for violation in judge.first_steps(rule)]
    found.sort(key=lambda pair: pair[0].at.position)
    # The first violation of the run counts, and those that cannot follow from it. The first confirmed one counts even
    # if it may, because the exit code depends on it.
    first_confirmed = next((violation for violation, _ in found if violation.witness), None)
    counted: list[Violation] = []
    for violation, rule in found:
        if not counted or rule.certainty is Certainty.BY_ITSELF or violation is first_confirmed:
            counted.append(violation)
    by_kind: dict[str, Violation] = {}
    for violation in sorted(counted, key=lambda violation: not violation.witness):
        by_kind.setdefault(violation.name, violation)
    obstacles = set(judge.obstacles.values())
    return FieldCheck(
        steps=tuple(by_kind.values()),
        left_out=_left_out_text(obstacles),
        rules=tuple(rule.name for rule in CHECKED_RULES if rule not in judge.obstacles),
        has_skipped=any(_is_skipped_for(obstacle, history) for obstacle in obstacles),
        suspicions=frozenset(judge.suspicions),
    )


class _Judge:
    """Decides which steps of one run are findings. No rule does that by itself.

    Attributes:
        obstacles: For each rule that was asked and could not judge all of the run, the first reason.
        suspicions: One for each rule that has dropped a step, and reports none.
    """

    def __init__(self, history: History, clones: Clones | None) -> None:
        self._history = history
        self._doubts = find_doubts(history)
        self._witnesses = Witnesses(history, clones)
        self.obstacles: dict[Invariant, _Obstacle] = {}
        self.suspicions: set[DroppedViolation] = set()

    def first_steps(self, rule: Invariant) -> list[Violation]:
        """Return the first step that is wrong under every reading which the run allows, and the first confirmed one."""
        if obstacle := rule.obstacle(self._history):
            self.obstacles[rule] = obstacle
            return []
        if doubted := [variable for variable in rule.needs if variable in self._doubts]:
            self.obstacles[rule] = doubted[0]  # the steps before the doubt still count
        unconfirmed: list[Violation] = []
        undecided: list[tuple[Violation, _Obstacle]] = []
        for violation in _suspects(self._history, rule):
            if not violation.is_borne_out(self._doubts):
                undecided += [
                    (violation, variable) for variable in violation.rests_on if variable in self._doubts
                ]
            elif convention := unconfirmed_convention(self._history, violation):
                undecided.append((violation, convention))
            elif witness := self._witnesses.proof_of_violation(violation):
                return [*unconfirmed[:1], replace(violation, witness=witness)]
            elif not is_suspicion(violation) or self._witnesses.testimony(violation):
                unconfirmed.append(violation)
            elif not self._witnesses.has_cleared(violation):
                undecided.append((violation, violation.kind))
        if undecided and not unconfirmed:
            dropped, reason = undecided[0]
            self.obstacles.setdefault(rule, reason)
            self.suspicions.add(DroppedViolation(STATE_INVARIANTS, _to_find_out(dropped, reason)))
        return unconfirmed[:1]


def find_reported_step(history: History, failure: Failure) -> Violation | None:
    """Return the step that a check has proved, in another recording of the same run."""
    steps = (violation for rule in CHECKED_RULES for violation in _suspects(history, rule))
    sought = failure.variant, failure.any_evidence.rule_broken_ns
    return next(
        (violation for violation in steps if (violation.name, violation.step.place.at_ns) == sought), None
    )


def _suspects(history: History, rule: Invariant) -> list[Violation]:
    """Return the steps that no safe design takes, by the usual reading of fields and messages; the earliest first."""
    steps = () if rule.obstacle(history) else rule.by_usual_reading(history)
    return sorted(
        (violation for violation in steps if violation.is_sure), key=lambda violation: violation.at.position
    )


def _to_find_out(dropped: Violation, reason: _Obstacle) -> str:
    """Return how the user can tell whether a step that is not reported is a bug."""
    if isinstance(reason, Convention):
        return reason.to_find_out
    if isinstance(reason, Field):
        return f"test a version of your Raft that keeps {_SUBJECTS[reason]} as Figure 2 does"
    return f"run more seeds with --oracles all, which may prove that a server {dropped.kind.words}"


def _is_skipped_for(obstacle: _Obstacle, history: History) -> bool:
    """Whether a rule should have judged the run. A lab that has only elections so far needs no fields for a log."""
    if obstacle in (Field.LOG, Field.COMMIT, Field.MATCH):
        return bool(history.trace.starts)
    return obstacle not in (RunSort.MEMBERS, RunSort.FILES)


def _left_out_text(obstacles: set[_Obstacle]) -> str:
    if RunSort.MEMBERS in obstacles:
        return "the state invariants do not apply to membership changes"
    reasons = []
    if unknown := [words for variable, words in _SUBJECTS.items() if variable in obstacles]:
        reasons.append(f"raftkit could not tell which fields hold {listed(unknown)}")
    if RunSort.UNREAD_VOTES in obstacles:
        reasons.append("raftkit cannot read which replies grant a vote")
    if RunSort.FILES in obstacles:
        reasons.append("raftkit cannot check state invariants when a server persists to its own files")
    reasons += [convention.seen for convention in Convention if convention in obstacles]
    if suspicions := [kind.words for kind in ViolationKind if kind in obstacles]:
        reasons.append(f"raftkit could not confirm or rule out that a server {listed(suspicions)}")
    return "; ".join(reasons)
