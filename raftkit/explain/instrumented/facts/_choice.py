"""Puts the facts in order, the most telling first."""

from collections.abc import Iterator
from dataclasses import replace
from itertools import chain, islice

from raftkit.explain.instrumented.facts._checked import (
    checked_paths,
    connected_lives,
    lagging_paths,
    stalled_fields,
)
from raftkit.explain.instrumented.facts._last_change import FieldAt, RecordedFields, is_of_constructor
from raftkit.explain.instrumented.facts._read import read_paths
from raftkit.explain.instrumented.facts._timers import is_time, timer_fields
from raftkit.explain.instrumented.facts._unset import unset_request_fields
from raftkit.invariants.recording.history import History
from raftkit.invariants.recording.incarnation import END, Life, Place
from raftkit.invariants.recording.program import mentions
from raftkit.invariants.recording.variables import Field
from raftkit.model import Code, Failure, FieldFact
from raftkit.model.failure_kinds import Trait, has_trait, is_overdue

MOST_READ = 2
"""Fields of the shown lines that come before those of the check."""
_LATE_TIMER = ("no_election", "timer_restarted_by_old_leader")
_EARLY_TIMER = ("early_election", "split_votes")
_ROUTINE = "dead|kill|stop|shutdown|running"
"""Each loop of a Raft reads such a flag."""


def field_facts(history: History, failure: Failure, step: Place | None) -> tuple[FieldFact, ...]:
    """Return the facts for a failure that has been explained. ``step`` is where the lines of its excerpt ran."""
    if step is None and not history.recording.is_complete:
        return ()  # the fields at the time of the failure are not known
    facts = *islice(unset_request_fields(history), 1), *_last_changes(RecordedFields(history), failure, step)
    # While threads wait for each other, all fields stand still, and none of them says why.
    is_stuck = failure.explanation and failure.explanation.waits
    return tuple(replace(fact, is_background=True) for fact in facts) if is_stuck else facts


def _last_changes(fields: RecordedFields, failure: Failure, step: Place | None) -> Iterator[FieldFact]:
    shown: set[tuple[int, str]] = set()
    for field, is_tied in _fields_in_order(fields, failure, step):
        key = field.life.server, field.path
        if key not in shown and (fact := fields.find_fact(field)):
            shown.add(key)
            # A field that has never changed, or only by a restart, is the usual sign of a missing statement.
            is_unchanged = is_of_constructor(field.life, fields.writes_until(field)[-1])
            yield replace(fact, is_background=not (is_tied or is_unchanged))


def _fields_in_order(
    fields: RecordedFields, failure: Failure, step: Place | None
) -> Iterator[tuple[FieldAt, bool]]:
    """Yield each field, and whether the cause, the standstill or the shown lines tie it to the failure."""
    history = fields.history
    life, position = (step.life, _end_of_turn(step)) if step else _moment_of_failure(history, failure)
    if life is None:
        return
    read = _paths_of_excerpt(fields, failure, life) if step else []
    stalled = [*stalled_fields(history)] if has_trait(failure.kind, Trait.PROGRESS) else []
    # A test has waited in vain, and no index lags behind. So it is a leader that was missing.
    lacks_leader = is_overdue(failure.kind) and not stalled

    cause = failure.explanation.cause if failure.explanation else ""
    is_too_early = cause in _EARLY_TIMER or failure.kind == "EarlyElection"
    if is_too_early:  # it shows in the timer as it was at the step
        yield from ((field, True) for field in timer_fields(fields, life, position, read))
    elif cause in _LATE_TIMER or (lacks_leader and step is None):  # it shows in the timer at the end
        yield from ((field, True) for field in timer_fields(fields, life, END, read))
    if step is None:  # without an excerpt, what stands still is the best lead
        yield from ((field, True) for field in stalled)

    # Where no line is known, the rule of the cause says which fields matter.
    tied = lagging_paths(history, failure) + (
        checked_paths(history, failure) if cause and not failure.code else read
    )
    for field in (*_fields_at_step(fields, failure, step, (life, position), read), *stalled):
        yield field, field.path in tied


def _paths_of_excerpt(fields: RecordedFields, failure: Failure, life: Life) -> list[str]:
    """Return the fields that the shown lines read, and one that a crash may have forgotten."""
    if failure.code is None:
        return []
    read = read_paths(fields.history.program, failure.code, fields.of(life))
    log, base = (fields.history.layout.likely_path(each) for each in (Field.LOG, Field.BASE))
    crashes_in_log = log in read and has_trait(failure.kind, Trait.RAISED)
    if crashes_in_log and base in fields.of(life) and base not in read:
        # The line does not ask where the log begins.
        read.insert(read.index(log) + 1, base)
    return read


