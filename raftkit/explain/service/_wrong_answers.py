"""Why a history is not linearizable: which answer the key's state does not allow, and what led to that.

The trace shows what Raft delivered, and not what the service executed. A command at two indexes is legal; only a
value that a clerk has read proves that it was executed twice.
"""

from collections.abc import Iterator, Sequence

from raftkit.explain.by_kind import NO_CAUSE
from raftkit.explain.cause import Cause, at
from raftkit.explain.history import RunHistory
from raftkit.explain.service._due_answers import WrongAnswer, first_wrong_answer
from raftkit.explain.service._operations import ClerkOperation, indexes_text, reached
from raftkit.explain.value_text import difference
from raftkit.trace import Applied, Event, Restored, ServerCreated, SnapshotApplied

Found = tuple[Cause, ClerkOperation]
"""A cause, and the write that it is about."""
_MOVE_REQUESTS = (
    "move the table of executed requests with a shard: a clerk may repeat a request in the new group"
)


def wrong_answer(
    blocked: ClerkOperation, shown: Sequence[ClerkOperation], every: Sequence[ClerkOperation]
) -> tuple[Cause, list[ClerkOperation]]:
    """Return the cause, and the calls that it is about. No order explains ``shown``; ``blocked`` made it impossible."""
    on_key = [each for each in every if each.called.key == blocked.called.key]
    wrong = first_wrong_answer(on_key)
    call = wrong.call if wrong else blocked
    writes = [each for each in on_key if each.called.value]
    if call.history.names_operations or len({each.called.value for each in writes}) < len(writes):
        writes = _distinct(call, on_key)
    if call.history.group_of(0):
        return _across_groups(call, writes, wrong)
    for cause, write in _reasons(call, shown if call in shown else [], writes, every):
        return cause, [write, call]
    if wrong:
        answer = call.last_answer
        servers = (answer.target,) if answer else ()
        return Cause("wrong_answer", servers, wrong.text, step=answer or call.returned), [call]
    others = [each for each in shown if each is not blocked and each.called.value]
    return NO_CAUSE, [*([] if blocked.called.value else others[-1:]), blocked]


def _distinct(read: ClerkOperation, on_key: Sequence[ClerkOperation]) -> list[ClerkOperation]:
    """The writes that a read may show, unless a value is part of another: the course's tests repeat values."""
    puts = [each for each in on_key if each.called.kind == "put" and each.ended_before(read.called)]
    puts = list(filter(_says_done, puts))
    writes = [
        each
        for each in on_key
        if each.called.value
        and not (puts and each.ended_before(puts[-1].called))
        and not read.ended_before(each.called)
    ]
    return [each for each in writes if sum(each.count_in(other.called.value) for other in writes) == 1]


def _across_groups(
    call: ClerkOperation, writes: Sequence[ClerkOperation], wrong: WrongAnswer | None
) -> tuple[Cause, list[ClerkOperation]]:
    """A key moves between groups, whose indexes cannot be compared. So this only says where a write was committed."""
    answer, value, group_of = call.last_answer, call.value_read, call.history.group_of
    if answer is None:
        return NO_CAUSE, [call]
    gave = f"S{answer.target} of {group_of(answer.target)} gave this answer at {at(answer)}"
    for write in (each for each in writes if each.count_in(value) > 1):
        text = f"{write} took effect more than once: {call} has its value {write.count_in(value)} times"
        text += f". It was committed at {write.commits_text}" * bool(write.commits)
        advice = _MOVE_REQUESTS if len({group_of(each.server) for each in write.deliveries}) > 1 else ""
        return Cause("executed_again", (answer.target,), text, advice, answer), [write, call]
    puts = [each for each in writes if each.called.kind == "put" and each.count_in(value)]
    for write in reversed(writes if call.called.kind == "get" else ()):
        is_due = _says_done(write) and write.ended_before(call.called) and write.commits
        if is_due and not write.count_in(value) and all(each.ended_before(write.called) for each in puts):
            text = (
                f"{call} lacks {write}, which was committed at {write.commits_text} and had returned. {gave}"
            )
            return Cause("write_missing", (answer.target,), text, step=answer), [write, call]
    return Cause(
        "wrong_answer", (answer.target,), f"{wrong.text}. {gave}", step=answer
    ) if wrong else NO_CAUSE, [call]


def _reasons(
    blocked: ClerkOperation,
    shown: Sequence[ClerkOperation],
    writes: Sequence[ClerkOperation],
    every: Sequence[ClerkOperation],
) -> Iterator[Found]:
    """Yield what the trace shows of a write that an answer has twice, denies or lacks, the best first."""
    acknowledged = [each for each in shown if each.called.value and _says_done(each)]
    for write in writes:
        if write.count_in(blocked.value_read) > 1:
            yield _executed_again(write, blocked, every)
    for write in shown:
        reader = next((each for each in shown if write.count_in(each.value_read)), None)
        if reader and write.returned and write.returned.result == "ErrVersion":
            yield _denied(write, reader)
    for write in acknowledged:
        if write.starts and not write.commits:
            yield _never_committed(write)
    for write in reversed(acknowledged):
        is_missing = blocked.called.kind == "get" and not write.count_in(blocked.value_read)
        if is_missing and write.commits and write.ended_before(blocked.called):
            yield from _missing(write, blocked, writes)


