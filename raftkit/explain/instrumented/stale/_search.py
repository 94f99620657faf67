"""Finds the read that a violation relies on, and that another thread has made outdated."""

from collections.abc import Iterator
from dataclasses import dataclass
from itertools import pairwise, takewhile
from typing import NamedTuple

from raftkit.explain.instrumented.lines import Origin, origin_of
from raftkit.explain.instrumented.lines.flow import Flow, ValueUse
from raftkit.invariants.recording.field_values import FieldWrite, name_in_source
from raftkit.invariants.recording.history import History
from raftkit.invariants.recording.incarnation import Write
from raftkit.invariants.recording.log import OF_THE_LOG, Entries, Field
from raftkit.invariants.recording.records import SiteKind
from raftkit.invariants.violation import Flaw, Omitted, Taken, Violation
from raftkit.model import paper_rules as paper

CALLERS = 8
"""How far up a check is looked for. A ticker tests its role up to five calls above the getter of a request's field."""
_IN_ANY_ROLE = (paper.ORDER, paper.SNAPSHOT, paper.PERSISTENCE)
"""A new term makes no step of applying, compacting or saving wrong."""
_DECIDED_BY = {
    paper.ONE_VOTE: (Field.VOTE,),
    paper.UP_TO_DATE: OF_THE_LOG,
    paper.LOG_MATCHING: OF_THE_LOG,
    paper.SNAPSHOT: (Field.BASE, Field.COMMIT, Field.APPLIED),
}
"""The variables that a rule is about, besides the inputs of its kind."""


class FieldRead(NamedTuple):
    """A statement on the way to a step reads a field.

    Attributes:
        use: The statement that names the field, such as ``return rf.role == leader``.
        shown: The one that has asked for it, such as ``if rf.isLeader()``. It may be ``use``.
        is_check: Whether the value has let the step run. Otherwise, the step computes with it.
    """

    name: str
    use: ValueUse
    shown: ValueUse
    is_check: bool

    @property
    def position(self) -> int:
        return self.use.statement.position


class OutdatedRead(NamedTuple):
    """A read, and the first write by which another thread has changed that field afterwards."""

    read: FieldRead
    path: str
    write: FieldWrite


@dataclass(frozen=True, slots=True)
class StaleRead:
    """A statement that has read fields which were outdated when a step relied on them.

    Attributes:
        acts: The statement of that step, then the calls that led there.
        fields: One for each field, the most telling first.
    """

    origin: Origin
    acts: list[ValueUse]
    fields: list[OutdatedRead]


def find_stale_read(history: History, origin: Origin, violation: Violation | None) -> StaleRead | None:
    """Return the outdated read behind the step of a step; or, without a step, behind the failure's own step."""
    if not _may_come_from_a_gap(origin, violation):
        return None
    if violation and isinstance(violation.step, Omitted):
        return _before_missing_write(history, violation, violation.step)
    return _find_before(history, origin, violation)


def _find_before(
    history: History, origin: Origin, violation: Violation | None, names: set[str] | None = None
) -> StaleRead | None:
    """Return the outdated read behind a statement; with ``names``, only one of these fields."""
    acts = origin.flow.callers(origin.act, CALLERS)
    reads = [read for read in _reads(origin.flow, acts) if names is None or read.name in names]
    if violation and (got := origin.step.place.message_at_hand()):
        # All that was read before an RPC is old when the reply comes. The rules know which test a reply must pass.
        reads = [read for read in reads if read.position > got.position]
    reads = _without_checks_before_rpc(origin, acts, reads)
    changes = _changes_by_others(history, origin, acts, violation)
    fields = _outdated_that_matter(history, origin, violation, changes, reads)
    of_one_statement = [each for each in fields if each.read.shown.site == fields[0].read.shown.site]
    return StaleRead(origin, acts, of_one_statement) if fields else None


def _before_missing_write(history: History, violation: Violation, missing: Omitted) -> StaleRead | None:
    """Return the outdated check by which a thread thought that it need not set a field.

    It has seen that it is a candidate, and raises the term without setting the role. But it has won meanwhile.
    The gap lies before the write that it has made, wherever the missing one belongs.
    """
    made = (
        origin_of(history, Taken(missing.place, flaw=Flaw.EXACT))
        if isinstance(missing.place, Write)
        else None
    )
    return _find_before(history, made, violation, {*map(history.name, missing.variables)}) if made else None


def _without_checks_before_rpc(
    origin: Origin, acts: list[ValueUse], reads: list[FieldRead]
) -> list[FieldRead]:
    """Leave out the checks that have led to an RPC, if the step's thread was only started for its reply.

    A loop of heartbeats does not rely on what was read for the election that started it.
    """
    place = origin.step.place
    starts = {
        act.statement.thread: act.statement.position for act in acts if act.statement.thread != place.thread
    }
    replies = (got.position for got in place.life.received if got.position < starts.get(got.thread, 0))
    replied_at = max(replies, default=0)
    return [read for read in reads if not read.is_check or read.position > replied_at]


def _may_come_from_a_gap(origin: Origin, violation: Violation | None) -> bool:
    """Whether a step is wrong by itself, so that a single unlucky gap can explain it."""
    if violation:
        return (
            violation.delay_ns is None
        )  # a standstill takes many such steps, and a gap is hit only now and then
    # A wait, or one request of a flood, is not wrong by itself.
    return origin.step.flaw is Flaw.CRASH or isinstance(origin.step.place, Write)


