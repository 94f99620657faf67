"""A log changes only as the paper says: by a command, by a leader's entries, or by a snapshot (§5.3, §7)."""

from collections.abc import Iterator
from dataclasses import replace
from itertools import pairwise

from raftkit.invariants.recording.history import MOST_ENTRIES, History, cut_without_new_start
from raftkit.invariants.recording.incarnation import TraceMark, Write, Writes
from raftkit.invariants.recording.log import Field, Log
from raftkit.invariants.rule import rule
from raftkit.invariants.violation import Flaw, Omitted, Taken, Violation
from raftkit.invariants.violation_kinds import ViolationKind
from raftkit.model import remedies
from raftkit.trace import SnapshotTaken


def log_changes(history: History) -> Iterator[tuple[Writes, Log, Log]]:
    """Yield each change of a log that can be read, with the log before and after it."""
    for change in history.changes:
        old, new = change.before.log, change.after.log
        if old and new and old != new and max(abs(old.last), abs(new.last)) < MOST_ENTRIES:
            yield change, old, new


@rule(Field.TERM, Field.LOG)
def wrong_entries(history: History) -> Iterator[Violation]:
    """A leader only appends entries of its term. A follower takes a leader's entries, and drops just what conflicts."""
    for change, old, new in log_changes(history):
        if new.base != old.base and new.base not in history.snapshots:
            continue  # all its indexes are wrong, which ``wrong_compactions`` reports
        for wrong in _wrong_changes(history, change, old, new):
            is_shown = change.write_of(Field.LOG).first_showing(lambda state: state.log) is not None
            yield wrong if is_shown else replace(wrong, may_be_safe=True)


def _wrong_changes(history: History, change: Writes, old: Log, new: Log) -> Iterator[Violation]:
    if (index := cut_without_new_start(change)) is not None:
        yield _start_not_moved(history, change.cut_of_log(), index)
    elif deleted := _wrongly_deleted(history, change, old, new):
        yield _entry_deleted(history, change, *deleted, old, new)
    yield from _conflicting_tail_kept(change, old, new)
    if wrong := _invented_entry(history, change, old, new):
        yield wrong


def _leads_throughout(history: History, change: Writes) -> bool:
    """Whether a server leads the same term before and after a change of its log."""
    write, before, after = change.write_of(Field.LOG), change.before, change.after
    return before.term == after.term and history.leads(write, before) and history.leads(write, after)


def _start_not_moved(history: History, write: Write, index: int) -> Violation:
    """Describe a server that has dropped entries for a snapshot, and has not noted that snapshot's index."""
    text = (
        f"{write.who} trimmed its log for a snapshot up to index {index} {write.when}, and did not change "
        f"{history.name(Field.BASE)}"
    )
    return Violation(ViolationKind.WRONG_COMPACTION, text, Omitted(write, (Field.BASE,)), may_be_safe=True)


def _wrongly_deleted(history: History, change: Writes, old: Log, new: Log) -> tuple[int, str] | None:
    """Return the index of the first deleted entry that had to stay, and why it had to."""
    for index, term in old.lacking_in(new):
        if history.committed_term(index, change.position) == term:
            return index, "The deleted entry is committed"
        if term != change.after.term and not _leads_throughout(history, change):
            continue
        if _has_later_leader(change):
            return None
        if _leads_throughout(history, change):
            return index, "A leader never deletes its own entries"
        # A late request ends earlier, but it cannot conflict with what the same leader has sent since.
        if new.term_at(index) is None:
            return index, f"The deleted entry came from the current leader, in term {term}"
    return None


def _has_later_leader(change: Writes) -> bool:
    """Whether the leader of a later term has called. A server may store its entries first, and then adopt its term."""
    write = change.write_of(Field.LOG)
    calls = (got.delivered for got in reversed(write.life.received) if got.position < write.position)
    return any(call and not call.is_vote_request and call.term > (change.after.term or 0) for call in calls)


def _entry_deleted(history: History, change: Writes, index: int, why: str, old: Log, new: Log) -> Violation:
    """Describe a wrong deletion."""
    cut = change.cut_of_log()
    text = f"{cut.who} deleted index {index} from its log {cut.when}{_request_clause(cut)}. {why}"
    step = Taken(cut, flaw=Flaw.STEP if new.base == old.base else Flaw.EXACT)
    wrong = Violation(
        ViolationKind.ENTRY_DELETED,
        text,
        step,
        advice=_advice_on_cut(history, cut, old, new),
        entries=range(index, old.last + 1),
    )
    if _obeys_old_leader(cut):
        # The cut may well be at a conflict. The mistake is that the request got this far.
        text = f"{text}, and {cut.who} was already in term {cut.state.term}"
        return replace(wrong, text=text, advice=remedies.REFUSE_OLD_TERM)
    if (leader := _leader_with_other_entry(history, change, index, old)) is None:
        return wrong
    return replace(
        wrong,
        text=f"{text}, but its leader S{leader} has a different entry there. So the mistake happened before this "
        "deletion",
        step=Taken(cut, flaw=Flaw.UNKNOWN),
        advice="",
        may_be_safe=True,
    )


