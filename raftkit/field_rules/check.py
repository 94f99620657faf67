"""Checks the fields of a run that nothing else objects to, so only what is surely a mistake may be reported."""

from collections.abc import Sequence
from dataclasses import dataclass

from raftkit.field_rules.recording.history import History
from raftkit.field_rules.recording.records import Recording
from raftkit.field_rules.recording.variables import Field
from raftkit.field_rules.rule import Certainty, FieldRule, RunSort
from raftkit.field_rules.rules import FIELD_RULES, elections, kept_votes, snapshots, terms
from raftkit.field_rules.wrong_step import WrongStep
from raftkit.support.text import listed
from raftkit.trace import Event
from raftkit.trace.run_history import RunHistory

CHECKED_RULES = tuple(rule for rule in FIELD_RULES if rule.certainty is not Certainty.HINT)
_WITHOUT_LOG = (terms.new_terms, elections.unelected_leaders, kept_votes.cleared_votes)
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


def check_fields(recording: Recording, events: Sequence[Event]) -> FieldCheck:
    """Check a run, also one below a service. The recording needs no statements."""
    history = History(recording, RunHistory(events))
    obstacles = _obstacles(history)
    rules = tuple(rule.name for rule, obstacle in obstacles.items() if obstacle is None)
    return FieldCheck(mistakes_in(history), _left_out_text({*filter(None, obstacles.values())}), rules)


def mistakes_in(history: History) -> tuple[WrongStep, ...]:
    """Return the first wrong step of the run, and those of other kinds that cannot follow from it."""
    firsts = [(wrong, rule) for rule in sure_rules(history) if (wrong := _first_mistake(history, rule))]
    firsts.sort(key=lambda first: first[0].at.position)
    by_kind: dict[str, WrongStep] = {}
    for wrong, rule in firsts:
        if not by_kind or rule.certainty is Certainty.BY_ITSELF:
            by_kind.setdefault(wrong.name, wrong)
    return tuple(by_kind.values())


def sure_rules(history: History) -> list[FieldRule]:
    """Return the rules that can prove a mistake in this run."""
    return [rule for rule, obstacle in _obstacles(history).items() if obstacle is None]


def _obstacles(history: History) -> dict[FieldRule, RunSort | Field | None]:
    """Return for each rule why it cannot judge the run, or None.

    If entries seem to change their indexes at a snapshot, raftkit may have taken the wrong field for the log's start.
    Then only the rules that never look at a log are left.
    """
    starts = [*snapshots.wrong_compactions(history)]
    may_misread_log = bool(starts) and all(wrong.may_be_safe for wrong in starts)
    return {
        rule: Field.LOG if may_misread_log and rule not in _WITHOUT_LOG else rule.obstacle(history)
        for rule in CHECKED_RULES
    }


def _first_mistake(history: History, rule: FieldRule) -> WrongStep | None:
    forbidden = (wrong for wrong in rule(history) if wrong.is_sure)
    return min(forbidden, key=lambda wrong: wrong.at.position, default=None)


def _left_out_text(obstacles: set[RunSort | Field]) -> str:
    if RunSort.MEMBERS in obstacles:
        return "the rules on fields do not hold while members change"
    reasons = []
    if unknown := [words for variable, words in _SUBJECTS.items() if variable in obstacles]:
        reasons.append(f"raftkit could not tell which fields hold {listed(unknown)}")
    if RunSort.FILES in obstacles:
        reasons.append("the rules on fields cannot see what a server saves in its own files")
    return "; ".join(reasons)
