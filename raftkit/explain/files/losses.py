"""Decides what kind of mistake has let a crash harm a change of a file."""

from enum import StrEnum

from raftkit.model.file_changes import CrashedFolder, MadeChange
from raftkit.model.files import FileChange, FolderOperation
from raftkit.trace import Event, Persisted, RpcReplied, RpcSent, ServerCrashed
from raftkit.trace.run_history import RunHistory


class Loss(StrEnum):
    """How a change was lost."""

    CUT_OFF = "cut_off"  # the crash came before it, in the middle of an update
    FAILED_SYNC = "failed_sync"
    RENAME_BEFORE_SYNC = "rename_before_sync"
    UNSYNCED = "unsynced"  # a message has left before its sync
    EMPTIED = "emptied"  # the old contents were removed first
    TORN = "torn"
    WRONG_ORDER = "wrong_order"


def classify(history: RunHistory, crash: CrashedFolder, made: MadeChange) -> tuple[Loss, list[MadeChange]]:
    """Return the first kind of loss that fits a change, and the other change that makes it harmful, if any."""
    earlier = _unsent_survivors_before(history, crash, made)
    if made.line > crash.files.line:
        return Loss.CUT_OFF, _begun_with(interrupted_update(history, crash, made, earlier), made)
    if made.sync_has_failed:
        return Loss.FAILED_SYNC, []
    later = [each for each in _survivors(crash) if each.line > made.line]
    if rename := _rename_of_contents(made, later):
        return Loss.RENAME_BEFORE_SYNC, [rename]
    if promise(history, crash, made) is not None:
        return Loss.UNSYNCED, []
    emptying = _last_emptying(earlier, made)
    if emptying and destroys(emptying.change):
        return Loss.EMPTIED, [emptying]
    if crash.left[made.line]:  # a part of it has survived
        return Loss.TORN, []
    return Loss.WRONG_ORDER, later[:1] or earlier[-1:]


def _survivors(crash: CrashedFolder) -> list[MadeChange]:
    """Return the changes of which a crash has left all or a part."""
    return [each for each in crash.files.changes if crash.left.get(each.line, True)]


def _unsent_survivors_before(history: RunHistory, crash: CrashedFolder, made: MadeChange) -> list[MadeChange]:
    """Return the surviving changes before this one, after which the server had sent no message until the crash."""
    return [
        each for each in _survivors(crash) if each.line < made.line and promise(history, crash, each) is None
    ]


def _last_emptying(earlier: list[MadeChange], made: MadeChange) -> MadeChange | None:
    """Return the last earlier change of the same file that wrote no data, such as its truncation or its creation."""
    found = [each for each in earlier if is_same_file(each.change, made.change) and not each.change.data]
    return found[-1] if found else None


def _rename_of_contents(made: MadeChange, later: list[MadeChange]) -> MadeChange | None:
    """Return the first later rename of the file, if this change is one of its contents and not of a name."""
    if made.change.names:
        return None
    return next(
        (each for each in later if each.change.node == made.change.node and each.change.old_path), None
    )


def _begun_with(update: list[MadeChange], cut_off: MadeChange) -> list[MadeChange]:
    """Return the one change of an interrupted update that makes the interruption harmful, if it has any change.

    That is the last one that emptied the same file, or else that destroyed anything, or else just the last one.
    """
    if emptying := _last_emptying(update, cut_off):
        return [emptying]
    destroying = [each for each in update if destroys(each.change)]
    return destroying[-1:] or update[-1:]


def interrupted_update(
    history: RunHistory, crash: CrashedFolder, cut_off: MadeChange, unsent: list[MadeChange]
) -> list[MadeChange]:
    """Return those of the changes since the server's last message that belong to one update with a cut-off change.

    A server may make several updates without a message between them, such as two compactions. What it did before an
    earlier crash belongs to another update. So does an earlier rename of the same file, with all that came before it.
    """
    crashes = (each for each in history.all(ServerCrashed) if each.server == crash.server)
    borders = [history.line(each) for each in crashes if each.incarnation < crash.incarnation]
    borders += [each.line for each in unsent if _is_same_step(each.change, cut_off.change)]
    last_border = max(borders, default=0)
    return [each for each in unsent if each.line > last_border]


def _is_same_step(one: FileChange, other: FileChange) -> bool:
    """Whether two changes are the same step of two updates. One update may write data many times, so no write is."""
    is_alike = (one.operation, one.path, one.old_path) == (other.operation, other.path, other.old_path)
    return is_alike and not one.data


def next_append(history: RunHistory, server: int, path: str, after: Event | None) -> Persisted | None:
    """Return the next change of a file after an event, if it adds to the bytes that the file had then."""
    changes = (each for each in history.of(server, after) if type(each) is Persisted)
    first = next((each for each in changes if path in (each.file, each.old_file)), None)
    return first if first and first.operation == FolderOperation.APPEND and first.offset else None


def promise(history: RunHistory, crash: CrashedFolder, made: MadeChange) -> Event | None:
    """Return a message that the server has sent between a change and the crash; None if it has sent none."""
    if made.line > crash.files.line:
        return None
    end = crash_event(history, crash)
    sent = [
        event
        for event in history.of(crash.server, history.events[made.line - 1], end)
        if type(event) in (RpcSent, RpcReplied)
    ]
    binding = (each for each in sent if is_binding(history, each))
    return next(binding, sent[0] if sent else None)


def is_binding(history: RunHistory, event: Event) -> bool:
    """Whether an event is a request, or a reply that says yes."""
    handling = history.handling_of(event) if type(event) is RpcReplied else None
    return type(event) is RpcSent or (handling is not None and bool(handling.is_accepted))


def is_same_file(one: FileChange, other: FileChange) -> bool:
    """Whether two changes are about one node, or one name."""
    return one.node == other.node or one.path == other.path


def destroys(change: FileChange) -> bool:
    """Whether a change can take away what was saved."""
    return change.operation not in (FolderOperation.CREATE, FolderOperation.APPEND, FolderOperation.EXTEND)


def crash_event(history: RunHistory, crash: CrashedFolder) -> Event | None:
    """Return the event of a crash; None for that of a clone, after the test."""
    crashes = (each for each in history.all(ServerCrashed) if each.server == crash.server)
    return next((each for each in crashes if each.incarnation == crash.incarnation), None)