def _obeys_old_leader(write: Write) -> bool:
    """Whether a write is made for a leader's request of an earlier term than the server's own."""
    call = write.request_at_hand()
    return call is not None and not call.is_vote_request and call.term < (write.state.term or 0)


def _leader_with_other_entry(history: History, change: Writes, index: int, old: Log) -> int | None:
    """Return a follower's leader, if their logs conflict at an index. Then the paper demands the follower's cut."""
    term, own_term = change.after.term or 0, old.term_at(index)
    for leader in sorted(history.leaders_of(term) - {change.writes[-1].server}):
        life = history.life_of(leader, change.position)
        log = next((each.log for each in life.states_in(term, change.position)), None) if life else None
        if log and own_term is not None and log.contradicts(index, own_term):
            return leader
    return None


def _advice_on_cut(history: History, cut: Write, old: Log, new: Log) -> str | None:
    """Say what has to stay of a log that is cut for a snapshot; None if it is cut for something else."""
    got = cut.message_at_hand()
    if new.base > old.base and not (got and got.delivered):
        # An event loop cuts the log for a snapshot that another thread has got. The log's new start tells which.
        earlier = (each for each in reversed(cut.life.received) if each.position < cut.position)
        got = next((each for each in earlier if snapshot_index(history, each) == new.base), got)
        if got is None or got.answered:
            return ""
    if got and got.delivered and got.delivered.is_snapshot:
        return (
            "ignore a snapshot that ends at or before commit_index. If the log has the snapshot's last entry (same "
            "index and term), keep the later entries; otherwise discard the whole log"
        )
    return ViolationKind.WRONG_COMPACTION.advice if got and got.shows(SnapshotTaken) else None


def snapshot_index(history: History, got: TraceMark) -> int | None:
    """Return where the snapshot ends that a server gets from its service or from a leader; None for other events."""
    if type(got.event) is SnapshotTaken:
        return history.layout.index_in_log(got.event.index)
    return got.delivered.last_index if got.delivered and got.delivered.is_snapshot else None


def _conflicting_tail_kept(change: Writes, old: Log, new: Log) -> Iterator[Violation]:
    """Yield a step where a follower has overwritten an entry, and kept those behind it: terms 1 2 2 become 1 3 2."""
    for (index, term), (_, next_term) in pairwise(new.runs):
        is_overwritten = old.term_at(index) != term
        is_next_old = old.term_at(index + 1) == next_term
        if next_term < term and is_overwritten and is_next_old:
            write = change.write_of_entry(index)
            text = (
                f"{write.who} replaced index {index} with an entry of term {term} "
                f"{write.when}{_request_clause(write)}, but kept the next entry, which has term {next_term}"
            )
            yield Violation(
                ViolationKind.ENTRIES_NOT_STORED, text, Taken(write), entries=range(index + 1, new.last + 1)
            )


def _invented_entry(history: History, change: Writes, old: Log, new: Log) -> Violation | None:
    """Check the added entries that no other server has ever had. Only a leader may make one, and only of its term."""
    last = change.write_of(Field.LOG)
    for index, term in new.lacking_in(old):
        if history.holders(index, term, last.position) - {last.server}:
            continue
        write = change.write_of_entry(index)
        entries = range(index, new.last + 1)
        did = f"{write.who} put an entry of term {term} at index {index} {write.when}"
        if term != change.after.term and _leads_throughout(history, change):
            text, advice = (
                (f"{did}, but it is the leader of term {change.after.term}"),
                "set a new entry's term to current_term",
            )
            return Violation(
                ViolationKind.WRONG_ENTRY, text, Taken(write, "term$"), advice=advice, entries=entries
            )
        if not (history.leads(write) or history.has_won(write, change.after)):
            text = (
                f"{did}{_request_clause(write)}. It is not the leader, and no other server has had that entry"
            )
            return Violation(ViolationKind.WRONG_ENTRY, text, Taken(write), entries=entries, led_term=term)
    return None


def _request_clause(write: Write) -> str:
    """Say for which request a thread has made a write, as a clause; empty if it handles none."""
    got = write.message_at_hand()
    if got is None or (call := got.delivered) is None:
        return ""
    end = f" (the request ends at index {call.covered_index})" if call.is_append else ""
    return f", while handling {got.request_text}{end}"