def _says_done(write: ClerkOperation) -> bool:
    return write.returned is not None and write.returned.result in (None, "OK")


def _executed_again(write: ClerkOperation, read: ClerkOperation, every: Sequence[ClerkOperation]) -> Found:
    history, indexes, answer = write.history, list(write.commits), read.last_answer
    text = f"{write} took effect more than once: {read} has its value {write.count_in(read.value_read)} times"
    proofs: list[Event] = []
    if len(indexes) > 1:
        text += f". Raft delivered it at {indexes_text(indexes)}, which is legal for a repeated request"
        first, *others = (each.command for each in write.commits.values())
        for other in [each for each in others if str(each) != str(first)][:1]:
            text += f". These commands differ: {difference(first, other)}"
        own = [each for each in every if each.called.client == write.called.client and each.called.value]
        later = own[own.index(write) + 1 :][:1]
        if later and later[0].commits and min(later[0].commits) < indexes[-1]:
            text += f". Before the last of them is the clerk's next write, at index {min(later[0].commits)}"
        loads: list[SnapshotApplied | Restored] = [*history.all(SnapshotApplied), *history.all(Restored)]
        if load := next((each for each in loads if indexes[0] <= each.index < indexes[-1]), None):
            text += f". S{load.server} loaded a snapshot that ends between them"
            proofs = [load]
    elif indexes:
        text += f". Only index {indexes[0]} has it"
        if answer and (last := _last_load(history, answer.target, write.commits[indexes[0]], answer)):
            text += f". S{answer.target} loaded a snapshot at {at(last)}"
            proofs = [last]
    step = write.commits[indexes[-1]] if len(indexes) == 2 else None
    advice = (
        "when a command is applied, skip it if that request of its clerk has been executed before"
        if len(indexes) > 1
        else ""
    )
    return Cause("executed_again", (), text, advice, step, proofs), write


def _denied(write: ClerkOperation, read: ClerkOperation) -> Found:
    text = f"{write} returned ErrVersion, which promises that it had no effect. But {read} returned its value"
    advice = (
        "let the clerk return ErrMaybe if a Put that it has sent again gets ErrVersion"
        if len(write.requests) > 1
        else ""
    )
    is_retry = len(write.starts) > 1 and any(each.index in write.commits for each in write.starts[:-1])
    return Cause("denied_retry" if is_retry else "denied_write", (), text, advice, write.returned), write


def _never_committed(write: ClerkOperation) -> Found:
    start = write.starts[-1]
    text = f"{write} returned as done, but Raft never delivered it. S{start.server} started it at index {start.index}"
    if start.index in write.history.first_applied:
        text += ", and another command was committed there"
    advice = "answer a call only after its own command has come from apply_ch"
    return Cause("never_committed", (start.server,), text, advice, write.last_answer), write


def _missing(
    write: ClerkOperation, read: ClerkOperation, on_key: Sequence[ClerkOperation]
) -> Iterator[Found]:
    """A read that began after a write had returned does not show it."""
    history, index, answer = write.history, min(write.commits), read.last_answer
    if answer is None or (last := reached(history, answer.target, answer)) is None:
        return
    server = answer.target
    puts = [each for each in on_key if each.called.kind == "put" and each.count_in(read.value_read)]
    text = f"{read} lacks {write}, which was committed at index {index} and had returned"
    if last < index:
        text += (
            f". S{server} answered at {at(answer)}, when its service had got the log only up to index {last}"
        )
        advice = "put a Get into the log like a write, and answer it only when it is applied"
        yield Cause("stale_read", (server,), text, advice, answer), write
    elif not any(index < min(each.commits, default=0) for each in puts):
        text += f". S{server} answered, and its service had got the log up to index {last}"
        for put in (each for each in puts if index < max(each.commits, default=0)):
            text += f". The answer has the value of {put}, which is at {indexes_text(list(put.commits))}"
        if load := _last_load(history, server, None, answer):
            text += f". It had loaded a snapshot at {at(load)}"
        yield Cause("write_missing", (server,), text, "", answer, [load] if load else []), write


def _last_load(history: RunHistory, server: int, after: Applied | None, before: Event) -> Event | None:
    """The last snapshot that a server's service got or started with, between two events."""
    for event in reversed(history.of(server, after, before)):
        if type(event) is SnapshotApplied or (type(event) is ServerCreated and event.snapshot_bytes):
            return event
    return None
