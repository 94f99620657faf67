"""What a rule states about itself: which variables it needs, where it does not hold, and how much it proves."""

from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from enum import Enum, auto

from raftkit.invariants.objections import unconfirmed_convention
from raftkit.invariants.recording.history import History
from raftkit.invariants.recording.variables import Field
from raftkit.invariants.violation import Violation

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
