"""A snapshot replaces the log up to its last index, and is saved with the rest of that log (Raft §7, Figure 13)."""

from collections.abc import Iterator
from dataclasses import replace
from itertools import dropwhile

from raftkit.invariants.harm import Harm
from raftkit.invariants.recording.history import History, cut_without_new_start
from raftkit.invariants.recording.incarnation import Place, TraceMark, Write, Writes
from raftkit.invariants.recording.log import OF_THE_LOG, Field, Log
from raftkit.invariants.rule import Certainty, RunSort, rule
from raftkit.invariants.rules.logs import log_changes, snapshot_index
from raftkit.invariants.rules.saving import is_save
from raftkit.invariants.violation import Flaw, Omitted, SaveTrial, Taken, Violation, overdue_ns
from raftkit.invariants.violation_kinds import SAVES, ViolationKind
from raftkit.model import LATE_INDEX_NS
from raftkit.model.evidence import Promise, PromiseKind
from raftkit.trace import Applied, Persisted, SnapshotApplied, SnapshotTaken
from raftkit.trace.calls import PaperCall


@rule(Field.LOG, not_with=RunSort.FILES)
def wrong_compactions(history: History) -> Iterator[Violation]:
    """A snapshot replaces exactly the entries up to its index, and the server keeps the term of the last of them."""
    for change, old, new in log_changes(history):
        has_new_start = (old.base, old.base_term) != (new.base, new.base_term)
        has_snapshot = max(old.base, new.base) > 0
        if has_new_start and has_snapshot:
            for violation in _wrong_start(history, change, old, new):
                # A log with wrong indexes soon fails a test. If none fails, the fields may rather be misread.
                yield (
                    replace(violation, may_be_safe=True)
                    if violation.kind is ViolationKind.WRONG_COMPACTION
                    else violation
                )


def _wrong_start(history: History, change: Writes, old: Log, new: Log) -> Iterator[Violation]:
    """Check that a log's start moves forward to a snapshot's end, with the right term, and renumbers no entry."""
    write = change.move_of_log_start()
    if write.variable not in OF_THE_LOG:
        return  # no statement has moved the start; only raftkit's reading of it has changed
    did = f"{write.who} moved the start of its log from index {old.base} to {new.base} {write.when}"
    true_term = history.committed_term(new.base, change.position)
    if new.base < old.base:
        yield Violation(ViolationKind.WRONG_COMPACTION, f"{did}, backwards", Taken(write, flaw=Flaw.EXACT))
    elif new.base not in history.snapshots:
        yield Violation(
            ViolationKind.WRONG_COMPACTION,
            f"{did}, but no snapshot ends there",
            Taken(write, flaw=Flaw.VALUE),
        )
    elif new.last > max(old.last, new.base) and not _may_have_got(history, write, new.last):
        # It has dropped too few entries, so the rest have higher indexes now.
        text = f"{did}, and shifted its entries too: its last index grew from {old.last} to {new.last}"
        moved = range(new.base + 1, new.last + 1)
        yield Violation(
            ViolationKind.WRONG_COMPACTION, text, _wrong_or_missing_write(change, Field.LOG), entries=moved
        )
    elif true_term is not None and new.base_term not in (None, true_term):
        text = (
            f"{did}, and recorded {new.base_term} as the term of that entry. The correct term is {true_term}"
        )
        keeps_term = Field.BASE_TERM if Field.BASE_TERM in history.layout.paths else Field.LOG
        step, request = _wrong_or_missing_write(change, keeps_term, "term$"), write.request_at_hand()
        is_installed = request and request.is_snapshot
        advice = "keep the request's last_included_term as the term of that entry" if is_installed else None
        yield Violation(
            ViolationKind.WRONG_SNAPSHOT_TERM, text, step, advice=advice, may_be_safe=not _is_sent(write, new)
        )


def _may_have_got(history: History, write: Write, index: int) -> bool:
    """Whether a request may have brought an index. Some leaders send the rest of their log with the snapshot."""
    calls = (history.trace.delivered_call(got.event) for got in write.life.received_between(0, write.at_ns))
    return any(
        call is not None and call.carries(index) is not False and not call.may_be_heartbeat for call in calls
    )


