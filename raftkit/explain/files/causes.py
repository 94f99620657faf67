"""Says by what kind of mistake a crash has harmed the change of a file, and what would have kept that change."""

from dataclasses import replace
from enum import StrEnum
from typing import NamedTuple

from raftkit.explain.cause import Cause, Grounds, at
from raftkit.explain.value_text import change_done, change_text, path_text
from raftkit.model import NEVER_SYNCS, Code, ExplanationStep, Failure, SourceLine, seconds
from raftkit.model.failure_kinds import Trait, has_trait
from raftkit.model.files import CLONE, CrashedFolder, FileChange, FolderOperation, MadeChange
from raftkit.model.paper_rules import PERSISTENCE
from raftkit.support.paths import FOLDERS_FILE
from raftkit.trace import Event, FileSynced, Persisted, RpcReplied, RpcSent, ServerCrashed
from raftkit.trace.history import RunHistory
from raftkit.trace.messages import message_name

_HALF_UPDATE = "file_half_update"
_LEFT_OVER = "file_left_over"
_ATOMIC = "write a new file, sync it, and rename it over the old one"
_START_EMPTY = "start with an empty temporary file: open it with the mode 'wb', or remove it first"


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


class _Words(NamedTuple):
    """The name, the text and the advice of a cause."""

    name: str
    text: str
    advice: str


def lost(history: RunHistory, crash: CrashedFolder, made: MadeChange, *, is_undone: bool = False) -> Cause:
    """Return the cause for a change that a crash has lost, torn or cut off.

    ``is_undone``: the proof has left out the first part of the update, and has restored nothing.
    """
    sent = promise(history, crash, made)
    loss, others = classify(history, crash, made)
    name, text, advice = _words(history, crash, made, loss, others)
    if sent is not None and not history.all(FileSynced):  # then all such failures are one defect
        name = NEVER_SYNCS
        advice = f"no server has ever synced a file. Before each message, {_how_to_sync(made.change)}"
    text += f". {_proof_text(name, is_undone=is_undone)}, the failure disappears"
    advice += f". {FOLDERS_FILE} in the results shows the folder before and after the crash"
    # A change that the crash has cut off is no event of the trace.
    shown = [history.events[each.line - 1] for each in (made, *others) if each.line <= crash.files.line]
    shown += filter(None, (sent, crash_event(history, crash)))
    # In half an update, the line to look at is the one that removed the old data.
    has_removed_first = name == _HALF_UPDATE and others and not others[0].change.data
    code = _code(others[0] if has_removed_first else made, [made, *others])
    return _cause(history, crash.server, name, text, advice, shown, code)


def _proof_text(name: str, *, is_undone: bool) -> str:
    """Say how the run differed in which the failure was gone."""
    if is_undone:
        return "If this update never starts"
    return "If the rename happens before the crash" if name == _LEFT_OVER else "With this change restored"


def _words(
    history: RunHistory, crash: CrashedFolder, made: MadeChange, loss: Loss, others: list[MadeChange]
) -> _Words:
    """Put a kind of loss into words. ``others`` has the change that makes it harmful, if there is one."""
    name, server, file = f"file_{loss}", f"S{crash.server}", path_text(made.change.path)
    did, fate = f"{server} {_done(made)}", _fate(crash, made)
    match loss:
        case Loss.CUT_OFF:
            return _cut_off_words(history, crash, made, others)
        case Loss.FAILED_SYNC:
            sent = promise(history, crash, made)
            went_on = f"It {_promised(history, sent)}. " if sent else ""
            advice = (
                "after a failed sync, stop the server or write the data again: a second sync does not write the lost "
                "data"
            )
            return _Words(name, f"{did}, and the sync of {file} failed. {went_on}{fate}", advice)
        case Loss.RENAME_BEFORE_SYNC:
            text = (
                f"{did}, and {_undated(others[0])} without a sync of {file}. {fate}, but the rename survived"
            )
            return _Words(name, text, f"sync {file} before the rename: flush(), then os.fsync")
        case Loss.UNSYNCED:
            return _unsynced_words(history, crash, made)
        case Loss.EMPTIED:
            return _Words(_HALF_UPDATE, f"{server} {_done(others[0])}, and {_undated(made)}. {fate}", _ATOMIC)
        case Loss.TORN:
            if made.change.operation is FolderOperation.APPEND:
                advice = (
                    "after a restart, detect a partly written last record by its checksum, and truncate the file "
                    "before that record"
                )
            else:
                advice = f"do not overwrite saved data: {_ATOMIC}"
            return _Words(name, f"{did}. {fate}, and the restarted server did not recover", advice)
        case Loss.WRONG_ORDER:
            return _wrong_order_words(crash, made, others[0])


