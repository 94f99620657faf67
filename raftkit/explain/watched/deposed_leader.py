"""Two effects by which a leader is known that was deposed while it built a request."""

from collections.abc import Collection
from dataclasses import replace

from raftkit.field_rules.breaches import Breach
from raftkit.field_rules.recording.history import History
from raftkit.field_rules.recording.life import Place, TraceMark
from raftkit.field_rules.recording.variables import CANDIDATE, FOLLOWER, Field
from raftkit.field_rules.rules.elections import last_promotion
from raftkit.field_rules.rules.requests import TERM
from raftkit.field_rules.wrong_step import Taken, WrongStep
from raftkit.model import BugPattern, remedies


def builds_request_when_deposed(history: History, place: Place, inputs: Collection[str]) -> bool:
    """Whether a former leader uses a next index in a thread that handles no reply, and so is about to send.

    The new leader may have cut its log meanwhile. Then the thread crashes before it can send with the new term.
    """
    is_deposed = place.state.role in (FOLLOWER, CANDIDATE) and last_promotion(place) is not None
    return is_deposed and history.name(Field.NEXT) in inputs and place.message_at_hand() is None


def request_of_two_terms(finding: WrongStep, read_at: int) -> WrongStep | None:
    """Blame the term of a request instead of its wrong field, if that field was read in an earlier term.

    The field was right then. A leader that was deposed and elected again has put its new term on an old request.
    """
    step, place = finding.step, finding.step.place
    if finding.breach is not Breach.WRONG_REQUEST or not isinstance(step, Taken) or step.value == TERM:
        return None
    call, term = place.sent if isinstance(place, TraceMark) else None, place.life.state_at(read_at).term
    if call is None or call.is_vote_request or not term or term >= call.term:
        return None
    return replace(
        finding,
        text=f"{finding.text}. It had read that field in term {term}",
        step=Taken(place, TERM),
        advice=remedies.BUILD_AS_LEADER,
        pattern=BugPattern.DEPOSED_LEADER_SENDS,
    )
