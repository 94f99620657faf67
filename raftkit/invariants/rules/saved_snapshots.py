"""A snapshot and the log that follows it are saved together (Raft §7; Figure 13, rule 5)."""

from collections.abc import Iterator
from dataclasses import replace
from itertools import dropwhile

from raftkit.invariants.harm import Harm
from raftkit.invariants.recording.history import History
from raftkit.invariants.recording.incarnation import Place, TraceMark, Write
from raftkit.invariants.recording.variables import OF_THE_LOG, Field
from raftkit.invariants.rule import Certainty, RunSort, rule
from raftkit.invariants.rules.logs import log_changes, snapshot_index
from raftkit.invariants.rules.saving import is_save
from raftkit.invariants.violation import Flaw, Omitted, SaveTrial, Taken, Violation
from raftkit.invariants.violation_kinds import SAVES, ViolationKind
from raftkit.model import LATE_INDEX_NS
from raftkit.model.promise import Promise, PromiseKind
from raftkit.trace import Applied, Persisted, SnapshotApplied, SnapshotTaken


@rule(Field.LOG, not_with=RunSort.FILES, certainty=Certainty.HINT)
def lost_snapshots(history: History) -> Iterator[Violation]:
    """Yield the restarts with a shortened log, but without the snapshot that replaces its first entries (Raft §7)."""
    if history.layout.hides_entries:
        return  # the service's indexes are not those of the log
    for life in history.lives:
        restart, log, loaded_index = life.born, life.first.log, history.restored(life)
        if restart is None or log is None or log.base <= loaded_index:
            continue
        first_given = next((mark for mark in life.emitted if mark.shows(Applied, SnapshotApplied)), None)
        if first_given is None or first_given.shows(SnapshotApplied):
            continue  # Raft may hand the snapshot to the service itself
        if not loaded_index and (save := _erasing_save(history, restart)):
            yield _snapshot_erased(restart, save, log.base)
        elif save := _save_without_snapshot(history, restart, log.base, loaded_index):
            yield _snapshot_not_saved(restart, save, log.base, loaded_index)


@rule(Field.LOG, not_with=RunSort.FILES, certainty=Certainty.HINT)
def saved_before_cut(history: History) -> Iterator[Violation]:
    """Yield the saves of a new snapshot with the old log, from which a server has restarted behind its service.

    A Raft may keep entries that its snapshot covers, for slow followers. Such a Raft never cuts right at a snapshot.
    """
    if history.layout.hides_entries:
        return  # the service's indexes are not those of the log
    for life in history.lives:
        restart, first, index = life.born, life.first, history.layout.index_in_log(history.restored(life))
        # A log may keep the snapshot's last entry, for its term.
        if (
            restart is None
            or first.log is None
            or first.log.base >= index - 1
            or (first.applied or 0) >= index
        ):
            continue
        cuts_there = any(change.after.log and change.after.log.base == index for change in history.changes)
        save = _first_save_of_last_snapshot(history, restart)
        if save is None or save.state.log is None or save.state.log.base != first.log.base:
            continue  # the snapshot was saved with the right log, and a later save has overwritten that
        if cuts_there or first.log.last < index:
            text = (
                f"{save.who} saved a snapshot up to index {index} {save.when}, with a log that still began after index "
                f"{first.log.base}. It restarted {restart.when} from that snapshot and that log, which do not match"
            )
            yield Violation(ViolationKind.SAVED_BEFORE_CUT, text, _save_and_later_cut(history, save))


@rule(Field.LOG, not_with=RunSort.FILES, certainty=Certainty.BY_ITSELF)
def torn_saves(history: History) -> Iterator[Violation]:
    """A server saves a new snapshot together with the log that it has cut for that snapshot."""
    for change, old, new in log_changes(history):
        cut = change.write_of(*OF_THE_LOG)
        save = _save_of_new_snapshot(history, cut, new.base) if new.base > old.base + 1 else None
        if save is None or save.state.log is None or save.state.log.base != old.base:
            continue
        text = (
            f"{save.who} saved a snapshot up to index {new.base} {save.when}, with a log that still began after index "
            f"{old.base}. It trimmed the log only afterwards, so a restart could load a snapshot and a log that do not "
            "match"
        )
        # A server that knows where its snapshot ends can finish the cut at a restart. Then its clone has that entry.
        promise = Promise(kind=PromiseKind.ENTRY, server=save.server, term=new.base_term or 0, index=new.base)
        step = _save_and_later_cut(history, save)
        yield Violation(
            ViolationKind.SAVED_BEFORE_CUT, text, step, has_effect=False, trial=SaveTrial(promise, save.line)
        )


def _save_of_new_snapshot(history: History, cut: Write, index: int) -> TraceMark | None:
    """Return where the thread of a cut has saved the snapshot for it, if that was before the cut.

    Many Rafts pass their present snapshot to each save, also to that of a new term. The trace has only its size, so a
    snapshot is known to be new if its size is.
    """
    got = cut.message_at_hand()
    if got is None or snapshot_index(history, got) != index:
        return None
    marks = cut.life.emitted_between(got.at_ns, cut.at_ns)
    for save in (
        each for each in marks if each.thread == cut.thread and got.position < each.position < cut.position
    ):
        if type(event := save.event) is Persisted and event.snapshot_bytes:
            earlier = (
                each
                for each in reversed(history.trace.of(cut.server, None, event))
                if type(each) is Persisted
            )
            if event.snapshot_bytes != next(filter(None, (each.snapshot_bytes for each in earlier)), None):
                return save
    return None


