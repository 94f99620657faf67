"""Checks the fields of a run that nothing else objects to, so only what is surely a mistake may be reported.

Safe departures from the paper are no findings. A server may repeat a vote without comparing the logs again, or read
its saved state in a thread. A match index may begin at the commit index, or at the end of the log. A role may be a
flag or an object, and a vote may be any name of its candidate.

A ``matchIndex`` is judged only if a commit reads it, and a ``votedFor`` only if a condition does. A saved snapshot is
known to be new only if its size has changed. A step on a log, a save or a leader needs one of the ``witnesses/``.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace

from raftkit.field_rules.recording.doubts import Doubt, find_doubts
from raftkit.field_rules.recording.history import History
from raftkit.field_rules.recording.records import Recording
from raftkit.field_rules.recording.variables import Field
from raftkit.field_rules.rule import Certainty, FieldRule, RunSort
from raftkit.field_rules.rules import FIELD_RULES
from raftkit.field_rules.witnesses import Witnesses, is_suspicion
from raftkit.field_rules.wrong_step import WrongStep
from raftkit.model import Failure
from raftkit.support.text import listed
from raftkit.trace import Event
from raftkit.trace.copies import Copies
from raftkit.trace.run_history import RunHistory

CHECKED_RULES = tuple(rule for rule in FIELD_RULES if rule.certainty is not Certainty.HINT)

_SUBJECTS: dict[RunSort | Field, str] = {
    Field.TERM: "the term",
    Field.VOTE: "the vote",
    Field.ROLE: "the role",
    Field.LOG: "the log",
    Field.COMMIT: "the commit index",
    Field.MATCH: "the match indexes",
}


@dataclass(frozen=True, slots=True)
class FieldCheck:
    """What the fields of one run show.

    Attributes:
        steps: The first wrong step of each kind, the earliest first.
        left_out: Why some rules could not judge the run, as a clause; mostly empty.
        rules: The names of those that have judged it.
    """

    steps: tuple[WrongStep, ...]
    left_out: str
    rules: tuple[str, ...]


def check_fields(recording: Recording, events: Sequence[Event], copies: Copies | None = None) -> FieldCheck:
    """Check a run, also one below a service. The recording needs no statements."""
    history = History(recording, RunHistory(events))
    doubts = find_doubts(history)
    witnesses = Witnesses(history, copies)
    firsts = [
        (wrong, rule)
        for rule in CHECKED_RULES
        if (wrong := _first_proved(_suspects(history, rule, doubts), witnesses))
    ]
    # The first wrong step of the run counts, and those of other kinds that cannot follow from it.
    by_kind: dict[str, WrongStep] = {}
    for wrong, rule in sorted(firsts, key=lambda first: first[0].at.position):
        if not by_kind or rule.certainty is Certainty.BY_ITSELF:
            by_kind.setdefault(wrong.name, wrong)
    obstacles = {
        rule: rule.obstacle(history) or next((each for each in rule.needs if each in doubts), None)
        for rule in CHECKED_RULES
    }
    rules = tuple(rule.name for rule, obstacle in obstacles.items() if obstacle is None)
    return FieldCheck(tuple(by_kind.values()), _left_out_text({*filter(None, obstacles.values())}), rules)


def find_reported_step(history: History, failure: Failure) -> WrongStep | None:
    """Return the step that a check has proved, in another recording of the same run."""
    steps = (wrong for rule in CHECKED_RULES for wrong in _suspects(history, rule, {}))
    sought = failure.variant, failure.any_evidence.rule_broken_ns
    return next((wrong for wrong in steps if (wrong.name, wrong.step.place.at_ns) == sought), None)


def _suspects(history: History, rule: FieldRule, doubts: Mapping[Field, Doubt]) -> list[WrongStep]:
    """Return the steps that no safe design takes, as far as the run bears their readings out; the earliest first."""
    steps = () if rule.obstacle(history) else rule(history)
    sure = (wrong for wrong in steps if wrong.is_sure and wrong.is_borne_out(doubts))
    return sorted(sure, key=lambda wrong: wrong.at.position)


def _first_proved(steps: list[WrongStep], witnesses: Witnesses) -> WrongStep | None:
    """Return the first step that needs no witness, or has one."""
    for wrong in steps:
        if not is_suspicion(wrong):
            return wrong
        if witness := witnesses.testimony(wrong):
            return replace(wrong, witness=witness)
    return None


def _left_out_text(obstacles: set[RunSort | Field]) -> str:
    if RunSort.MEMBERS in obstacles:
        return "the state invariants do not apply to membership changes"
    reasons = []
    if unknown := [words for variable, words in _SUBJECTS.items() if variable in obstacles]:
        reasons.append(f"raftkit could not tell which fields hold {listed(unknown)}")
    if RunSort.UNREAD_VOTES in obstacles:
        reasons.append("raftkit cannot read which replies grant a vote")
    if RunSort.FILES in obstacles:
        reasons.append("raftkit cannot check state invariants when a server persists to its own files")
    return "; ".join(reasons)
