"""The service gets every committed entry once and in order, or a snapshot in its place (Figure 2, all servers)."""

from bisect import bisect_right
from collections.abc import Iterator
from dataclasses import replace
from itertools import pairwise

from raftkit.invariants.recording.execution import Execution
from raftkit.invariants.recording.history import SNAPSHOT, History
from raftkit.invariants.recording.incarnation import END, Life, Place, TraceMark, Write, Writes
from raftkit.invariants.recording.log import Field
from raftkit.invariants.recording.program import Program, mentions
from raftkit.invariants.rule import Certainty, RunSort, rule
from raftkit.invariants.texts import skipped_no_op_text
from raftkit.invariants.violation import Flaw, Omitted, Taken, Violation
from raftkit.invariants.violation_kinds import APPLYING, ViolationKind
from raftkit.model import remedies
from raftkit.trace import Applied, SnapshotApplied, SnapshotTaken
from raftkit.trace.calls import PaperCall


def given_to_service(life: Life) -> Iterator[tuple[TraceMark, Applied | SnapshotApplied]]:
    """Yield the entries and the snapshots that a server hands to its service."""
    return ((mark, mark.event) for mark in life.emitted if isinstance(mark.event, (Applied, SnapshotApplied)))


@rule(Field.TERM, not_with=RunSort.SERVICE, certainty=Certainty.HINT)
def wrong_applies(history: History) -> Iterator[Violation]:
    """Yield the entries that a service gets out of order, uncommitted or altered, and snapshots that set it back."""
    is_commit_field_late = any(
        _applies_before_raising_commit(*each) for life in history.lives for each in given_to_service(life)
    )
    snapshot_ends = _snapshot_ends(history)
    for life in history.lives:
        reached = history.restored(life)  # the last index that the service has
        snapshot = life.born if reached else None  # where it got a snapshot, if that is the last that it got
        previous = life.born.event if life.born else None
        for place, event in given_to_service(life):
            # A recording may miss a send, such as one in a ``select``. The trace has them all.
            between = history.trace.of(life.server, previous, event)
            if missed := [each for each in between if isinstance(each, (Applied, SnapshotApplied))]:
                reached, snapshot = missed[-1].index, None
            previous = event
            if isinstance(event, SnapshotApplied):
                if event.index not in snapshot_ends and (request := _last_snapshot_request(place)):
                    yield _wrong_snapshot_index(history, place, event.index, request)
                elif event.index < reached:
                    yield _snapshot_went_back(history, place, event.index, reached)
            elif event.index != reached + 1:
                for wrong in _out_of_order(history, place, event, reached, snapshot):
                    yield replace(wrong, entries=range(reached + 1, reached + 2))
            else:
                yield from _wrong_entry(history, place, event, is_commit_field_late=is_commit_field_late)
            reached, snapshot = event.index, place if isinstance(event, SnapshotApplied) else None


def _applies_before_raising_commit(place: TraceMark, event: Applied | SnapshotApplied) -> bool:
    """Whether a thread applies an entry, and then raises the commit index over it without any new message.

    Such a Raft keeps the new index in a local variable meanwhile, so its field does not tell what it may apply.
    """
    writes = place.life.writes[Field.COMMIT]
    following = bisect_right(writes, place.position, key=lambda each: each.position)
    if type(event) is not Applied or following == len(writes):
        return False
    write = writes[following]
    is_raised_over_it = (place.state.commit or 0) < event.index <= (write.state.commit or 0)
    return (
        write.thread == place.thread
        and is_raised_over_it
        and write.message_at_hand() is place.message_at_hand()
    )


def refused_snapshot(history: History, server: int, index: int) -> Violation | None:
    """Check the index of a snapshot that a lab's own tester has refused. No event of the trace shows that message."""
    place = life.untraced if (life := history.life_of(server, END)) else None
    request = _last_snapshot_request(place) if place else None
    if place is None or request is None or index in _snapshot_ends(history):
        return None
    return _wrong_snapshot_index(history, place, index, request)


