"""A log changes only as the paper says: by a command, by a leader's entries, or by a snapshot (§5.3, §7)."""

from collections.abc import Iterator
from dataclasses import replace
from itertools import dropwhile, pairwise

from raftkit.explain.by_kind import Harm
from raftkit.explain.watched.breaches import SAVES, Breach
from raftkit.explain.watched.finding import Finding, Flaw, Omitted, Taken, overdue_ns
from raftkit.explain.watched.history import MOST_ENTRIES, History, cut_without_new_start
from raftkit.explain.watched.life import TraceMark, Write, Writes
from raftkit.explain.watched.log import Entries, Log
from raftkit.explain.watched.variables import OF_THE_LOG, Field
from raftkit.model import LATE_INDEX_NS
from raftkit.trace import Persisted, SnapshotTaken


def _log_changes(history: History) -> Iterator[tuple[Writes, Log, Log]]:
    """Yield each change of a log that can be read, with the log before and after it."""
    for change in history.changes:
        old, new = change.before.log, change.after.log
        if old and new and old != new and max(abs(old.last), abs(new.last)) < MOST_ENTRIES:
            yield change, old, new


def wrong_compactions(history: History) -> Iterator[Finding]:
    """Yield the wrong moves of a log's start. A snapshot replaces the entries up to its index, and keeps that term."""
    for change, old, new in _log_changes(history):
        has_new_start = (old.base, old.base_term) != (new.base, new.base_term)
        has_snapshot = max(old.base, new.base) > 0
        if has_new_start and has_snapshot:
            yield from _wrong_start(history, change, old, new)


def _wrong_start(history: History, change: Writes, old: Log, new: Log) -> Iterator[Finding]:
    """Check that a log's start moves forward to a snapshot's end, with the right term, and renumbers no entry."""
    write = change.write_of(Field.BASE, Field.LOG)
    did = f"{write.who} moved the start of its log from index {old.base} to {new.base} {write.when}"
    true_term = history.committed_term(new.base, change.position)
    if new.base < old.base:
        yield Finding(Breach.WRONG_COMPACTION, f"{did}, backwards", Taken(write, flaw=Flaw.EXACT))
    elif history.lacks_snapshot_at(new.base):
        yield Finding(
            Breach.WRONG_COMPACTION, f"{did}, but no snapshot ends there", Taken(write, flaw=Flaw.VALUE)
        )
    elif new.last > max(
        old.last, new.base
    ):  # it has dropped too few entries, so the rest have higher indexes now
        text = f"{did}, and its entries moved, too: its last index grew from {old.last} to {new.last}"
        yield Finding(Breach.WRONG_COMPACTION, text, _wrong_or_missing_write(change, Field.LOG))
    elif true_term is not None and new.base_term not in (None, true_term):
        text = f"{did}, and has {new.base_term} as the term of that entry. Its term is {true_term}"
        keeps_term = Field.BASE_TERM if Field.BASE_TERM in history.layout.paths else Field.LOG
        step, got = _wrong_or_missing_write(change, keeps_term, "term$"), write.message_at_hand()
        is_installed = got and got.delivered and got.delivered.is_snapshot
        advice = "keep the request's last_included_term as the term of that entry" if is_installed else None
        yield Finding(Breach.WRONG_SNAPSHOT_TERM, text, step, advice=advice)


def _wrong_or_missing_write(change: Writes, variable: Field, value: str = "") -> Taken | Omitted:
    """Blame the write of a variable in a change; or, if the change has none, that it is missing."""
    write = change.write_of(variable)
    return Taken(write, value) if write.variable is variable else Omitted(change.writes[0], (variable,))


