"""Why a history is not linearizable: which answer the key's state does not allow, and what led to that.

The trace shows what Raft delivered, and not what the service executed. A command at two indexes is legal; only a
value that a clerk has read proves that it was executed twice.
"""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from raftkit.explain.by_kind import NO_CAUSE
from raftkit.explain.cause import Cause, at
from raftkit.explain.service._due_answers import WrongAnswer, first_wrong_answer
from raftkit.explain.service._operations import ClerkOperation, indexes_text, reached
from raftkit.explain.value_text import difference
from raftkit.linearizability import place_of_write
from raftkit.trace import Applied, Event, Restored, RpcReplied, ServerCreated, SnapshotApplied, SnapshotTaken
from raftkit.trace.history import RunHistory

Found = tuple[Cause, ClerkOperation]
"""A cause, and the write that it is about."""
OF_ONE_WRITE = ("write_missing", "executed_again")
"""The causes that name a write which a service has lost, or has executed twice."""


def wrong_answer(
    blocked: ClerkOperation, shown: Sequence[ClerkOperation], every: Sequence[ClerkOperation]
) -> tuple[Cause, list[ClerkOperation]]:
    """Return the cause, and the calls that it is about. No order explains ``shown``; ``blocked`` made it impossible.

    Best is a write that the answer has twice, denies or lacks. Next best is what the answer should have been.
    """
    wrong = first_wrong_answer([each for each in every if each.called.key == blocked.called.key])
    if wrong and wrong.call.returned and blocked.ended_before(wrong.call.returned):
        # `first_wrong_answer` can pass over a call, such as a read after many writes, and find a later one.
        # The headline names `blocked`, so the report explains that call if it can.
        cause, calls = _cause_of(blocked, None, shown, every)
        if cause is not NO_CAUSE:
            return cause, calls
    return _cause_of(wrong.call if wrong else blocked, wrong, shown, every)


def _cause_of(
    call: ClerkOperation,
    wrong: WrongAnswer | None,
    shown: Sequence[ClerkOperation],
    every: Sequence[ClerkOperation],
) -> tuple[Cause, list[ClerkOperation]]:
    """Return why one call has got its answer. ``wrong`` has the answers that were due, if they are known."""
    on_key = [each for each in every if each.called.key == call.called.key]
    writes = _recognisable_writes(call, on_key)
    for cause, write in _denied_writes(call, shown, on_key):
        return cause, [write]
    is_sharded = bool(call.history.group_of(0))
    evidence = shown if call in shown else []
    for cause, write in (
        _across_groups(call, writes) if is_sharded else _reasons(call, evidence, writes, every)
    ):
        earlier = (each.called.value for each in writes if each.ended_before(write.called))
        call.wrong_at = place_of_write(call.value_read, write.called.value, earlier)
        return cause, [write, call]
    if wrong:
        answer = call.last_answer
        servers = (answer.target,) if answer else ()
        return Cause("wrong_answer", servers, wrong.text), [call]
    return NO_CAUSE, [call] if is_sharded else _with_last_write(call, shown)


def _with_last_write(call: ClerkOperation, shown: Sequence[ClerkOperation]) -> list[ClerkOperation]:
    """Return the calls to tell where no cause is known: a write alone, and a read with the last write beside it."""
    writes = [each for each in shown if each.called.value]
    return [call] if call.called.value else [*writes[-1:], call]


def _recognisable_writes(read: ClerkOperation, on_key: Sequence[ClerkOperation]) -> list[ClerkOperation]:
    """Return the writes of a key that can be told apart by their values in what a read has returned.

    raftkit's own clerks write unique values. The course's tests repeat theirs, so there only those writes count that
    the read can show, and whose value is no part of another such write.
    """
    writes = [each for each in on_key if each.called.value]
    has_unique_values = len({each.called.value for each in writes}) == len(writes)
    if has_unique_values and not read.history.names_operations:
        return writes
    visible = _visible_to(read, on_key)
    return [each for each in visible if sum(each.count_in(other.called.value) for other in visible) == 1]