def _snapshot_ends(history: History) -> set[int]:
    """Return the indexes at which a service has made a snapshot, or a leader has said that one ends."""
    sent = {call.named_index for got in history.received if (call := got.delivered) and call.is_snapshot}
    return sent | {each.index for each in history.trace.all(SnapshotTaken)}


def _last_snapshot_request(place: Place) -> PaperCall | None:
    """Return the last InstallSnapshot that a server has got before a place."""
    calls = (got.delivered for got in reversed(place.life.received) if got.position < place.position)
    return next((call for call in calls if call and call.is_snapshot), None)


def _wrong_snapshot_index(history: History, place: Place, index: int, request: PaperCall) -> Violation:
    """Describe an ApplyMsg with an index at which no snapshot ends. Any thread may have built that message."""
    text = (
        f"{place.who} gave its service a snapshot with index {index} {place.when}, but no snapshot ends there. The "
        f"last snapshot that it received ends at index {request.named_index}"
    )
    execution = Execution(history.recording, place.life)
    statements = [*execution.stack(place, has_ended=False), *execution.recent(place, None)]
    assigned = ((each, [part.name for part in each.site.assigns]) for each in statements)
    for statement, names in assigned:
        # A Raft may have a field ``snapshotIndex``, too.
        sets_own = any(history.program.sets_own(statement.site, name) for name in names[:1]) and not names[1:]
        if mentions("^snapshot(valid|index)$", names) and not sets_own:
            is_set = mentions("^snapshotindex$", names)
            built = replace(execution.place_of(statement), line=place.line) if statement.ran else place
            text += "" if is_set or index else ". The statement that creates the ApplyMsg sets no index"
            step = Taken(built, "^snapshotindex$") if is_set else Taken(built, flaw=Flaw.EXACT)
            return Violation(ViolationKind.WRONG_SNAPSHOT_INDEX, text, step)
    return Violation(ViolationKind.WRONG_SNAPSHOT_INDEX, text, Taken(place, flaw=Flaw.UNKNOWN))


def _snapshot_went_back(history: History, place: TraceMark, index: int, reached: int) -> Violation:
    """Describe a snapshot that ends before the index which the service has reached."""
    text = f"{place.who} gave its service a snapshot up to index {index} {place.when}, after index {reached}"
    return Violation(ViolationKind.SNAPSHOT_WENT_BACK, text, _step_of_old_snapshot(history, place, index))


def _step_of_old_snapshot(history: History, place: TraceMark, index: int) -> Taken:
    """Blame the handler that took a snapshot, if it was old by then; or else the thread that handed it over late."""
    for reply in reversed([*history.replies(SNAPSHOT)]):
        is_this_snapshot = reply.place.life is place.life and reply.call.named_index == index
        was_old_on_arrival = (reply.request.state.applied or 0) > index
        if is_this_snapshot and reply.request.position < place.position and was_old_on_arrival:
            return Taken(reply.place, "snapshot|^data$", Flaw.DECISION)
    return Taken(place, "^snapshotindex$")


def _wrong_entry(
    history: History, place: TraceMark, event: Applied, *, is_commit_field_late: bool
) -> Iterator[Violation]:
    """Check that an entry which comes in its turn is committed, and has the command that ``start`` accepted for it."""
    state, index = place.state, event.index
    if state.log is None or not history.layout.counts_commands:
        return  # the service's indexes cannot be held against the log
    did = f"{place.who} applied index {index} {place.when}"
    is_beyond_own_commit = not is_commit_field_late and state.commit is not None and index > state.commit
    if is_beyond_own_commit and not history.is_committed(index, place.position):
        text = f"{did}, but its {history.name(Field.COMMIT)} is {state.commit}"
        yield Violation(ViolationKind.WRONG_APPLY, text, Taken(place, "index$"))
    elif (term := state.log.term_at(index)) and history.is_misplaced(event.command, index, term):
        text = f"{did} with a different command than start() accepted for that index in term {term}"
        yield Violation(ViolationKind.WRONG_APPLY, text, Taken(place, "command$|cmd$"))