def _is_sent(write: Write, log: Log) -> bool:
    """Whether a later request names a log's start with that term. Otherwise the field may be one that nobody reads."""
    sent = (mark.sent for mark in write.life.emitted_between(write.at_ns, write.life.end_ns))
    return any(call and (call.named_index, call.named_term) == (log.base, log.base_term) for call in sent)


def _wrong_or_missing_write(change: Writes, variable: Field, value: str = "") -> Taken | Omitted:
    """Blame the write of a variable in a change; or, if the change has none, that it is missing."""
    write = change.write_of(variable)
    return Taken(write, value) if write.variable is variable else Omitted(change.writes[0], (variable,))


@rule(Field.TERM, Field.LOG, certainty=Certainty.HINT)
def due_compactions(history: History) -> Iterator[Violation]:
    """Yield the service's snapshots that never shorten the log, and the shortened logs that are saved without one."""
    # A Raft may decline some snapshots, such as one beyond its commit index. Then it compacts for others.
    compacts = any(
        (new.base > old.base and not request_with_snapshot(change.writes[-1], new.base))
        or cut_without_new_start(change) is not None
        for change, old, new in log_changes(history)
    )
    for got in () if compacts else history.received:
        if type(got.event) is SnapshotTaken and _is_never_compacted(
            got, history.layout.index_in_log(got.event.index)
        ):
            text = (
                f"{got.who} got a snapshot up to index {got.event.index} {got.when}, but did not trim its log"
            )
            yield Violation(
                ViolationKind.WRONG_COMPACTION, text, Omitted(got, OF_THE_LOG), only=Harm.COMPACTION
            )
    for change, old, new in log_changes(history):
        if new.base > old.base:
            yield from cut_without_saved_snapshot(history, change.write_of(Field.BASE, Field.LOG), new.base)


def _is_never_compacted(got: TraceMark, index: int) -> bool:
    """Whether a log never drops the entries before a snapshot's last one. It may keep that one for its term."""
    return bool(overdue_ns(got, lambda state: state.log is None or state.log.base >= index - 1))


@rule(Field.LOG, certainty=Certainty.BY_ITSELF)
def tails_behind_snapshots(history: History) -> Iterator[Violation]:
    """A follower keeps the entries behind a snapshot only if its log has the snapshot's last entry, with that term."""
    for change, old, new in log_changes(history):
        write = change.write_of(Field.LOG, Field.BASE)
        has_kept_tail = old.base < new.base < new.last == old.last and not any(new.lacking_in(old))
        request = request_with_snapshot(write, new.base) if has_kept_tail else None
        if request is None or not old.contradicts(new.base, request.named_term):
            continue
        # If the request itself has a wrong term, the follower does right to keep its entries.
        is_request_right = history.committed_term(new.base, change.position) == request.named_term
        if is_request_right and write.first_showing(lambda state: state.log):
            text = (
                f"{write.who} installed a snapshot up to index {new.base} with term {request.named_term} {write.when}, "
                f"and kept its entries up to index {new.last}, although its log {old.text_at(new.base, is_past=True)}"
            )
            yield Violation(
                ViolationKind.TAIL_KEPT,
                text,
                _call_for_leader(history, write),
                entries=range(new.base + 1, new.last + 1),
            )


def _call_for_leader(history: History, cut: Write) -> Taken:
    """Leave out the helpers that also cut the log for the service's snapshots. There, the tail rightly stays."""
    writes = (
        change.write_of(Field.LOG, Field.BASE)
        for change, old, new in log_changes(history)
        if new.base > old.base
    )
    shared = {
        number
        for write in writes
        if (got := write.message_at_hand()) and got.shows(SnapshotTaken)
        for number in write.stack
    }
    return Taken(replace(cut, stack=tuple(dropwhile(shared.__contains__, cut.stack)) or cut.stack))


def request_with_snapshot(write: Write, index: int) -> PaperCall | None:
    """Return the last request with a snapshot up to an index. ``CondInstallSnapshot`` installs it in another thread."""
    calls = (got.delivered for got in reversed(write.life.received_between(0, write.at_ns)))
    return next((call for call in calls if call and call.is_snapshot and call.named_index == index), None)


# A snapshot and the log that follows it are saved together (Raft §7; Figure 13, rule 5).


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
