"""A snapshot replaces the log up to its last index (Raft §7, Figure 13)."""

from collections.abc import Iterator
from dataclasses import replace
from itertools import dropwhile

from raftkit.invariants.harm import Harm
from raftkit.invariants.recording.history import History, cut_without_new_start
from raftkit.invariants.recording.incarnation import TraceMark, Write, Writes
from raftkit.invariants.recording.log import Log
from raftkit.invariants.recording.variables import OF_THE_LOG, Field
from raftkit.invariants.rule import Certainty, RunSort, rule
from raftkit.invariants.rules.logs import log_changes
from raftkit.invariants.rules.saved_snapshots import cut_without_saved_snapshot
from raftkit.invariants.violation import Flaw, Omitted, Taken, Violation, overdue_ns
from raftkit.invariants.violation_kinds import ViolationKind
from raftkit.trace import SnapshotTaken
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