def _out_of_order(
    history: History, place: TraceMark, event: Applied, reached: int, snapshot: TraceMark | None
) -> Iterator[Violation]:
    """Describe an entry that does not follow ``reached``: first by a deeper cause, if one is known, then as it is.

    ``snapshot`` is where the service has got a snapshot, if that is the last that it got.
    """
    index = event.index
    text = f"{place.who} applied index {index} {place.when}, but its service is at index {reached}"
    if index > reached:
        yield from _cause_of_gap(history, place, index - 1, text)
        if no_op := skipped_no_op_text(history.trace, event):
            step = Taken(place, "index$", Flaw.DROPPED)
            yield Violation(ViolationKind.WRONG_APPLY, f"{text}. {no_op}", step, advice=remedies.NO_NO_OP)
    elif snapshot and _has_never_counted(place, reached):
        text += (
            f". {history.name(Field.APPLIED)} was not advanced for the snapshot that the service received "
            f"{snapshot.when}"
        )
        yield Violation(
            ViolationKind.SNAPSHOT_NOT_COUNTED, text, Omitted(snapshot, (Field.APPLIED,), "snap|includ|base")
        )
    elif snapshot and snapshot is not place.life.born and snapshot.thread != place.thread:
        # The applier had copied its entries and released the lock when another thread handed over the snapshot.
        text = (
            f"A snapshot moved the service of {snapshot.who} to index {reached} {snapshot.when}. Then another thread "
            f"gave the service index {index}"
        )
        yield Violation(
            ViolationKind.SNAPSHOT_OVERTAKEN, text, Taken(snapshot, flaw=Flaw.EXACT, also=place.stack[:1])
        )
    elif 0 < index <= reached and (reading := _read_of_unchanged_count(history, place)):
        text += f". {history.name(Field.APPLIED)} has been {place.state.applied} since the server started"
        yield Violation(
            ViolationKind.WRONG_APPLY,
            text,
            reading,
            advice="raise last_applied for each entry that is applied",
        )
    yield Violation(
        ViolationKind.WRONG_APPLY,
        text,
        Taken(place, "index$", Flaw.DROPPED if index > reached else Flaw.VALUE),
    )


def _read_of_unchanged_count(history: History, place: TraceMark) -> Taken | None:
    """Return where the applying thread has read ``lastApplied``, if earlier entries have left that field unchanged."""
    life, program, name = place.life, history.program, history.name(Field.APPLIED)
    if place.state.applied is None or not life.is_unchanged(Field.APPLIED, END):
        return None
    earlier = Execution(history.recording, life).recent(place, place.thread)
    read = next(
        (each for each in earlier if name in each.site.reads and not program.only_prints(each.site)), None
    )
    if read is None:
        return None
    has_write = any(
        program.sets_own(program.sites[each], name) for each in program.functions[read.site.function]
    )
    if has_write and any(mark.thread != place.thread for mark, _ in given_to_service(life)):
        return None  # two threads apply at once, and the first may not have got to that write yet
    return Taken(replace(place, stack=(read.number,)), flaw=Flaw.MISSING, also=place.stack[:1])


def _has_never_counted(place: TraceMark, index: int) -> bool:
    """Whether ``lastApplied`` is known, and has not been this index at any time since the server started."""
    states = place.life.states_between(place.life.born or place, place)
    return all(state.applied not in (None, index) for state in states)