def _unsynced_words(history: RunHistory, crash: CrashedFolder, made: MadeChange) -> _Words:
    """Say that a server sent a message before it synced a change. A change of a name needs a sync of the folder."""
    change, sent = made.change, promise(history, crash, made)
    assert sent is not None
    name, to_sync = "file_unsynced", path_text(change.path)
    if change.names:
        name, to_sync = "file_unsynced_name", f"the folder of {to_sync}"
    did, when = f"S{crash.server} {_done(made)}", f"before the next message: {_how_to_sync(change)}"
    if history.restart(crash.server, history.events[made.line - 1], sent):
        did += ", restarted"
        when = "after a restart too, because the data that a process reads may not be on the disk yet"
    text = f"{did}, and {_promised(history, sent)} without a sync of {to_sync}. {_fate(crash, made)}"
    return _Words(name, text, f"sync {to_sync} {when}")


def _wrong_order_words(crash: CrashedFolder, made: MadeChange, survivor: MadeChange) -> _Words:
    """Say that a crash has lost one of two changes that belong together, and has kept the other."""
    first, second = sorted((made, survivor), key=lambda each: each.line)
    is_first = first is made
    text = f"S{crash.server} {_done(first)}, and {_undated(second)}. {_fate(crash, made, is_first)}"
    advice = f"sync the first change before the second: {_how_to_sync(made.change)}" if is_first else _ATOMIC
    return _Words("file_wrong_order", text, advice)


def _cut_off_words(
    history: RunHistory, crash: CrashedFolder, made: MadeChange, others: list[MadeChange]
) -> _Words:
    """Say that a crash has kept a change from happening: a rename whose file is used again, or half an update."""
    change, begun = made.change, f"{_done(others[0])}, and " if others else ""
    text = f"S{crash.server} {begun}crashed before it could {change.operation} {change_text(_event(made))}"
    if change.operation is FolderOperation.RENAME:
        reuse = next_append(history, crash.server, change.old_path, crash_event(history, crash))
        if reuse is not None:
            text += f". After the restart, it {change_done(reuse)} at {at(reuse)}"
            return _Words(
                _LEFT_OVER, f"{text}, after the {reuse.offset} B that were left in the file", _START_EMPTY
            )
    is_record_in_parts = others and change.operation is others[0].change.operation is FolderOperation.APPEND
    if is_record_in_parts:
        advice = "after a restart, detect an incomplete last record by its length and checksum, and remove that record"
    else:
        advice = f"a crash can happen between any two calls: {_ATOMIC}, and remove old data last"
    return _Words(_HALF_UPDATE, text, advice)


def not_flushed(history: RunHistory, server: int, made: MadeChange) -> Cause:
    """Return the cause for a write that stayed in a buffer of Python."""
    later = history.of(server, history.events[made.line - 1])
    sent = next((event for event in later if type(event) in (RpcSent, RpcReplied)), None)
    text = (
        f"S{server} wrote to {path_text(made.change.path)}, and {_promised(history, sent) if sent else 'went on'} "
        "while the bytes were still in Python's buffer, which a crash loses. With this write flushed, the test passes"
    )
    advice = "call flush() on the file before the next message, and before os.fsync"
    return _cause(history, server, "file_not_flushed", text, advice, [sent] if sent else [], _code(made, []))


def failed_write(history: RunHistory, server: int, made: MadeChange, sent: Event) -> Cause:
    """Return the cause for a write that has failed, and that the server took for done."""
    text = (
        f"{_failed(server, made)}, and S{server} {_promised(history, sent)}. If no write fails, the "
        "failure disappears"
    )
    advice = (
        "repeat the write until all bytes are written"
        if made.change.offset
        else "let this error stop the server"
    )
    return _cause(history, server, "file_failed_write", text, advice, [sent], _code(made, []))


def half_written(history: RunHistory, server: int, made: MadeChange, begun: Persisted) -> Cause:
    """Return the cause for an update that a failed write has left incomplete."""
    text = (
        f"S{server} {change_done(begun)}. Then {_failed(server, made)}, and the restarted server did not recover. If "
        "this update never starts, the failure disappears"
    )
    advice = f"a write can fail at any point: {_ATOMIC}, or remove an incomplete last record after a restart"
    return _cause(history, server, "file_half_written", text, advice, [begun], _code(made, []))


def appended_behind(history: RunHistory, server: int, made: MadeChange, append: Persisted) -> Cause:
    """Return the cause for a record that a server has put behind the part that a failed write had left."""
    text = (
        f"{_failed(server, made)}. At {at(append)}, S{server} {change_done(append)}, after the partial write. Without "
        "the partial write, the failure disappears"
    )
    later = (each for each in history.of(server, append) if type(each) is Persisted)
    is_temporary = any(each.old_file == append.file for each in later)
    advice = "remove an incomplete last record before you append again, even after a restart"
    shown: list[Event] = [history.events[made.line - 1], append]
    return _cause(
        history,
        server,
        "file_behind_a_part",
        text,
        _START_EMPTY if is_temporary else advice,
        shown,
        _code(made, []),
    )


