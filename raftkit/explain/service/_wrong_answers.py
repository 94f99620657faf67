"""Why a history is not linearizable: which write an answer has twice, or lacks.

The trace shows what Raft delivered, and not what the service executed. A command at two indexes is legal; only a
value that a clerk has read proves that it was executed twice.
"""

from collections.abc import Iterator, Sequence

from raftkit.explain.cause import Cause, at, each_of
from raftkit.explain.history import RunHistory
from raftkit.explain.service._operations import ClerkOperation, indexes_text, reached
from raftkit.trace import Applied, Event, Restored, ServerCreated, SnapshotApplied

Found = tuple[Cause, ClerkOperation]
"""A cause, and the write that it is about."""

_SKIP_REPEATED = "when a command is applied, skip it if this clerk's request has been executed before"
_SKIP_OLDER = "skip every request up to the clerk's highest number, and not only its newest one"
_SAVE_TABLE = "put the table of executed requests into the snapshot, and restore it from there"
_WHOLE_SNAPSHOT = "a snapshot must hold the state at exactly its index, and must replace only an older state"


def wrong_answer(
    blocked: ClerkOperation, shown: Sequence[ClerkOperation], every: Sequence[ClerkOperation]
) -> Iterator[Found]:
    """Yield the causes that fit, the best first. No order explains ``shown``; ``blocked`` made it impossible."""
    on_key = [each for each in every if each.called.key == blocked.called.key and each.called.value]
    acknowledged = [each for each in shown if each.called.value and _says_done(each)]
    for write in on_key:
        if (times := write.count_in(blocked.value_read)) > 1:
            yield _executed_again(
                write, blocked, every, f"took effect more than once: {blocked} has its value {times} times"
            )
    for write in shown:
        reader = next((each for each in shown if write.count_in(each.value_read)), None)
        if reader and write.returned and write.returned.result == "ErrVersion":
            yield _denied(write, reader)
    for write in on_key:
        if write.called.expected and write.count_in(blocked.value_read):
            yield from _wrong_version(write, blocked)
    for write in acknowledged:
        if write.starts and not write.commits:
            yield _never_committed(write)
    for write in on_key:
        if write.called.kind == "put" and write.count_in(blocked.value_read) and len(write.commits) > 1:
            yield from _overwritten(write, blocked, acknowledged, every)
    for write in reversed(acknowledged):
        is_missing = blocked.called.kind == "get" and not write.count_in(blocked.value_read)
        if is_missing and write.commits and write.ended_before(blocked.called):
            yield from _missing(write, blocked, on_key)


def _says_done(write: ClerkOperation) -> bool:
    return write.returned is not None and write.returned.result in (None, "OK")


def _overwritten(
    put: ClerkOperation,
    read: ClerkOperation,
    acknowledged: Sequence[ClerkOperation],
    every: Sequence[ClerkOperation],
) -> Iterator[Found]:
    """A read shows a Put, and lacks a later write that lies between two indexes of the Put."""
    for other in acknowledged:
        is_between = other.commits and min(put.commits) < min(other.commits) < max(put.commits)
        is_missing = other.ended_before(read.called) and not other.count_in(read.value_read)
        if is_between and is_missing:
            shows = f"has replaced {other} of index {min(other.commits)}, as {read} shows"
            yield _executed_again(put, read, every, shows)


def _executed_again(
    write: ClerkOperation, read: ClerkOperation, every: Sequence[ClerkOperation], shows: str
) -> Found:
    history, indexes, answer = write.history, list(write.commits), read.last_answer
    text = f"{write} {shows}"
    advice = [_SKIP_REPEATED]
    proofs: list[Event] = []
    if len(indexes) > 1:
        text += f". Raft delivered it at {indexes_text(indexes)}, which is legal for a repeated request"
        if len({str(each.command) for each in write.commits.values()}) > 1:
            advice = [*advice, "the commands differ: a repeated request must have the number of the first"]
        own = [each for each in every if each.called.client == write.called.client and each.called.value]
        later = own[own.index(write) + 1 :][:1]
        if later and later[0].commits and min(later[0].commits) < indexes[-1]:
            text += f". Before the last of them is the clerk's next write, at index {min(later[0].commits)}"
            advice = [_SKIP_OLDER, *advice]
        loads: list[SnapshotApplied | Restored] = [*history.all(SnapshotApplied), *history.all(Restored)]
        if load := next((each for each in loads if indexes[0] <= each.index < indexes[-1]), None):
            text += f". S{load.server} loaded a snapshot that ends between them"
            advice, proofs = [_SAVE_TABLE, *advice], [load]
    elif indexes:
        text += f". Only index {indexes[0]} has it"
        advice = ["change the state only for commands from Raft, and not in the handler"]
        if answer and (last := _last_load(history, answer.target, write.commits[indexes[0]], answer)):
            advice, proofs = [_WHOLE_SNAPSHOT, *advice], [last]
    step = write.commits[indexes[-1]] if len(indexes) == 2 else None
    return Cause("executed_again", (), text, each_of(*advice), step, proofs), write


def _denied(write: ClerkOperation, read: ClerkOperation) -> Found:
    text = f"{write} returned ErrVersion, which promises that it had no effect. But {read} returned its value"
    advice = "return ErrVersion only for a Put that has changed nothing"
    if len(write.requests) > 1:
        advice = "return ErrMaybe if ErrVersion answers any request but the first, also after ErrWrongLeader"
    is_retry = len(write.starts) > 1 and any(each.index in write.commits for each in write.starts[:-1])
    return Cause("denied_retry" if is_retry else "denied_write", (), text, advice, write.returned), write


def _wrong_version(put: ClerkOperation, read: ClerkOperation) -> Iterator[Found]:
    result, answer = read.returned and read.returned.result, read.last_answer
    if answer and isinstance(result, list) and result[1] != (version := str(int(put.called.expected) + 1)):
        text = f"{read} returned the value of {put} with version {result[1]}, but that Put makes version {version}"
        load = _last_load(put.history, answer.target, None, answer)
        advice = each_of(
            "keep the versions in the snapshot" if load else "", "add 1 for each Put that succeeds"
        )
        yield Cause("wrong_version", (answer.target,), text, advice, answer, [load] if load else []), put


def _never_committed(write: ClerkOperation) -> Found:
    start = write.starts[-1]
    text = f"{write} returned as done, but Raft never delivered it. S{start.server} started it at index {start.index}"
    if start.index in write.history.first_applied:
        text += ", and another command was committed there"
    advice = "answer only when the index has been applied, and only if it has this very request: a leader may lose it"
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
        advice = "answer a Get only when its own command has been applied: a server may lead no longer, or be behind"
        yield Cause("stale_read", (server,), text, advice, answer), write
    elif not any(index < max(each.commits, default=0) for each in puts):
        text += f". S{server} answered, and its service had got the log up to index {last}"
        advice = "skip a write only if this clerk has used this number before"
        load = _last_load(history, server, None, answer)
        advice = each_of(
            _WHOLE_SNAPSHOT if load else "", advice, "answer a Get only with the result of its own command"
        )
        yield Cause("write_missing", (server,), text, advice, answer, [load] if load else []), write


def _last_load(history: RunHistory, server: int, after: Applied | None, before: Event) -> Event | None:
    """The last snapshot that a server's service got or started with, between two events."""
    for event in reversed(history.of(server, after, before)):
        if type(event) is SnapshotApplied or (type(event) is ServerCreated and event.snapshot_bytes):
            return event
    return None