def _cause_of_gap(history: History, place: TraceMark, skipped_to: int, text: str) -> Iterator[Violation]:
    """Yield the write that has moved a server on to ``skipped_to``, past entries which its service has not got.

    Either a restart has read ``lastApplied`` from the disk, or a snapshot was installed and not handed over in time.
    """
    life, name = place.life, history.name(Field.APPLIED)
    write = life.last_write(Field.APPLIED, place.position, lambda each: each.new == skipped_to)
    write = write or life.last_write(Field.BASE, place.position, lambda each: each.new == skipped_to)
    if write is None or life.born is None or (log := write.state.log) is None:
        return
    if write.position < life.born.position:
        if write.variable is Field.APPLIED and skipped_to > (life.first.log or log).base:
            text += (
                f". It restarted {life.born.when} with {name} = {write.new}, but a restarted service has lost the "
                "entries that it had applied"
            )
            advice = f"do not save {name}; after a restart, begin at the snapshot's index, or at 0"
            yield Violation(ViolationKind.WRONG_APPLY, text, Taken(write, flaw=Flaw.EXACT), advice=advice)
    elif log.base == skipped_to:
        text += f". It had installed a snapshot up to index {log.base} {write.when}, which the service has not received"
        step = Taken(write, flaw=Flaw.EXACT, also=_builder_of_snapshot_msg(history.program))
        yield Violation(ViolationKind.SNAPSHOT_OVERTAKEN, text, step, advice=remedies.SNAPSHOT_FIRST)


def _builder_of_snapshot_msg(program: Program) -> tuple[int, ...]:
    """Return the first statement that builds an ApplyMsg with a snapshot, if the source has one."""
    return tuple(
        number for number, site in enumerate(program.sites) if program.is_about(site, "^snapshotvalid$")
    )[:1]


@rule(Field.TERM, Field.APPLIED, certainty=Certainty.HINT)
def lowered_last_applied(history: History) -> Iterator[Violation]:
    """Yield the writes that lower ``lastApplied``, which Figure 2 says increases monotonically.

    Some Rafts keep a position in the shortened log there, which rightly falls at each snapshot. They are known by a
    fall after which the service still gets its entries in order. Then only falls that repeat an entry are wrong.
    """
    falls: list[tuple[Writes, bool | None]] = []
    for life in history.lives:
        changes = [*filter(_lowers_last_applied, life.changes)]
        ends = [*(change.position for change in changes[1:]), END]
        for change, end in zip(changes, ends, strict=False):
            falls.append((change, _gets_old_index(life, change.position, end)))
    is_position = any(repeats is False for _, repeats in falls)
    for change, repeats in falls:
        if repeats or not is_position:
            yield _lowered_last_applied(history, change)


def _lowers_last_applied(change: Writes) -> bool:
    old, new = change.before.applied, change.after.applied
    return old is not None and new is not None and new < old


def _lowered_last_applied(history: History, change: Writes) -> Violation:
    """Describe a change that has lowered ``lastApplied``."""
    write, name = change.lowering(Field.APPLIED), history.name(Field.APPLIED)
    text = f"{write.who} lowered {name} from {write.old} to {write.new} {write.when}"
    advice = f"never lower last_applied: {_instead_of_lowering(history, write)}"
    return Violation(
        ViolationKind.WRONG_APPLY, text, Taken(write, flaw=Flaw.VALUE), only=APPLYING, advice=advice
    )


def _instead_of_lowering(history: History, write: Write) -> str:
    """Return the advice that fits the reason for which a write has lowered ``lastApplied``."""
    request = write.request_at_hand()
    if request and request.is_snapshot:
        return "ignore a leader's snapshot that ends at or before last_applied"
    if write.new in history.snapshots:
        return "set it to a snapshot's index only if that index is higher"
    return "the service must get each entry only once"


def _gets_old_index(life: Life, first: int, last: int) -> bool | None:
    """Whether the service gets an old index between two positions; None if it gets nothing.

    An entry has to lie beyond the last index that the service got. A snapshot may end right at it.
    """
    went_back = [
        event.index <= previous.index if type(event) is Applied else event.index < previous.index
        for (_, previous), (place, event) in pairwise(given_to_service(life))
        if first < place.position < last
    ]
    return any(went_back) if went_back else None
