"""The messages that led to a violation. The story that the trace alone gives may begin long after that step."""

from heapq import merge

from raftkit.explain.moments._servers import steps_of
from raftkit.invariants.recording.history import History
from raftkit.invariants.recording.incarnation import Place, TraceMark, Write
from raftkit.invariants.violation import Omitted, Taken
from raftkit.model import MS, ExplanationStep, Failure

USUAL_WAY_NS = 5 * MS
"""A request that arrives within this time is not late, so its sending says all."""


def story_of_step(failure: Failure, history: History, step: Taken | Omitted) -> list[ExplanationStep]:
    """Return the failure's story, with the call behind a violation and the one behind the value that it concerns.

    For a deleted entry, those are the request that cut the log and the request that had brought the entry.
    """
    told = _moments_still_relevant(failure, history, step.place.server)
    told_lines = {moment.line for moment in told}
    marks = (mark for place in (step.place, *_earlier_writes(step)) for mark in marks_of_call(history, place))
    events = (
        mark.event for mark in marks if mark.line not in told_lines and _is_telling(mark, step.place.server)
    )
    return [*merge(told, steps_of(history.trace, events), key=lambda moment: moment.line)]


def marks_of_call(history: History, place: Place) -> list[TraceMark]:
    """Return the events, up to a step, of the call that its thread was handling."""
    got = place if place in place.life.received else place.message_at_hand()
    call = got.call if isinstance(got, TraceMark) else None
    marks = (*history.emitted, *history.received) if call else ()
    return [mark for mark in marks if mark.call is call and mark.at_ns <= place.at_ns]


def _earlier_writes(step: Taken | Omitted) -> list[Write]:
    """Return the writes of the values that a step has replaced, or should have replaced."""
    place = step.place
    written = (place.variable,) if isinstance(place, Write) else ()
    variables = step.variables if isinstance(step, Omitted) else written
    return [*filter(None, (place.life.last_write(each, place.position - 1) for each in variables))]


def _is_telling(mark: TraceMark, server: int) -> bool:
    """Whether an event adds to the story. An arrival does for a late request, and for a reply to this server."""
    if call := mark.delivered:
        return mark.at_ns - call.sent_ns > USUAL_WAY_NS
    return mark.answered is None or mark.server == server


def _moments_still_relevant(failure: Failure, history: History, server: int) -> list[ExplanationStep]:
    """Return the story so far. If it has blamed a server that the check does not name, drop that server's messages."""
    known = failure.explanation
    if known is None:
        return []
    blamed_instead = set(known.servers[:1]) - {server, *failure.servers}

    def is_relevant(moment: ExplanationStep) -> bool:
        call = history.trace.call_of(history.events[moment.line - 1]) if moment.line else None
        ends = {call.source, call.target} if call else set()
        return server in ends or ends.isdisjoint(blamed_instead)

    return [*filter(is_relevant, known.moments)]
