"""Finds the step that a failure itself names, for when no rule has found an earlier one.

That step is an exception, a loop, a request too many, or what an oracle has convicted: an election, a commit, a
membership change, or a read.
"""

from collections.abc import Callable
from dataclasses import replace
from typing import NamedTuple

from raftkit.explain.from_trace.applying import FOREIGN_SNAPSHOT
from raftkit.explain.instrumented.lines.related_statements import find_half_move
from raftkit.explain.unwritten import NO_ENTRIES
from raftkit.invariants.recording.execution import Execution
from raftkit.invariants.recording.history import History
from raftkit.invariants.recording.incarnation import END, Life, Place, TraceMark
from raftkit.invariants.recording.log import CANDIDATE, LEADER, Field, State
from raftkit.invariants.rules.requests import ENTRIES, PREV_TERM, TERM
from raftkit.invariants.violation import Flaw, Omitted, Taken, Violation
from raftkit.invariants.violation_kinds import ViolationKind
from raftkit.invariants.witnesses.contradictions import find_contradiction
from raftkit.model import BugPattern, Explanation, Failure, remedies
from raftkit.model import paper_rules as paper
from raftkit.model.failure_kinds import Trait, has_trait, rule_of
from raftkit.model.stack_text import first_stack
from raftkit.trace import Raised, ReadEnded, RpcSent, SnapshotApplied
from raftkit.trace.known_log import log_before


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
_REPEATS = ("repeated_exchange", "slow_backing_up", "refusals_repeat")
_DUE: dict[str, tuple[tuple[Field, ...], str]] = {
    "majority_ignored": ((Field.COMMIT,), ""),
    "win_ignored": ((Field.ROLE,), "lead"),
    "term_ignored": ((Field.TERM,), ""),
}
"""By the cause from the trace: what a message should have changed, and to which value, as in ``Omitted``."""


def own_step(history: History, failure: Failure) -> Taken | Omitted | None:
    """Return the step that is the failure itself, if the recording has it."""
    lives = [life for life in history.lives if life.server in failure.servers[:1] or not failure.servers]
    if not lives or failure.kind == "DataRace":  # the report of a race names both its lines itself
        return None
    if failure.kind in ("StaleRead", "ReadNotServed"):
        return _last_read(history, lives[-1])
    if failure.kind == "ReadNeverEnds" and (wait := _waiting_read(history, lives[-1], failure)):
        return wait
    if wanted := _write_convicted_by(failure):
        return _convicted_write(lives, failure, wanted)
    return _last_step(history, lives[-1], failure) or _step_of_cause(history, failure)


def _write_convicted_by(failure: Failure) -> _ConvictedWrite | None:
    """Return which write a failure of this kind is about: an election, a commit, or a membership change."""
    return _WRITES.get(rule_of(failure.kind)) if has_trait(failure.kind, Trait.SAFETY) else None


def _step_of_cause(history: History, failure: Failure) -> Taken | Omitted | None:
    """Return the statement behind the cause that the trace has given: mostly the one that sent the wrong message."""
    known = failure.explanation
    if known is None or not known.cause:
        return None
    if known.cause == NO_ENTRIES:
        return _entries_of_last_request(history)
    place = _emitted_at(history, known.cause_line)
    if not known.servers:
        return None
    if known.cause == FOREIGN_SNAPSHOT and place:
        return _source_of_snapshot(history, place)
    if known.cause == "wrong_request" and place and _has_wrong_prev_term(history, place):
        return Taken(place, PREV_TERM)
    # The trace proves that this message is wrong, but no rule says by which value or decision.
    return Taken(place, flaw=Flaw.UNKNOWN) if place else _missing_step(history, known)


def _missing_step(history: History, known: Explanation) -> Taken | Omitted | None:
    """Return the step that a server has left out, where no statement has caused the event of the cause."""
    lives = [life for life in history.lives if life.server in known.servers]
    got = next((mark for life in lives for mark in life.received if mark.line == known.cause_line), None)
    if got and known.cause == "win_ignored" and got.state.role != CANDIDATE:
        # It is right not to count votes. The role belongs where the server has begun its election.
        begun = got.life.last_write(Field.TERM, got.position)
        if begun and got.life.is_unchanged(Field.ROLE, got.position) and Field.ROLE in history.layout.paths:
            return Taken(begun, flaw=Flaw.MISSING)
    if got and known.cause in _DUE:
        return Omitted(got, *_DUE[known.cause])
    moves = (find_half_move(history, life.received[-1]) for life in reversed(lives) if life.received)
    if move := next(filter(None, moves), None):
        return Taken(move, flaw=Flaw.MISSING)
    return _last_exchange(lives, known.servers) if known.cause in _REPEATS else None


def _last_exchange(lives: list[Life], servers: tuple[int, ...]) -> Omitted | None:
    """Return what a leader did about the last reply of a follower, to which it sends the same again and again."""
    replies = (
        got for life in lives for got in life.received if got.answered and got.answered.target in servers
    )
    last = max(replies, key=lambda got: got.position, default=None)
    return Omitted(last, "") if last else None


def _source_of_snapshot(history: History, applied: Place) -> Taken:
    """Follow the bytes of a snapshot back to the request that has brought them."""
    event = history.events[applied.line - 1]
    size, index = (event.bytes or 0, event.index) if type(event) is SnapshotApplied else (0, None)
    for mark in reversed(history.emitted):
        call = mark.sent
        if not (call and call.is_snapshot and mark.position < applied.position):
            continue
        if (call.target, call.last_index) == (applied.server, index) and 0 < size <= call.request.bytes:
            return Taken(mark, "^(data|snapshot(data)?)$", flaw=Flaw.UNKNOWN)
    return Taken(applied, "^snapshot$", flaw=Flaw.UNKNOWN)


