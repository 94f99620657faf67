"""A log changes only as the paper says: by a command, by a leader's entries, or by a snapshot (§5.3, §7)."""

from collections.abc import Iterator
from dataclasses import replace
from itertools import dropwhile, pairwise

from raftkit.explain.by_kind import Harm
from raftkit.explain.history import APPEND
from raftkit.explain.watched.breaches import SAVES, Breach
from raftkit.explain.watched.finding import Finding, Flaw, Omitted, Taken, never
from raftkit.explain.watched.history import MOST_ENTRIES, History
from raftkit.explain.watched.life import TraceMark, Write, Writes
from raftkit.explain.watched.log import Entries, Log
from raftkit.explain.watched.variables import OF_THE_LOG, Field
from raftkit.model import LATE_INDEX_NS
from raftkit.trace import Persisted, RpcDelivered, SnapshotTaken


def _changes(history: History) -> Iterator[tuple[Writes, Log, Log]]:
    for change in history.changes:
        old, new = change.before.log, change.after.log
        if old and new and old != new and max(abs(old.last), abs(new.last)) < MOST_ENTRIES:
            yield change, old, new


def snapshots(history: History) -> Iterator[Finding]:
    """A snapshot replaces the entries up to its index, and keeps the term of that entry."""
    for change, old, new in _changes(history):
        if (old.base, old.base_term) == (new.base, new.base_term) or max(old.base, new.base) <= 0:
            continue
        write = change.write_of(Field.BASE, Field.LOG)
        did = f"{write.who} moved the start of its log from index {old.base} to {new.base} {write.when}"
        term = history.committed_term(new.base, change.position)
        if new.base < old.base:
            yield Finding(
                Breach.WRONG_COMPACTION,
                f"{did}, backwards",
                Taken(write, flaw=Flaw.EXACT),
            )
        elif new.base not in history.snapshots:
            yield Finding(
                Breach.WRONG_COMPACTION,
                f"{did}, but no snapshot ends there",
                Taken(write, flaw=Flaw.VALUE),
            )
        elif new.last > max(old.last, new.base):
            text = f"{did}, and its entries moved, too: its last index grew from {old.last} to {new.last}"
            yield Finding(
                Breach.WRONG_COMPACTION,
                text,
                _step(change, Field.LOG),
            )
        elif term is not None and new.base_term not in (None, term):
            text = f"{did}, and has {new.base_term} as the term of that entry. Its term is {term}"
            source = Field.BASE_TERM if Field.BASE_TERM in history.layout.paths else Field.LOG
            yield Finding(
                Breach.WRONG_SNAPSHOT_TERM,
                text,
                _step(change, source, "term$"),
            )


def due_compactions(history: History) -> Iterator[Finding]:
    """A snapshot of the service shortens the log, and every new snapshot is saved."""
    for got in history.received:
        if type(got.event) is SnapshotTaken and _never_compacted(got, got.event.index):
            text = f"{got.who} got a snapshot up to index {got.event.index} {got.when}, and did not shorten its log"
            yield Finding(
                Breach.WRONG_COMPACTION,
                text,
                Omitted(got, OF_THE_LOG),
                only=Harm.COMPACTION,
            )
    for change, old, new in _changes(history):
        write = change.write_of(Field.BASE, Field.LOG)
        soon = write.life.emitted_between(write.at_ns - LATE_INDEX_NS, write.at_ns + LATE_INDEX_NS)
        saves = [each for each in soon if type(each.event) is Persisted]
        if new.base > old.base and not any(getattr(each.event, "snapshot_bytes", None) for each in saves):
            text = f"{write.who} shortened its log up to index {new.base} {write.when}, and saved no snapshot with it"
            save = next((each for each in saves if each.position > write.position), None)
            step = _called_from(history, save, write) if save else Omitted(write, SAVES, function=SAVES)
            yield Finding(
                Breach.SNAPSHOT_NOT_SAVED,
                text,
                step,
                only=Harm.COMPACTION,
            )


