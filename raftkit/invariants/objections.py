"""On which conventions of messages each kind of violation rests; see ``raftkit/trace/conventions.py``."""

from raftkit.invariants.recording.history import History
from raftkit.invariants.violation import Violation
from raftkit.invariants.violation_kinds import ViolationKind
from raftkit.trace.conventions import Convention, Subject, is_confirmed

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