def due_compactions(history: History) -> Iterator[Finding]:
    """Yield the service's snapshots that never shorten the log, and the shortened logs that are saved without one."""
    for got in history.received:
        if type(got.event) is SnapshotTaken and _is_never_compacted(
            got, history.layout.index_in_log(got.event.index)
        ):
            text = f"{got.who} got a snapshot up to index {got.event.index} {got.when}, and did not shorten its log"
            yield Finding(Breach.WRONG_COMPACTION, text, Omitted(got, OF_THE_LOG), only=Harm.COMPACTION)
    for change, old, new in _log_changes(history):
        if new.base > old.base:
            yield from _snapshot_not_saved(history, change.write_of(Field.BASE, Field.LOG), new.base)


def _is_never_compacted(got: TraceMark, index: int) -> bool:
    """Whether a log never drops the entries before a snapshot's last one. It may keep that one for its term."""
    return bool(overdue_ns(got, lambda state: state.log is None or state.log.base >= index - 1))


def _snapshot_not_saved(history: History, write: Write, index: int) -> Iterator[Finding]:
    """Yield a finding unless a snapshot is saved shortly before or after the write that shortens a log."""
    around = write.life.emitted_between(write.at_ns - LATE_INDEX_NS, write.at_ns + LATE_INDEX_NS)
    if any(mark.saves_snapshot for mark in around):
        return
    text = f"{write.who} shortened its log up to index {index} {write.when}, and saved no snapshot with it"
    save = next((mark for mark in around if mark.shows(Persisted) and mark.position > write.position), None)
    step = call_of_save(history, save, write) if save else Omitted(write, SAVES, function=SAVES)
    yield Finding(Breach.SNAPSHOT_NOT_SAVED, text, step, only=Harm.COMPACTION)


def call_of_save(history: History, save: TraceMark, write: Write) -> Taken:
    """Blame the call of a save in the function that has made a write. ``persist()`` itself is right for other calls."""
    sites = history.recording.sites
    writers = {sites[number].function for number in write.stack}
    stack = tuple(dropwhile(lambda number: sites[number].function not in writers, save.stack))
    return Taken(replace(save, stack=stack or save.stack), flaw=Flaw.EXACT)


def wrong_entries(history: History) -> Iterator[Finding]:
    """Yield the wrong changes of entries.

    A leader only appends entries of its own term. A follower takes a leader's entries, and drops just what conflicts.
    """
    for change, old, new in _log_changes(history):
        if new.base != old.base and new.base not in history.snapshots:
            continue  # all its indexes are wrong, which ``wrong_compactions`` reports
        write = change.write_of(Field.LOG)
        if (index := cut_without_new_start(change)) is not None:
            yield _start_not_moved(history, write, index)
        elif deleted := _wrongly_deleted(history, change, old, new):
            yield _entry_deleted(history, change, *deleted, old, new)
        yield from _conflicting_tail_kept(write, old, new)
        if finding := _invented_entry(history, change, old, new):
            yield finding


def _leads_throughout(history: History, change: Writes) -> bool:
    """Whether a server leads the same term before and after a change of its log."""
    write, before, after = change.write_of(Field.LOG), change.before, change.after
    return before.term == after.term and history.leads(write, before) and history.leads(write, after)


def _start_not_moved(history: History, write: Write, index: int) -> Finding:
    """Describe a server that has dropped entries for a snapshot, and has not noted that snapshot's index."""
    text = (
        f"{write.who} cut its log for a snapshot up to index {index} {write.when}, "
        f"and did not change {history.name(Field.BASE)}"
    )
    return Finding(Breach.WRONG_COMPACTION, text, Omitted(write, (Field.BASE,)))


def _wrongly_deleted(history: History, change: Writes, old: Log, new: Log) -> tuple[int, str] | None:
    """Return the index of the first deleted entry that had to stay, and why it had to."""
    for index, term in old.lacking_in(new):
        if history.committed_term(index, change.position) == term:
            return index, "That entry is committed"
        if _leads_throughout(history, change):
            return index, "A leader never deletes its own entries"
        # A late request ends earlier, but it cannot conflict with what the same leader has sent since.
        if term == change.after.term and new.term_at(index) is None:
            return index, f"That entry is from the present leader, of term {term}"
    return None