def unproved(failure: Failure, history: RunHistory) -> Cause:
    """Return what replaces a cause that takes every save for durable. An exception is a fact on any disk."""
    advice = (
        "a power loss dropped unsynced changes, but raftkit could not prove that any single change is the cause. Try "
        "other seeds, and first fix the failures that occur with --disk kill"
    )
    cause, known = (
        Cause("file_unproved", (), "", advice, is_final=True, grounds=Grounds.FACT),
        failure.explanation,
    )
    if not (known and known.cause_line and has_trait(failure.kind, Trait.RAISED)):
        return cause
    step, is_bare = history.events[known.cause_line - 1], known.bare_cause is not None
    return replace(cause, servers=known.servers, text=known.broken_by, step=step, is_bare=is_bare)


def _cause(
    history: RunHistory, server: int, name: str, text: str, advice: str, shown: list[Event], code: Code | None
) -> Cause:
    """Return a final cause whose whole story is the ``shown`` events. The first of them is the violation."""
    lines = sorted(map(history.line, shown))
    moments = [
        ExplanationStep(text=_step(history, server, each), at_ns=each.at_ns, line=history.line(each))
        for each in sorted(shown, key=history.line)
    ]
    cause = Cause(
        name,
        (server,),
        text,
        advice,
        next(iter(shown), None),
        rule=PERSISTENCE,
        is_final=True,
        grounds=Grounds.FACT,
    )
    return replace(cause, code=code, moments=moments, key_lines=lines, evidence=lines)


def _step(history: RunHistory, server: int, event: Event) -> str:
    """Tell a change of a file, a crash or a message as a moment of the story."""
    if type(event) is Persisted:
        return f"S{server} {change_done(event)}"
    return (
        f"S{server} {'crashed' if type(event) is ServerCrashed else _promised(history, event, dated=False)}"
    )


def _code(marked: MadeChange, also: list[MadeChange]) -> Code | None:
    """Return the line that made a change, with its callers and the lines of the other changes; None if unknown."""
    if (site := marked.change.site) is None:
        return None
    sites = (site, *(each.change.site for each in also), *site.callers)
    lines = dict.fromkeys(
        SourceLine(file=e.file, line=e.line, function=e.function, text=e.text) for e in sites if e
    )
    return Code(file=site.file, line=site.line, function=site.function, lines=tuple(lines))


def _event(made: MadeChange) -> Persisted:
    """Return a change as an event, only to word it: one that a crash has cut off is not in the trace."""
    change = made.change
    return Persisted(
        0, 0, 0, None, change.operation, change.path, change.old_path, change.offset, len(change.data)
    )


def _undated(made: MadeChange) -> str:
    """``appended 61 B to log``."""
    return change_done(_event(made))


def _done(made: MadeChange) -> str:
    """``appended 61 B to log at t=1.250s``."""
    return f"{_undated(made)} at t={seconds(made.at_ns)}"


def _failed(server: int, made: MadeChange) -> str:
    """Say how a write failed. Its ``offset`` is then how much was written, and its ``length`` the rest."""
    change = made.change
    how = f"wrote only {change.offset} B" if change.offset else "raised an OSError"
    size = change.offset + change.length
    return f"S{server}'s write of {size} B to {path_text(change.path)} {how} at t={seconds(made.at_ns)}"


def _fate(crash: CrashedFolder, made: MadeChange, is_first: bool | None = None) -> str:
    """Say what a power loss did to a change. ``is_first`` says which one it is, if the text names two."""
    left, change = crash.left.get(made.line), made.change
    size = sum(len(each.data) for each in left or ())
    what = "this change" if is_first is None else f"only the {'first' if is_first else 'second'}"
    if crash.incarnation == CLONE:
        return f"A power loss at the time of the reply would lose {what}"
    how = f"lost {what}" if not left else f"left only {size} B of it"
    if left and size == len(change.data):
        how = "corrupted some of these bytes"
    return f"A power loss at t={seconds(crash.at_ns)} {how}"


def _promised(history: RunHistory, sent: Event, *, dated: bool = True) -> str:
    """Say what a server has let others rely on by a message: a request, a vote or an acknowledgement."""
    assert isinstance(sent, RpcSent | RpcReplied)
    when, handling = f" at {at(sent)}" * dated, history.handling_of(sent)
    if type(sent) is RpcSent:
        return f"sent {message_name(sent.method)} to S{sent.target}{when}"
    if handling is not None and handling.is_accepted and handling.call.is_vote_request:
        return f"granted its vote to S{sent.source}{when}"
    if handling is not None and handling.is_accepted and handling.call.last_index:
        return f"acknowledged index {handling.call.last_index} to S{sent.source}{when}"
    return f"answered {message_name(sent.method)} from S{sent.source}{when}"


def _how_to_sync(change: FileChange) -> str:
    """Name the call that makes this sort of change durable."""
    if change.by == "sqlite":
        return "use PRAGMA synchronous=FULL"
    if change.names:
        return "call os.fsync on os.open(folder, os.O_RDONLY)"
    return "call flush() on the map" if change.by == "mmap" else "call flush(), then os.fsync"