def _visible_to(read: ClerkOperation, on_key: Sequence[ClerkOperation]) -> list[ClerkOperation]:
    """Return the writes that a read may show: they began before it ended, and no earlier Put has replaced them."""
    earlier = [each for each in on_key if each.ended_before(read.called)]
    puts = [each for each in earlier if each.called.kind == "put" and _says_done(each)]

    def is_visible(write: ClerkOperation) -> bool:
        is_replaced = bool(puts) and write.ended_before(puts[-1].called)
        return not is_replaced and not read.ended_before(write.called)

    return [each for each in on_key if each.called.value and is_visible(each)]


def _says_done(write: ClerkOperation) -> bool:
    """Whether a write has returned, and without an error."""
    return write.returned is not None and write.returned.result in (None, "OK")


def _lacks(read: ClerkOperation, write: ClerkOperation) -> bool:
    """Whether a Get lacks the value of a write that was committed, and had returned as done before the Get began."""
    is_due = _says_done(write) and bool(write.commits) and write.ended_before(read.called)
    return read.called.kind == "get" and is_due and not write.count_in(read.value_read)


def _puts_in(read: ClerkOperation, writes: Sequence[ClerkOperation]) -> list[ClerkOperation]:
    """Return the Puts whose values a read has returned. Such a Put has rightly replaced all writes before it."""
    return [each for each in writes if each.called.kind == "put" and each.count_in(read.value_read)]


def _across_groups(call: ClerkOperation, writes: Sequence[ClerkOperation]) -> Iterator[Found]:
    """In a sharded service, find a write that an answer has twice or lacks, and say where that was committed.

    No more is known: a key moves between groups, whose indexes cannot be compared.
    """
    answer = call.last_answer
    if answer is None:
        return
    for write in writes:
        if write.count_in(call.value_read) > 1:
            text = _executed_again_text(write, call)
            if write.commits:  # if two groups committed it, the new one did not know the request
                text += f". It was committed at {write.commits_text}"
            yield Cause("executed_again", (answer.target,), text, step=answer), write
    gave = f"S{answer.target} of {call.history.group_of(answer.target)} gave this answer at {at(answer)}"
    puts = _puts_in(call, writes)
    for write in reversed(writes):
        if _lacks(call, write) and all(put.ended_before(write.called) for put in puts):
            text = (
                f"{call} lacks {write}, which was committed at {write.commits_text} and had returned. {gave}"
            )
            yield Cause("write_missing", (answer.target,), text, step=answer), write


def _reasons(
    blocked: ClerkOperation,
    shown: Sequence[ClerkOperation],
    writes: Sequence[ClerkOperation],
    every: Sequence[ClerkOperation],
) -> Iterator[Found]:
    """Yield what the trace shows of a write that an answer has twice, denies or lacks, the best first."""
    for write in writes:
        if write.count_in(blocked.value_read) > 1:
            yield _executed_again(write, blocked, every)
    shown_writes = [each for each in shown if each.called.value]
    for write in shown_writes:
        if _says_done(write) and write.starts and not write.commits:
            yield _never_committed(write)
    # The search for a short counter-example may have chosen another read in the place of the write.
    emptying = [each for each in every if each.called.key == blocked.called.key and _empties(each, blocked)]
    others = [each for each in writes if all(put.ended_before(each.called) for put in emptying)]
    for write in (*reversed(shown_writes), *others):
        if _lacks(blocked, write):
            yield from _missing(write, blocked, writes)


def _empties(call: ClerkOperation, read: ClerkOperation) -> bool:
    """Whether a call is a Put of an empty value that a read may show. No value can tell that it has taken effect."""
    return call.called.kind == "put" and not call.called.value and not read.ended_before(call.called)


def _denied_writes(
    call: ClerkOperation, shown: Sequence[ClerkOperation], on_key: Sequence[ClerkOperation]
) -> Iterator[Found]:
    """Yield each of the failure's Puts that returned ErrVersion, though a Get has read what only it has written."""
    for write in (call, *shown):
        if not write.returned or write.returned.result != "ErrVersion":
            continue
        written = write.called.value, write.called.expected
        if sum((each.called.value, each.called.expected) == written for each in on_key) > 1:
            continue
        for read in on_key:
            match read.returned and read.returned.result:
                case [value, version, "OK"] if (value, str(int(version) - 1)) == written:
                    yield _denied(write, read)


def _executed_again_text(write: ClerkOperation, read: ClerkOperation) -> str:
    return f"{write} took effect more than once: {read} has its value {write.count_in(read.value_read)} times"


