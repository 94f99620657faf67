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


def deposed_text(history: History, crash: Place, inputs: Collection[str]) -> str:
    """Say that a former leader has used a next index beyond its log, which the new leader has cut; else nothing.

    A thread that handles no reply is about to send. It crashes before it can send with the new term.
    """
    state, name = crash.state, history.name(Field.NEXT)
    is_deposed = state.role in (FOLLOWER, CANDIDATE) and last_promotion(crash) is not None
    if not is_deposed or name not in inputs or crash.message_at_hand() or state.log is None:
        return ""
    cut = crash.life.last_write(Field.LOG, crash.position)
    is_beyond = any(index > state.log.last + 1 for index in (state.next or {}).values())
    if cut is None or history.leads(cut) or not is_beyond:
        return ""
    return (
        f"{crash.who} used {name} {crash.when}, as a {state.role} of term {state.term}. "
        f"It had set that as the leader, and its log now ends at index {state.log.last}"
    )


def request_of_two_terms(wrong: WrongStep, read_at: int) -> WrongStep | None:
    """Blame the term of a request instead of its wrong field, if that field was read in an earlier term.

    The field was right then. A leader that was deposed and elected again has put its new term on an old request.
    """
    step, place = wrong.step, wrong.step.place
    if wrong.breach is not Breach.WRONG_REQUEST or not isinstance(step, Taken) or step.value == TERM:
        return None
    call, term = place.sent if isinstance(place, TraceMark) else None, place.life.state_at(read_at).term
    if call is None or call.is_vote_request or not term or term >= call.term:
        return None
    return replace(
        wrong,
        text=f"{wrong.text}. It had read that field in term {term}",
        step=Taken(place, TERM),
        advice=remedies.BUILD_AS_LEADER,
        pattern=BugPattern.DEPOSED_LEADER_SENDS,
    )