def _outdated_that_matter(
    history: History,
    origin: Origin,
    violation: Violation | None,
    changes: dict[str, list[FieldWrite]],
    reads: list[FieldRead],
) -> list[OutdatedRead]:
    """Return the outdated reads that bear on a step, those of the broken rule first.

    Many fields change whenever a lock is free. A read counts if the broken rule is about its field; or if another
    thread has since changed what the step overwrites. For a crash, only the fields count that it has crashed on.
    """
    touched = _touched_paths(history, origin)
    if origin.step.flaw is Flaw.CRASH:
        outdated = filter(None, (_find_outdated(path, changes.get(path, []), reads) for path in touched))
        # A check was meant to prevent the crash. Another input may only be a neighbouring field of the same request.
        return sorted(outdated, key=lambda each: not each.read.is_check)
    disturbed_at = max((changes[path][-1].position for path in touched if changes.get(path)), default=0)
    ruled = _ruled_paths(history, violation)
    paths = dict.fromkeys([*ruled, *touched, *history.layout.paths.values()])
    outdated = filter(None, (_find_outdated(path, changes.get(path, []), reads) for path in paths))
    return [each for each in outdated if each.path in ruled or each.read.position < disturbed_at]


def _ruled_paths(history: History, violation: Violation | None) -> list[str]:
    """Return the fields on which it depends whether the paper allows a step."""
    variables = [] if violation and violation.kind.rule in _IN_ANY_ROLE else [Field.TERM, Field.ROLE]
    if violation:
        variables += [each for each in violation.kind.inputs if isinstance(each, Field)]
        variables += _DECIDED_BY.get(violation.kind.rule, ())
    return [history.layout.paths[each] for each in variables if each in history.layout.paths]


def _touched_paths(history: History, origin: Origin) -> list[str]:
    """Return the field that a step writes, or those that its crash depends on."""
    if isinstance(place := origin.step.place, Write):
        return [history.layout.paths[place.variable]]
    paths = history.writes_of(place.life) if origin.step.flaw is Flaw.CRASH else ()
    return [path for path in paths if name_in_source(path) in origin.inputs]


def _changes_by_others(
    history: History, origin: Origin, acts: list[ValueUse], violation: Violation | None
) -> dict[str, list[FieldWrite]]:
    """Return by path the writes before a step, of the threads that have no part in it."""
    place, threads = origin.step.place, {act.statement.thread for act in acts}
    acted_at = min(acts[0].statement.position, place.position)
    # What was read of a log stays true when the log grows, unless the step cuts the log or votes by its end.
    minds_growth = isinstance(place, Write) or bool(violation and violation.kind.rule is paper.UP_TO_DATE)
    per_follower = {history.layout.paths.get(each) for each in (Field.NEXT, Field.MATCH)}
    return {
        path: [
            write
            for before, write in pairwise(writes)
            if write.position < acted_at and write.turn.thread not in threads
            if minds_growth or not _has_grown(before, write)
            if path not in per_follower or _is_of_own_follower(origin, path, before, write)
        ]
        for path, writes in history.writes_of(place.life).items()
    }


def _is_of_own_follower(origin: Origin, path: str, before: FieldWrite, write: FieldWrite) -> bool:
    """Whether a write has changed the element that a step deals with: ``nextIndex[2]`` is nothing to S1's sender."""
    old, new, place = before.value, write.value, origin.step.place
    if not (isinstance(old, dict) and isinstance(new, dict)):
        return True
    changed = {slot: value for slot, value in new.items() if old.get(slot) != value}
    if (slot := place.slot_at_hand()) is not None:
        return slot in changed
    # No message names the follower yet, so the thread must have seen the new value.
    later = takewhile(lambda each: each.position > write.position, origin.flow.earlier)
    seen = {value for each in later if name_in_source(path) in each.site.reads for _, value in each.values}
    return not seen.isdisjoint(changed.values())


def _has_grown(before: FieldWrite, write: FieldWrite) -> bool:
    old, new = before.value or Entries(), write.value
    return isinstance(old, Entries) and isinstance(new, Entries) and new.continues(old)


def _reads(flow: Flow, acts: list[ValueUse]) -> Iterator[FieldRead]:
    """Yield what the conditions on the way to a step have read, and what its own value has come from."""
    tests = [test for act in acts for test in (*flow.conditions(act), *flow.guards(act))]
    for root in (*tests, acts[0]):
        for use in _with_sources(flow, root):
            fields = flow.program.fields_in(use.site, use.syntax)
            for name in (each.field for each in fields if each.field in use.reads):
                yield FieldRead(name, use, _asking(flow, use), root is not acts[0])


def _asking(flow: Flow, use: ValueUse) -> ValueUse:
    """Return the statement that tests or keeps a value. A getter's own line says little."""
    callers = flow.callers(use, CALLERS)
    return next((each for each in callers if each.site.kind is not SiteKind.RETURN), use)


def _with_sources(flow: Flow, use: ValueUse) -> Iterator[ValueUse]:
    """Yield a statement and all that it depends on. A helper's ``return true`` depends on the tests before it."""
    yield use
    for _, source in flow.sources(use):
        yield source
        if source.site.kind is SiteKind.RETURN:
            yield from (*flow.conditions(source), *flow.guards(source))


def _find_outdated(path: str, changes: list[FieldWrite], reads: list[FieldRead]) -> OutdatedRead | None:
    """Return the last read of a field before a change, unless a check has seen the new value. Checks come first."""
    own = [each for each in reads if each.name == name_in_source(path)]
    checked_at = max((each.position for each in own if each.is_check), default=0)
    for read in sorted(own, key=lambda each: (each.is_check, each.position), reverse=True):
        if write := next((each for each in changes if each.position > max(read.position, checked_at)), None):
            return OutdatedRead(read, path, write)
    return None