def _executed_again(write: ClerkOperation, read: ClerkOperation, every: Sequence[ClerkOperation]) -> Found:
    """Say that a read has a write twice, and how that may have come about: at several indexes, or at a single one."""
    history, indexes, answer = write.history, list(write.commits), read.last_answer
    text = _executed_again_text(write, read)
    if len(indexes) > 1:
        return _executed_at_each_index(write, every, text, answer), write
    proofs = []
    if indexes:
        text += f". It is in the log only at index {indexes[0]}"
        # The snapshot may have had the write already, and the service then got its entry, too.
        if answer and (load := _last_load(history, answer.target, write.commits[indexes[0]], answer)):
            text += f". S{answer.target} was given a snapshot at {at(load)}"
            proofs = [load]
    return Cause("executed_again", (), text, proofs=proofs), write


def _executed_at_each_index(
    write: ClerkOperation, every: Sequence[ClerkOperation], text: str, answer: RpcReplied | None
) -> Cause:
    """A write is in the log several times, as a retry may be. Add what can have kept the service from noticing that."""
    history, indexes = write.history, list(write.commits)
    text += f". Raft delivered it at {indexes_text(indexes)}, which is legal for a repeated request"
    # The clerk may have given each try a new number.
    first, *others = (each.command for each in write.commits.values())
    if differing := [each for each in others if str(each) != str(first)]:
        text += f". These commands differ: {difference(first, differing[0])}"
    # The service may compare a request only with the clerk's latest one.
    next_index = _index_of_next_write(write, every)
    if next_index is not None and next_index < indexes[-1]:
        text += f". The clerk's next write is at index {next_index}, before the last duplicate"
    # Its snapshots may lack the table of executed requests.
    loads: list[SnapshotApplied | Restored] = [*history.all(SnapshotApplied), *history.all(Restored)]
    between = [each for each in loads if indexes[0] <= each.index < indexes[-1]]
    if between:
        text += f". S{between[0].server} was given a snapshot that ends between the duplicates"
    elif answer and (load := _last_load(history, answer.target, write.deliveries[0], answer)):
        text += f". After the first delivery, S{answer.target} was given a snapshot at {at(load)}"
    step = (
        write.commits[indexes[-1]] if len(indexes) == 2 else None
    )  # of more, any may be the one that counted
    return Cause("executed_again", (), text, step=step, proofs=between[:1])


def _index_of_next_write(write: ClerkOperation, every: Sequence[ClerkOperation]) -> int | None:
    """Return the first index at which the same clerk's next write was committed; None if there is none."""
    own = [each for each in every if each.called.client == write.called.client and each.called.value]
    later = own[own.index(write) + 1 :]
    return min(later[0].commits, default=None) if later else None


def _denied(write: ClerkOperation, read: ClerkOperation) -> Found:
    """Say that a Put took effect in spite of ErrVersion. Usually its first try did, and its retry got the error."""
    text = f"ErrVersion promises that the Put had no effect, but {read} returned its value"
    first = next((each for each in write.requests if each.delivery and not each.answer), None)
    is_in_log = len(write.starts) > 1 and any(each.index in write.commits for each in write.starts[:-1])
    if first:
        text += f". S{first.server} had received an earlier attempt, whose reply did not reach the clerk"
    elif is_in_log:
        text += f". An earlier attempt was committed: it is at {write.commits_text}"
    # The handout asks for this whatever the servers do, so the advice is sure.
    advice = "return ErrMaybe from the clerk if a resent Put gets ErrVersion" if first or is_in_log else ""
    return Cause("denied_retry" if is_in_log else "denied_write", (), text, advice, write.returned), write


def _never_committed(write: ClerkOperation) -> Found:
    """Say that a service answered a write as done when start() had accepted it, but Raft never committed it."""
    start = write.starts[-1]
    text = f"{write} returned success, but Raft never delivered it. S{start.server} started it at index {start.index}"
    if start.index in write.history.first_applied:
        text += ", and another command was committed there"
    return Cause("never_committed", (start.server,), text, step=write.last_answer), write