def _entry_deleted(history: History, change: Writes, index: int, why: str, old: Log, new: Log) -> Finding:
    """Describe a wrong deletion. Of a cut and an append, blame the write after which the log was shortest."""
    writes = [write for write in change.writes if isinstance(write.new, Entries)]
    cut = min(writes, key=lambda write: write.new.runs[-1:], default=change.write_of(*OF_THE_LOG))
    text = f"{cut.who} deleted index {index} from its log {cut.when}{_request_clause(cut)}. {why}"
    step = Taken(cut, flaw=Flaw.STEP if new.base == old.base else Flaw.EXACT)
    return Finding(
        Breach.ENTRY_DELETED,
        text,
        step,
        advice=_advice_on_cut(history, cut, old, new),
        entries=range(index, old.last + 1),
    )


def _advice_on_cut(history: History, cut: Write, old: Log, new: Log) -> str | None:
    """Say what has to stay of a log that is cut for a snapshot; None if it is cut for something else."""
    got = cut.message_at_hand()
    if new.base > old.base and not (got and got.delivered):
        # An event loop cuts the log for a snapshot that another thread has got. The log's new start tells which.
        earlier = (each for each in reversed(cut.life.received) if each.position < cut.position)
        got = next((each for each in earlier if _snapshot_index(history, each) == new.base), got)
        if got is None or got.answered:
            return ""
    if got and got.delivered and got.delivered.is_snapshot:
        return (
            "ignore a snapshot that ends at or before commit_index. If the log has its last entry, with the same term, "
            "keep the entries behind it; only otherwise drop the whole log"
        )
    return Breach.WRONG_COMPACTION.advice if got and got.shows(SnapshotTaken) else None


def _snapshot_index(history: History, got: TraceMark) -> int | None:
    """Return where the snapshot ends that a server gets from its service or from a leader; None for other events."""
    if type(got.event) is SnapshotTaken:
        return history.layout.index_in_log(got.event.index)
    return got.delivered.last_index if got.delivered and got.delivered.is_snapshot else None


def _conflicting_tail_kept(write: Write, old: Log, new: Log) -> Iterator[Finding]:
    """Yield a finding where a follower has overwritten an entry, and kept those behind it: terms 1 2 2 become 1 3 2."""
    for (index, term), (_, next_term) in pairwise(new.runs):
        is_overwritten = old.term_at(index) != term
        is_next_old = old.term_at(index + 1) == next_term
        if next_term < term and is_overwritten and is_next_old:
            text = (
                f"{write.who} replaced index {index} by an entry of term {term} {write.when}{_request_clause(write)}, "
                f"and kept its old entry of term {next_term} behind it"
            )
            yield Finding(Breach.ENTRIES_NOT_STORED, text, Taken(write))


def _invented_entry(history: History, change: Writes, old: Log, new: Log) -> Finding | None:
    """Check the added entries that no other server has ever had. Only a leader may make one, and only of its term."""
    write = change.write_of(Field.LOG)
    for index, term in new.lacking_in(old):
        if history.holders(index, term, change.position) - {write.server}:
            continue
        did = f"{write.who} put an entry of term {term} at index {index} {write.when}"
        if term != change.after.term and _leads_throughout(history, change):
            text, advice = f"{did}, but it leads term {change.after.term}", "give a new entry current_term"
            return Finding(Breach.WRONG_ENTRY, text, Taken(write, "term$"), advice=advice)
        if not (history.leads(write) or history.has_won(write, change.after)):
            text = (
                f"{did}{_request_clause(write)}. It does not lead, and no other server has had such an entry"
            )
            return Finding(Breach.WRONG_ENTRY, text, Taken(write))
    return None


def _request_clause(write: Write) -> str:
    """Say for which request a thread has made a write, as a clause; empty if it handles none."""
    got = write.message_at_hand()
    if got is None or (call := got.delivered) is None:
        return ""
    end = f", which ends at index {call.covered_index}" if call.is_append else ""
    return f", for {got.request_text}{end}"