def _fields_at_step(
    fields: RecordedFields, failure: Failure, step: Place | None, moment: tuple[Life, int], read: list[str]
) -> Iterator[FieldAt]:
    """Yield the field that the cause misses, two that the shown lines read, those of the check, and then the rest."""
    history, (life, position) = fields.history, moment
    # The list that a crash has read tells even if it has never changed.
    lists = (history.layout.likely_path(variable) for variable in (Field.LOG, Field.NEXT, Field.MATCH))
    crashed_in = set(read).intersection(lists) if has_trait(failure.kind, Trait.RAISED) else set()

    def at_step(paths: list[str]) -> list[FieldAt]:
        found = (FieldAt(life, path, position, _slot_at_hand(history, path, step, failure)) for path in paths)
        telling = (field for field in found if field.path in crashed_in or _is_telling(fields, field))
        return [_before_mark(fields, field, failure.code) for field in telling]

    of_lines, of_check = at_step(read), at_step(checked_paths(history, failure))
    # ``read`` begins with the marked line's field, which the reader will ask about first.
    of_lines[1:] = sorted(of_lines[1:], key=lambda field: field not in of_check)
    # Almost each handler tests the term and the role, or the timer. These come early only if the check is about them.
    usual = {history.layout.likely_path(Field.TERM), history.layout.likely_path(Field.ROLE)}
    if not is_overdue(failure.kind):
        usual |= {path for path in read if is_time(path, fields.of(life)[path][-1])}
    early = [field for field in of_lines if field in of_check or field.path not in usual][:MOST_READ]
    yield from chain(at_step(lagging_paths(history, failure)), early, of_check, of_lines)


def _end_of_turn(step: Place) -> int:
    """Return where a step's thread next waits. A ``lastApplied++`` after the marked line still belongs to the step."""
    later = (
        at
        for at, turn in step.life.turns
        if at > step.position and (turn.thread, turn.at_ns) != (step.thread, step.at_ns)
    )
    born = step.life.born  # a constructor is one step, even if it waits
    return max(next(later, END), born.position if born else 0)


def _moment_of_failure(history: History, failure: Failure) -> tuple[Life | None, int]:
    """Without an excerpt, return the server that the cause or the check names, and the position of the cause."""
    known = failure.explanation
    servers = (known and known.servers) or failure.servers
    if not servers:
        return next(iter(connected_lives(history)), None), END
    lives = [life for life in history.lives if life.server == servers[0]]
    if known and known.cause_line and not is_overdue(failure.kind):
        for mark in (mark for life in lives for mark in life.emitted if mark.line == known.cause_line):
            return mark.life, _end_of_turn(mark)
    return lives[-1] if lives else None, END


def _slot_at_hand(history: History, path: str, step: Place | None, failure: Failure) -> int | None:
    """Of ``nextIndex``, only the element of the follower that the step deals with matters."""
    if step is None or path != history.layout.likely_path(Field.NEXT):
        return None
    slot, state = step.slot_at_hand(), step.state
    if slot is None and has_trait(failure.kind, Trait.RAISED) and state.log:
        # A loop over all followers has crashed before it could send. Show an index that the log does not have.
        for peer, index in (state.next or {}).items():
            if peer != step.server and not state.log.base < index <= state.log.last + 1:
                return peer + step.life.first_id
    return slot


def _is_telling(fields: RecordedFields, field: FieldAt) -> bool:
    """Whether a field tells of this run. ``me`` and ``dead`` do not, but a ``lastApplied`` that stays 0 does."""
    history, writes = fields.history, fields.writes_until(field)
    variable = next((each for each in Field if history.layout.likely_path(each) == field.path), None)
    if not writes or (variable is None and mentions(_ROUTINE, [field.path])):
        return False
    if fields.ever_changes(field.path):
        return True
    if variable is None:
        return is_time(field.path, writes[-1])
    if variable in (Field.BASE, Field.BASE_TERM):
        return bool(history.snapshots)
    return variable in (Field.TERM, Field.VOTE, Field.ROLE) or bool(history.trace.starts)


def _before_mark(fields: RecordedFields, field: FieldAt, code: Code | None) -> FieldAt:
    """The excerpt has the values of the marked line's own write. What it lacks is where the old value came from."""
    writes = fields.writes_until(field)
    if code is None or len(writes) < 2 or not writes[-1].stack or is_of_constructor(field.life, writes[-2]):
        return field
    if writes[-2].turn is writes[-1].turn or writes[-2].stack[:1] == writes[-1].stack[:1]:
        return field  # the change before it is of the same step or the same line, and leads nowhere else
    site = fields.history.program.sites[writes[-1].stack[0]]
    is_marked = (site.file, site.line) == (code.file, code.line)
    return field._replace(position=writes[-2].position) if is_marked else field