def _missing(
    write: ClerkOperation, read: ClerkOperation, on_key: Sequence[ClerkOperation]
) -> Iterator[Found]:
    """A read lacks an earlier write. Its server either had not applied that yet, or had applied it and lost it."""
    history, index, answer = write.history, min(write.commits), read.last_answer
    if answer is None or (last := reached(history, answer.target, answer)) is None:
        return
    server = answer.target
    puts = _puts_in(read, on_key)
    is_rightly_replaced = any(index < min(put.commits, default=0) for put in puts)
    text = f"{read} lacks {write}, which was committed at index {index} and had returned"
    if last < index:
        text += f". S{server} answered at {at(answer)}, when its service had received the log only up to index {last}"
        yield Cause("stale_read", (server,), text, step=answer), write
    elif not is_rightly_replaced:
        if setback := find_setback(history, server, index, answer):
            yield (
                Cause("write_missing", (server,), f"{text}. {setback.text}", "", answer, setback.proofs),
                write,
            )
            return
        text += f". S{server} answered, and its service had received the log up to index {last}"
        # A Put that is in the log both before and after the write may have been executed again.
        for put in (each for each in puts if index < max(each.commits, default=0)):
            text += f". The answer has the value of {put}, which is at {indexes_text(list(put.commits))}"
        load, load_text = _load_since(history, server, index, answer)
        text += load_text
        yield Cause("write_missing", (server,), text, "", answer, [load] if load else []), write


def _load_since(history: RunHistory, server: int, index: int, before: Event) -> tuple[Event | None, str]:
    """Return the snapshot that may have taken an index from a service, with a sentence.

    A service may load a leader's snapshot late. But the one that it has started with precedes all that it has got.
    """
    applies = (each for each in reversed(history.of(server, before=before)) if type(each) is Applied)
    got = next((each for each in applies if each.index == index), None)
    load = _last_load(history, server, None, before)
    if type(load) is ServerCreated and got and history.is_before(load, got):
        load = None
    if not history.all(SnapshotApplied):  # up to 2020, a lab hands snapshots over in a way of its own
        for each in reversed(history.handled_by(server, load or got, before)):
            if each.call.is_snapshot and (end := each.call.last_index) is not None and end < index:
                return (
                    each.delivery,
                    f". Its Raft was sent a snapshot up to index {end} at {at(each.delivery)}",
                )
    return load, f". It had been given a snapshot at {at(load)}" if load else ""


def _last_load(history: RunHistory, server: int, after: Applied | None, before: Event) -> Event | None:
    """The last snapshot that a server's service got or started with, between two events."""
    for event in reversed(history.of(server, after, before)):
        if type(event) is SnapshotApplied or (type(event) is ServerCreated and event.snapshot_bytes):
            return event
    return None


class Setback(NamedTuple):
    """A service was given a snapshot that ends before an index, and has not got that index since."""

    text: str
    proofs: list[Event]


def find_setback(history: RunHistory, server: int, index: int, before: Event) -> Setback | None:
    """Return the old snapshot that has taken an index from a server, or from the server whose snapshot it has."""
    holder, last = server, _last_news(history, server, index, before)
    while type(last) is SnapshotApplied and last.index >= index:
        if (taken := _making_of(history, last)) is None:
            return None
        holder, last = taken.server, _last_news(history, taken.server, index, taken)
    if type(last) is not SnapshotApplied:
        return None
    got = [each for each in history.of(holder, before=last) if type(each) is Applied and each.index == index]
    if not got:
        return None
    who = (
        f"S{holder}'s service"
        if holder == server
        else f"S{server} was given a snapshot from S{holder}, which"
    )
    text = (
        f"{who} got index {index} at {at(got[-1])}, and then a snapshot that ends at index {last.index}, "
        f"at {at(last)}"
    )
    return Setback(text, [got[-1], last])


def _last_news(history: RunHistory, server: int, index: int, before: Event) -> Event | None:
    """Return the last event that gave a service this index, or replaced its state."""
    for event in reversed(history.of(server, before=before)):
        if type(event) is SnapshotApplied or (type(event) is Applied and event.index == index):
            return event
    return None


def _making_of(history: RunHistory, given: SnapshotApplied) -> SnapshotTaken | None:
    """Return where a snapshot was made; None if several servers have made one with its index and size."""
    alike = [
        each
        for each in history.all(SnapshotTaken)
        if (each.index, each.bytes) == (given.index, given.bytes) and history.is_before(each, given)
    ]
    return alike[0] if len({each.server for each in alike}) == 1 else None
