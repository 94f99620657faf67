"""Finds the step that a failure itself names, for when no rule has found an earlier one.

That step is an exception, a loop, a request too many, or what an oracle has convicted: an election, a commit, a
change of members, or a read.
"""

from collections.abc import Callable
from typing import NamedTuple

from raftkit.explain.watched.finding import Taken
from raftkit.explain.watched.history import History
from raftkit.explain.watched.life import END, Life, Place
from raftkit.explain.watched.lines import Program
from raftkit.explain.watched.variables import LEADER, Field, State
from raftkit.model import Failure
from raftkit.model import paper_rules as paper
from raftkit.model.failure_kinds import Trait, has_trait, rule_of
from raftkit.model.stack_text import stack_frames
from raftkit.trace import Raised, ReadEnded, RpcSent

INDEXES = "^(next|match)"
"""The fields whose last writes are shown with an exception: they are where most wrong indexes come from."""
MAJORITIES = "major|quorum|vote|match|count"
READS = "read|lease|confirm|major|quorum|commit"
CHANGES = "chang|member|config|commit"


class OwnStep(NamedTuple):
    """``about`` is a regular expression for the words of the lines that matter most."""

    step: Taken
    about: str


class _ConvictedWrite(NamedTuple):
    """The write of ``variable`` that first makes ``is_done`` true of the state and the failure's index."""

    variable: Field
    is_done: Callable[[State, int], bool]
    about: str


_ELECTION = _ConvictedWrite(Field.ROLE, lambda state, _: state.role == LEADER, MAJORITIES)
_COMMIT = _ConvictedWrite(Field.COMMIT, lambda state, index: (state.commit or 0) >= index, MAJORITIES)
_CHANGE = _ConvictedWrite(
    Field.LOG, lambda state, index: state.log is not None and state.log.term_at(index) == state.term, CHANGES
)
_WRITES = {
    paper.MAJORITY_OF_VOTES: _ELECTION,
    paper.COMMIT: _COMMIT,
    paper.COMMIT_OWN_TERM: _COMMIT,
    paper.ONE_CHANGE: _CHANGE,
    paper.COMMIT_BEFORE_CHANGE: _CHANGE,
}
"""By the rule that a leader has broken in the failure's term."""


def own_step(history: History, failure: Failure) -> OwnStep | None:
    """Return the step that is the failure itself, if the recording has it."""
    lives = [life for life in history.lives if life.server in failure.servers[:1] or not failure.servers]
    if not lives or failure.kind == "DataRace":  # which names both its lines
        return None
    if failure.kind in ("StaleRead", "ReadNotServed"):
        return _last_read(history, lives[-1])
    if has_trait(failure.kind, Trait.SAFETY) and (write := _WRITES.get(rule_of(failure.kind))):
        return _convicted_write(lives, failure, write)
    step = _last_step(history, lives[-1], failure)
    return OwnStep(step, INDEXES) if step else None


def _last_read(history: History, life: Life) -> OwnStep | None:
    ends = (each for each in reversed(history.events) if type(each) is ReadEnded)
    last = next((each for each in ends if each.server == life.server), None)
    place = next((each for each in reversed(life.emitted) if each.event is last), None)
    return OwnStep(Taken(place, is_exact=True), READS) if place else None


def _convicted_write(lives: list[Life], failure: Failure, wanted: _ConvictedWrite) -> OwnStep | None:
    index = failure.index or 0
    for change in (change for life in lives for change in life.changes):
        is_new = wanted.is_done(change.after, index) and not wanted.is_done(change.before, index)
        if is_new and failure.term is not None and change.after.term == failure.term:
            return OwnStep(Taken(change.write_of(wanted.variable)), wanted.about)
    return None


def _last_step(history: History, life: Life, failure: Failure) -> Taken | None:
    is_flood = has_trait(failure.kind, Trait.TRAFFIC) and has_trait(failure.kind, Trait.OWN_STEP)
    wanted = (
        each for each in reversed(life.emitted) if type(each.event) is (RpcSent if is_flood else Raised)
    )
    if last := next(wanted, None):
        return Taken(last, has_raised=not is_flood)
    if not has_trait(failure.kind, Trait.RAISED) and failure.kind != "BusyLoop":
        return None
    program = Program(history.recording)
    frames = (each for each in stack_frames(failure.details) if each.is_caller and not each.function)
    stack = tuple(site for each in frames if (site := program.site_at(each.file, int(each.line))) is not None)
    place = life.untraced
    if place is None or place.stack[:1] != stack[:1]:  # the process has ended before it could tell
        place = Place(life, -1, END, life.end_ns, len(history.events), stack)
    return Taken(place, has_raised=True) if stack else None