def _has_wrong_prev_term(history: History, sent: Place) -> bool:
    """Whether the trace alone proves this field of a request wrong. That helps where the log cannot be read."""
    request = history.events[sent.line - 1]
    found = find_contradiction(history.trace, request, log_before(history.trace, sent.server, request))
    return bool(found and found.wrong_field) and sent.state.log is None


def _entries_of_last_request(history: History) -> Taken | None:
    """Show the entries of the run's last request, for a leader that never sends any."""
    return next(
        (Taken(mark, ENTRIES, Flaw.UNKNOWN) for mark in reversed(history.emitted) if mark.shows(RpcSent)),
        None,
    )


def _emitted_at(history: History, line: int | None) -> Place | None:
    """Return the place whose statement has caused a line of the trace."""
    return next((mark for mark in history.emitted if mark.line == line and mark.stack), None)


def _waiting_read(history: History, life: Life, failure: Failure) -> Taken | None:
    """Return the statement at which a server's read that never ends is waiting."""
    step = _stopped(history, life, failure)
    return replace(step, flaw=Flaw.WAIT) if step else None


def _last_read(history: History, life: Life) -> Taken | None:
    """Return the statement that gave the result of a server's last read."""
    ends = (each for each in reversed(history.events) if type(each) is ReadEnded)
    last = next((each for each in ends if each.server == life.server), None)
    place = next((each for each in reversed(life.emitted) if each.event is last), None)
    return Taken(place, flaw=Flaw.RESULT) if place else None


def _convicted_write(lives: list[Life], failure: Failure, wanted: _ConvictedWrite) -> Taken | None:
    """Return the last write in the failure's term by which the server took the convicted step, such as winning."""
    index = failure.index or 0
    for change in reversed([change for life in lives for change in life.changes]):
        is_new = wanted.is_done(change.after, index) and not wanted.is_done(change.before, index)
        if is_new and failure.term is not None and change.after.term in (failure.term, None):
            return Taken(change.write_of(wanted.variable), flaw=Flaw.UNKNOWN)
    return None


def _last_step(history: History, life: Life, failure: Failure) -> Taken | None:
    """Return the last thing that a server did, if that is the failure: a request too many, a crash, a loop, a wait."""
    is_flood = has_trait(failure.kind, Trait.TRAFFIC) and has_trait(failure.kind, Trait.OWN_STEP)
    kind = RpcSent if is_flood else Raised
    if last := next((mark for mark in reversed(life.emitted) if mark.shows(kind)), None):
        return Taken(last, flaw=Flaw.UNKNOWN) if is_flood else _crash(history, last, failure)
    if not (has_trait(failure.kind, Trait.RAISED) or failure.kind in ("BusyLoop", "Deadlock")):
        return None
    step = _stopped(history, life, failure)
    return replace(step, flaw=Flaw.WAIT) if step and failure.kind == "Deadlock" else step


def _crash(history: History, raised: Place, failure: Failure) -> Taken:
    """Return the step of an exception, in the thread that really raised it."""
    ran = Execution(history.recording, raised.life).recent(raised, None)
    if ran and all(statement.thread != raised.thread for statement in ran):
        raised = replace(raised, thread=ran[0].thread)  # an event loop reports the exception of its task
    frames = _own_frames(history, failure)
    if ended := _end_of_named_function(history, raised.life, frames):
        return ended
    if frames and frames[0][1] > history.program.sites[frames[0][0]].last_line:
        # The line is no statement, but the head of an ``except``, say. So the recorded stack begins with its caller.
        raised = replace(raised, stack=tuple(site for site, _ in frames))
    return Taken(raised, flaw=Flaw.CRASH, lines=tuple(frames))


def _end_of_named_function(history: History, life: Life, frames: list[tuple[int, int]]) -> Taken | None:
    """Return where a function has ended, if the failure names only its head, as for a handler without a reply."""
    program, execution = history.program, Execution(history.recording, life)
    heads = [(program.sites[site].file, line) for site, line in frames[:1]]
    names = [name for name, file, line in program.declarations if (file, line) in heads]
    ran = [each for each in execution.last_statements() if each.site.function in names] if names else []
    return Taken(execution.place_of(ran[-1]), flaw=Flaw.MISSING) if ran and len(frames) == 1 else None


def _own_frames(history: History, failure: Failure) -> list[tuple[int, int]]:
    """Site and line of each frame in the failure's first stack, from the inside."""
    frames = first_stack(failure.details, failure.thread_lines)
    sites = ((history.program.site_at(each.file, int(each.line)), int(each.line)) for each in frames)
    return [(site, line) for site, line in sites if site is not None and site not in history.recording.asides]


def _stopped(history: History, life: Life, failure: Failure) -> Taken | None:
    """Return where a server has stopped, going by the stack in the failure's text."""
    if not (frames := _own_frames(history, failure)):
        return None
    if ended := _end_of_named_function(history, life, frames):
        return ended
    place, stack = life.untraced, tuple(site for site, _ in frames)
    if place is None or place.stack[:1] != stack[:1]:  # the process has ended before it could tell
        place = Place(life, -1, END, life.end_ns, len(history.events), stack)
    return Taken(place, flaw=Flaw.CRASH, lines=tuple(frames))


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
