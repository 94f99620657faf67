"""Recognises a leader that was deposed, and elected again, while it built a request."""

from dataclasses import replace

from raftkit.invariants.recording.incarnation import TraceMark
from raftkit.invariants.rules.requests import TERM
from raftkit.invariants.violation import Taken, Violation
from raftkit.invariants.violation_kinds import ViolationKind
from raftkit.model import BugPattern, remedies


def request_of_two_terms(violation: Violation, read_at: int) -> Violation | None:
    """Blame the term of a request instead of its wrong field, if that field was read in an earlier term.

    The field was right then. A leader that was deposed and elected again has put its new term on an old request.
    """
    step, place = violation.step, violation.step.place
    if violation.kind is not ViolationKind.WRONG_REQUEST or not isinstance(step, Taken) or step.value == TERM:
        return None
    call, term = place.sent if isinstance(place, TraceMark) else None, place.life.state_at(read_at).term
    if call is None or call.is_vote_request or not term or term >= call.term:
        return None
    return replace(
        violation,
        text=f"{violation.text}. It had read that field in term {term}",
        step=Taken(place, TERM),
        advice=remedies.BUILD_AS_LEADER,
        pattern=BugPattern.DEPOSED_LEADER_SENDS,
    )