def _called_from(history: History, save: TraceMark, write: Write) -> Taken:
    """The call of a save in the function that has made a write."""
    sites = history.recording.sites
    writers = {sites[number].function for number in write.stack}
    stack = tuple(dropwhile(lambda number: sites[number].function not in writers, save.stack))
    return Taken(replace(save, stack=stack or save.stack), flaw=Flaw.EXACT)


def _never_compacted(got: TraceMark, index: int) -> int:
    return never(got, lambda state: state.log is None or state.log.base >= index - 1)


def _step(change: Writes, variable: Field, value: str = "") -> Taken | Omitted:
    write = change.write_of(variable)
    return Taken(write, value) if write.variable is variable else Omitted(change.writes[0], (variable,))


def entries(history: History) -> Iterator[Finding]:
    """A leader only appends entries of its term. A follower takes a leader's entries, and drops only what conflicts."""
    for change, old, new in _changes(history):
        write = change.write_of(Field.LOG)
        ends = change.before, change.after
        leads = all(history.leads(write, state) for state in ends) and change.before.term == change.after.term
        if new.base != old.base and new.base not in history.snapshots:
            continue  # all its indexes are wrong, which ``snapshots`` reports
        got = write.life.last_received(write)
        if (
            got
            and type(got.event) is SnapshotTaken
            and new.base == old.base < got.event.index
            and new.last < old.last
        ):
            name = history.name(Field.BASE)
            text = f"{write.who} cut its log for a snapshot up to index {got.event.index} {write.when}"
            step = Omitted(write, (Field.BASE,))
            yield Finding(Breach.WRONG_COMPACTION, f"{text}, and did not change {name}", step)
        elif needed := _needed(history, change, old, new, leads):
            cut = _shortest(change)
            text = (
                f"{cut.who} deleted index {needed[0]} from its log {cut.when}{_for_request(cut)}. {needed[1]}"
            )
            yield Finding(
                Breach.ENTRY_DELETED,
                text,
                Taken(cut, flaw=Flaw.STEP if new.base == old.base else Flaw.EXACT),
            )
        for (index, term), (_, lower) in pairwise(new.runs):
            if lower < term and old.term_at(index + 1) == lower and old.term_at(index) != term:
                text = (
                    f"{write.who} replaced index {index} by an entry of term {term} {write.when}{_for_request(write)}, "
                    f"and kept its old entry of term {lower} behind it"
                )
                yield Finding(
                    Breach.ENTRIES_NOT_STORED,
                    text,
                    Taken(write),
                )
        for index, term in new.lacking_in(old):
            did = f"{write.who} put an entry of term {term} at index {index} {write.when}"
            is_new = history.holders(index, term, change.position) <= {write.server}
            if leads and is_new and term != change.after.term:
                text = f"{did}, but it leads term {change.after.term}"
                yield Finding(
                    Breach.WRONG_ENTRY,
                    text,
                    Taken(write, "term$"),
                    advice="give a new entry current_term",
                )
                break
            may_lead = history.leads(write) or history.has_won(write, change.after)
            if is_new and not may_lead:
                text = (
                    f"{did}{_for_request(write)}. It does not lead, and no other server has had such an entry"
                )
                yield Finding(
                    Breach.WRONG_ENTRY,
                    text,
                    Taken(write),
                )
                break


def _needed(history: History, change: Writes, old: Log, new: Log, leads: bool) -> tuple[int, str] | None:
    """The first deleted entry that had to stay, and why."""
    for index, term in old.lacking_in(new):
        if history.committed_term(index, change.position) == term:
            return index, "That entry is committed"
        if leads:
            return index, "A leader never deletes its own entries"
        if term == change.after.term and new.term_at(index) is None:
            return index, f"That entry is from the present leader, of term {term}"
    return None


def _shortest(change: Writes) -> Write:
    """The write after which the log was shortest."""
    writes = [each for each in change.writes if isinstance(each.new, Entries)]
    return min(writes, key=lambda each: each.new.runs[-1:], default=change.write_of(*OF_THE_LOG))


def _for_request(write: Write) -> str:
    got = write.life.last_received(write)
    if got is None or (call := got.call) is None or type(got.event) is not RpcDelivered:
        return ""
    return f", for {got.named}" + (
        f", which ends at index {call.covered_index}" if call.kind is APPEND else ""
    )
