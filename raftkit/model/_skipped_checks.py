"""Which checks a run has skipped. The verdict line of every command counts these names, each once.

A skipped check is one that should have judged a run, and could not judge all of it. A check that the user or the suite
has turned off is not skipped. The state invariants count as one check, and a line of their own says how many were
checked.
"""

from collections.abc import Collection, Iterable
from dataclasses import dataclass

from raftkit.model._failure import BehaviourWarning
from raftkit.model._result import NotJudged

STATE_INVARIANTS = "state_invariants"
"""The name of that check."""
UNFINISHED_SEARCH = "UnfinishedSearch"
"""The kind of warning for a history that the course's tester has accepted without finishing its check."""
SIZE_LIMITS_UNCHECKED = "the limits on the size of the saved log and snapshot are not checked for files"
"""The warning for a Raft that saves in its own files. Stored runs have this text, so it must not change."""


@dataclass(frozen=True, slots=True, order=True)
class DroppedViolation:
    """A check that was skipped at an apparent violation, and how the user can tell whether that is a bug."""

    check: str
    to_find_out: str


def suspicions_of(not_judged: Iterable[NotJudged]) -> frozenset[DroppedViolation]:
    """Return those among the oracles that a run has skipped."""
    return frozenset(
        DroppedViolation(name, each.to_find_out)
        for each in not_judged
        if each.to_find_out
        for name in each.oracles
    )


def skipped_checks_of(
    not_judged: Iterable[NotJudged],
    behaviour_warnings: Iterable[BehaviourWarning] = (),
    warnings: Collection[str] = (),
) -> frozenset[str]:
    """Return the names of the checks that one run has skipped, given these fields of its result."""
    names = {name for unread in not_judged for name in unread.oracles}
    if any(warning.kind == UNFINISHED_SEARCH for warning in behaviour_warnings):
        names.add("linearizability")
    if SIZE_LIMITS_UNCHECKED in warnings:
        names.add("size_limits")
    return frozenset(names)
