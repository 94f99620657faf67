"""What a rule states about itself: which variables it needs, where it does not hold, and how much it proves.

A violation also rests on conventions of messages, which the run must confirm.
"""

from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from enum import Enum, auto

from raftkit.invariants.recording.history import History
from raftkit.invariants.recording.log import Field
from raftkit.invariants.violation import Violation
from raftkit.invariants.violation_kinds import ViolationKind
from raftkit.trace.conventions import Convention, Subject, is_confirmed

Search = Callable[[History], Iterator[Violation]]


class RunSort(Enum):
    """A sort of run in which the trace does not show what some rules rest on."""

    MEMBERS = auto()
    """Members change, so not every server is a voter, and not every entry is a command."""
    FILES = auto()
    """Servers have files. A save need not be whole or durable, and nothing says which one has a snapshot."""
    UNREAD_VOTES = auto()
    """raftkit cannot tell which replies grant a vote."""
    SERVICE = auto()
    """The trace shows when a service took a message, and not when Raft gave it. For an app, raftkit itself applies."""


class Certainty(Enum):
    """How much it means that a rule objects."""

    HINT = auto()
    """A safe design may do the same. The rule is not used on runs that pass."""
    IF_FIRST = auto()
    """It is a mistake, unless it follows from another: after a wrong commit, a right cut deletes a committed entry."""
    BY_ITSELF = auto()
    """It is a mistake whatever has happened before, because only the server's own state and message count."""


@dataclass(frozen=True, slots=True)
class Invariant:
    """One rule. Call it with a history to get its violations."""

    search: Search
    needs: tuple[Field, ...]
    not_with: RunSort | None
    certainty: Certainty
    holds_while_members_change: bool

    @property
    def name(self) -> str:
        return self.search.__name__

    def obstacle(self, history: History, *, has_service: bool = False) -> RunSort | Field | None:
        """Return why the rule cannot judge a run: the sort of run, or a variable that is not known."""
        trace = history.trace
        if trace.changes_members and not self.holds_while_members_change:
            return RunSort.MEMBERS
        if self.not_with is RunSort.FILES and trace.has_files:
            return RunSort.FILES
        if self.not_with is RunSort.UNREAD_VOTES and not history.reads_votes:
            return RunSort.UNREAD_VOTES
        if self.not_with is RunSort.SERVICE and (has_service or trace.is_app):
            return RunSort.SERVICE
        return next((variable for variable in self.needs if variable not in history.variables), None)

    def __call__(self, history: History) -> Iterator[Violation]:
        """Yield the steps that are wrong under every reading of the messages that the run allows."""
        return (
            wrong for wrong in self.by_usual_reading(history) if not unconfirmed_convention(history, wrong)
        )

    def by_usual_reading(self, history: History) -> Iterator[Violation]:
        """Yield the violations. A server with a new disk is not judged, because it has rightly forgotten all."""
        for wrong in self.search(history):
            if not any(wipe < wrong.at.line for wipe in history.trace.wipes(wrong.at.server)):
                may_be_safe = wrong.may_be_safe or self.certainty is Certainty.HINT
                yield replace(wrong, rests_on=(*self.needs, *wrong.rests_on), may_be_safe=may_be_safe)


def rule(
    *needs: Field,
    not_with: RunSort | None = None,
    certainty: Certainty = Certainty.IF_FIRST,
    holds_while_members_change: bool = False,
) -> Callable[[Search], Invariant]:
    """Make a rule of a function that needs these variables."""
    return lambda search: Invariant(search, needs, not_with, certainty, holds_while_members_change)


# The conventions of messages on which each kind of violation rests; see ``raftkit/trace/conventions.py``.

_VOTE = (Convention.GRANT_IS_A_VOTE, Convention.SENDER_IS_CANDIDATE)
_ACCEPTANCE = (Convention.SUCCESS_ACCEPTS,)
_ELECTION = (Convention.FIRST_LEADER_IS_ELECTED, Convention.DENIAL_IS_NO_VOTE)

RESTS_ON: dict[ViolationKind, tuple[Convention, ...]] = {
    ViolationKind.ELECTED_WITHOUT_MAJORITY: _ELECTION,
    ViolationKind.STAYED_LEADER: _ELECTION,
    ViolationKind.ACTED_AS_LEADER: _ELECTION,
    ViolationKind.WRONG_ENTRY: _ELECTION,
    ViolationKind.VOTED_TWICE: _VOTE,
    ViolationKind.VOTE_CLEARED: _VOTE,
    ViolationKind.VOTE_NOT_NOTED: _VOTE,
    ViolationKind.VOTED_FOR_OUTDATED_LOG: _VOTE,
    ViolationKind.TERM_IGNORED: (*_VOTE, *_ACCEPTANCE),
    ViolationKind.OLD_TERM_ACCEPTED: (*_VOTE, *_ACCEPTANCE),
    ViolationKind.NOT_SAVED: (*_VOTE, *_ACCEPTANCE),
    ViolationKind.NOT_RESTORED: (*_VOTE, *_ACCEPTANCE),
    ViolationKind.ACCEPTED_ON_ANOTHER_LOG: _ACCEPTANCE,
    ViolationKind.ENTRIES_NOT_STORED: _ACCEPTANCE,
}
"""The other kinds compare only fields with each other, or with a server's own requests."""


def unconfirmed_convention(history: History, violation: Violation) -> Convention | None:
    """Return a convention on which a step rests, and which the run has not confirmed."""
    conventions = RESTS_ON.get(violation.kind)
    if not conventions:
        return None
    term = violation.led_term
    if term is None:
        term = violation.trial.promise.term if violation.trial else violation.step.place.state.term
    subject = Subject((violation.at.server,), term, violation.entries.start if violation.entries else None)
    return next((each for each in conventions if not is_confirmed(each, history.trace.reader, subject)), None)
