"""Finds the step that a failure itself names, for when no rule has found an earlier one.

That step is an exception, a loop, a request too many, or what an oracle has convicted: an election, a commit, a
change of members, or a read.
"""

from collections.abc import Callable
from dataclasses import replace
from typing import NamedTuple

from raftkit.explain.unwritten import NO_ENTRIES
from raftkit.explain.watched.finding import Flaw, Taken
from raftkit.explain.watched.history import History
from raftkit.explain.watched.life import END, Life, Place
from raftkit.explain.watched.lines.execution import Execution
from raftkit.explain.watched.program import mentions
from raftkit.explain.watched.rules.requests import ENTRIES
from raftkit.explain.watched.variables import LEADER, Field, State
from raftkit.model import Failure
from raftkit.model import paper_rules as paper
from raftkit.model.failure_kinds import Trait, has_trait, rule_of
from raftkit.model.stack_text import stack_frames
from raftkit.trace import Raised, ReadEnded, RpcSent

SHORT_TIMEOUT = "short_timeout"
DRAWS = "^(uniform|random|randint|randrange|intn|int(31|63)n?|float64)$"
"""Python's and Go's functions for random numbers."""


class _ConvictedWrite(NamedTuple):
    """The write of ``variable`` that first makes ``is_done`` true of the state and the failure's index."""

    variable: Field
    is_done: Callable[[State, int], bool]


_ELECTION = _ConvictedWrite(Field.ROLE, lambda state, _: state.role == LEADER)
_COMMIT = _ConvictedWrite(Field.COMMIT, lambda state, index: (state.commit or 0) >= index)
_CHANGE = _ConvictedWrite(
    Field.LOG, lambda state, index: state.log is not None and state.log.term_at(index) == state.term
)
_WRITES = {
    paper.MAJORITY_OF_VOTES: _ELECTION,
    paper.COMMIT: _COMMIT,
    paper.COMMIT_OWN_TERM: _COMMIT,
    paper.ONE_CHANGE: _CHANGE,
    paper.COMMIT_BEFORE_CHANGE: _CHANGE,
}
"""By the rule that a leader has broken in the failure's term."""


def own_step(history: History, failure: Failure) -> Taken | None:
    """Return the step that is the failure itself, if the recording has it."""
    lives = [life for life in history.lives if life.server in failure.servers[:1] or not failure.servers]
    if not lives or failure.kind == "DataRace":  # which names both its lines
        return None
    if failure.kind in ("StaleRead", "ReadNotServed"):
        return _last_read(history, lives[-1])
    if has_trait(failure.kind, Trait.SAFETY) and (write := _WRITES.get(rule_of(failure.kind))):
        return _convicted_write(lives, failure, write)
    if failure.kind == "UnexpectedLeader":
        return _convicted_write(lives, failure, _ELECTION)
    step = _last_step(history, lives[-1], failure)
    return step or _step_of_cause(history, failure)


def _step_of_cause(history: History, failure: Failure) -> Taken | None:
    """The statement that caused the event which the trace has proved wrong, or else the one at which a thread waits."""
    known = failure.explanation
    if known and known.cause == NO_ENTRIES:
        sent = (each for each in reversed(history.emitted) if type(each.event) is RpcSent)
        return next((Taken(each, ENTRIES) for each in sent), None)
    if known is None or not known.cause:
        return None
    place = next((each for each in history.emitted if each.line == known.cause_line and each.stack), None)
    if known.cause == SHORT_TIMEOUT and place and (drawn := _drawn_timeout(history, place)):
        return drawn
    life = next((each for each in reversed(history.lives) if each.server in known.servers[:1]), None)
    if life and failure.kind == "ReadNeverEnds" and (step := _stopped(history, life, failure)):
        return replace(step, flaw=Flaw.WAIT)
    # The trace proves that this message is wrong, but no rule says by which value or decision.
    return Taken(place, flaw=Flaw.UNKNOWN) if place and known.servers else None


def _drawn_timeout(history: History, place: Place) -> Taken | None:
    """The last statement of a server that has drawn a random number: a Raft does that only for its timeouts."""
    execution = Execution(history.recording, place.life)
    drawn = next((each for each in execution.recent(place, None) if mentions(DRAWS, each.site.calls)), None)
    return Taken(execution.place_of(drawn), flaw=Flaw.UNKNOWN) if drawn else None


def _last_read(history: History, life: Life) -> Taken | None:
    ends = (each for each in reversed(history.events) if type(each) is ReadEnded)
    last = next((each for each in ends if each.server == life.server), None)
    place = next((each for each in reversed(life.emitted) if each.event is last), None)
    return Taken(place, flaw=Flaw.RESULT) if place else None


def _convicted_write(lives: list[Life], failure: Failure, wanted: _ConvictedWrite) -> Taken | None:
    index = failure.index or 0
    for change in reversed([change for life in lives for change in life.changes]):
        is_new = wanted.is_done(change.after, index) and not wanted.is_done(change.before, index)
        if is_new and failure.term is not None and change.after.term in (failure.term, None):
            return Taken(change.write_of(wanted.variable), flaw=Flaw.UNKNOWN)
    return None


def _last_step(history: History, life: Life, failure: Failure) -> Taken | None:
    is_flood = has_trait(failure.kind, Trait.TRAFFIC) and has_trait(failure.kind, Trait.OWN_STEP)
    wanted = (
        each for each in reversed(life.emitted) if type(each.event) is (RpcSent if is_flood else Raised)
    )
    if last := next(wanted, None):
        lines = tuple(_own_frames(history, failure))
        ran = Execution(history.recording, life).recent(last, None)
        if ran and not is_flood and all(each.thread != last.thread for each in ran):
            last = replace(last, thread=ran[0].thread)  # an event loop reports the exception of its task
        return Taken(last, flaw=Flaw.UNKNOWN) if is_flood else Taken(last, flaw=Flaw.CRASH, lines=lines)
    is_stopped = has_trait(failure.kind, Trait.RAISED) or failure.kind in ("BusyLoop", "Deadlock")
    step = _stopped(history, life, failure) if is_stopped else None
    return replace(step, flaw=Flaw.WAIT) if step and failure.kind == "Deadlock" else step


def _own_frames(history: History, failure: Failure) -> list[tuple[int, int]]:
    """Site and line of each frame in the failure's first stack, from the inside."""
    found: list[tuple[int, int]] = []
    for frame in stack_frames(failure.details, failure.thread_lines):
        if frame.thread > 1 or not frame.is_caller:
            break
        if (site := history.program.site_at(frame.file, int(frame.line))) is not None:
            found.insert(0 if frame.function else len(found), (site, int(frame.line)))
    return found


def _stopped(history: History, life: Life, failure: Failure) -> Taken | None:
    if not (frames := _own_frames(history, failure)):
        return None
    place, stack = life.untraced, tuple(site for site, _ in frames)
    if place is None or place.stack[:1] != stack[:1]:  # the process has ended before it could tell
        place = Place(life, -1, END, life.end_ns, len(history.events), stack)
    return Taken(place, flaw=Flaw.CRASH, lines=tuple(frames))