def _saves_before(history: History, restart: TraceMark) -> list[TraceMark]:
    """Return the saves of a server in all its lives before a restart."""
    own_marks = (mark for mark in history.emitted if mark.server == restart.server)
    return [mark for mark in own_marks if mark.position < restart.position and is_save(mark)]


def _first_save_of_last_snapshot(history: History, restart: TraceMark) -> TraceMark | None:
    """Return where a server has saved the last snapshot before a restart. Later saves may only repeat that snapshot."""
    saves = [save for save in _saves_before(history, restart) if save.saves_snapshot]
    return next((save for save in reversed(saves) if _handles_snapshot(save)), saves[-1] if saves else None)


def _handles_snapshot(place: Place) -> bool:
    """Whether a thread works on a snapshot from a leader, or from its own service."""
    got = place.message_at_hand()
    return bool(got and (got.shows(SnapshotTaken) or (got.delivered and got.delivered.is_snapshot)))


def _save_and_later_cut(history: History, save: TraceMark) -> Taken:
    """Blame the call that saves, in the function that cuts the log. The function that it calls is right for others."""
    later = (write for change in save.life.changes_after(save.position) for write in change.writes)
    cut = next((each for each in later if each.thread == save.thread and each.variable in OF_THE_LOG), None)
    if cut is None:  # the server has crashed before it got there, so the call in the handler itself is shown
        return Taken(replace(save, stack=save.stack[-1:]), flaw=Flaw.EXACT)
    step, sites = _call_of_save(history, save, cut), history.program.sites
    functions = {sites[number].function for number in step.place.stack[:1]}
    return replace(
        step, also=tuple(number for number in cut.stack if sites[number].function in functions)[:1]
    )


def _save_without_snapshot(
    history: History, restart: TraceMark, base: int, loaded_index: int
) -> TraceMark | None:
    """Return the save of a log that begins after ``base`` which came with no snapshot, or with an older one."""
    earlier = _saves_before(history, restart)
    saves = [save for save in earlier if save.state.log and save.state.log.base == base]
    with_snapshot = [save for save in saves if save.saves_snapshot]
    if with_snapshot:
        # If the service has loaded none at all, the saved snapshot may well be the right one.
        return with_snapshot[-1] if loaded_index else None
    return saves[0] if saves else None


def _erasing_save(history: History, restart: TraceMark) -> TraceMark | None:
    """Return the save that has replaced a server's last snapshot before a restart by an empty one."""
    erasing = None
    for mark in reversed(_saves_before(history, restart)):
        assert type(mark.event) is Persisted
        if mark.event.snapshot_bytes:
            return erasing
        if mark.event.snapshot_bytes == 0:  # None leaves the saved snapshot as it is
            erasing = mark
    return None


def _snapshot_erased(restart: TraceMark, save: TraceMark, base: int) -> Violation:
    text = (
        f"{save.who} saved an empty snapshot {save.when}, overwriting its snapshot. It restarted {restart.when} with "
        f"no snapshot, and with a log that begins after index {base}"
    )
    advice = (
        "pass the current snapshot to every save; if you keep the snapshot in a field, restore that field after a "
        "restart"
    )
    return Violation(ViolationKind.SNAPSHOT_NOT_SAVED, text, Taken(save, flaw=Flaw.UNKNOWN), advice=advice)


def _snapshot_not_saved(restart: TraceMark, save: TraceMark, base: int, loaded_index: int) -> Violation:
    """Describe a restart whose snapshot ends before its log begins."""
    snapshot = f"ends at index {loaded_index}" if loaded_index else "is missing"
    text = (
        f"{restart.who} restarted {restart.when} with a log that begins after index {base}, "
        f"but its saved snapshot {snapshot}"
    )
    # If the thread that cut the log did not save at all, the first save after it is any other, such as that of a vote.
    changes = reversed(save.life.changes_between(0, save.position))
    change = next((each for each in changes if each.before.log and each.before.log.base != base), None)
    cut = change.move_of_log_start() if change else None
    place = cut if cut and cut.thread != save.thread else save
    return Violation(ViolationKind.SNAPSHOT_NOT_SAVED, text, Taken(place, flaw=Flaw.UNKNOWN))


def cut_without_saved_snapshot(history: History, write: Write, index: int) -> Iterator[Violation]:
    """Yield a violation unless a snapshot is saved shortly before or after the write that shortens a log."""
    around = write.life.emitted_between(write.at_ns - LATE_INDEX_NS, write.at_ns + LATE_INDEX_NS)
    if any(mark.saves_snapshot for mark in around):
        return
    text = f"{write.who} trimmed its log up to index {index} {write.when}, and gave the persister no snapshot"
    save = next((mark for mark in around if mark.shows(Persisted) and mark.position > write.position), None)
    step = _call_of_save(history, save, write) if save else Omitted(write, SAVES, function=SAVES)
    yield Violation(ViolationKind.SNAPSHOT_NOT_SAVED, text, step, only=Harm.COMPACTION)


def _call_of_save(history: History, save: TraceMark, write: Write) -> Taken:
    """Blame the call of a save in the function that has made a write. ``persist()`` itself is right for other calls."""
    sites = history.recording.sites
    writers = {sites[number].function for number in write.stack}
    stack = tuple(dropwhile(lambda number: sites[number].function not in writers, save.stack))
    return Taken(replace(save, stack=stack or save.stack), flaw=Flaw.EXACT)
