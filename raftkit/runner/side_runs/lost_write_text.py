"""Says what happened to the change of a file that has made a run fail, and what would have kept it."""

from dataclasses import replace

from raftkit.cluster.folders import COPY, CrashedFolder, MadeChange
from raftkit.explain.cause import at
from raftkit.explain.file_text import change_done, change_text, path_text
from raftkit.explain.history import RunHistory
from raftkit.model import FILE_CAUSE, NEVER_SYNCS, Code, ExplanationStep, Failure, SourceLine, seconds
from raftkit.model.failure_kinds import Trait, has_trait
from raftkit.model.paper_rules import PERSISTENCE
from raftkit.runner.side_runs.folder_archive import ARCHIVE
from raftkit.trace import Event, FileSynced, Persisted, RpcReplied, RpcSent, ServerCrashed
from raftkit.trace.messages import message_name
from raftkit.worlds.files import FileChange, FolderOperation

_ATOMIC = "write a new file, sync it, and rename it over the old one"


def promise(history: RunHistory, crash: CrashedFolder, made: MadeChange) -> Event | None:
    """Return a message that the server has sent between a change and the crash; None if it has sent none."""
    if made.line > crash.files.line:
        return None
    end = _crash_event(history, crash)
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
    return type(event) is RpcSent or (handling is not None and bool(handling.accepted))


def is_same_file(one: FileChange, other: FileChange) -> bool:
    """Whether two changes are about one node, or one name."""
    return one.node == other.node or one.path == other.path


def destroys(change: FileChange) -> bool:
    """Whether a change can take away what was saved."""
    return change.operation not in (FolderOperation.CREATE, FolderOperation.APPEND, FolderOperation.EXTEND)


def lost(
    failure: Failure, history: RunHistory, crash: CrashedFolder, made: MadeChange, *, is_undone: bool = False
) -> Failure:
    """Return a failure with the change that a crash has lost, torn or cut off as its cause.

    ``is_undone``: the proof has left out the first part of the update, and has restored nothing.
    """
    change, sent, server = made.change, promise(history, crash, made), f"S{crash.server}"
    file, changes = path_text(change.path), crash.files.changes
    kept = [each for each in changes if crash.left.get(each.line, True)]
    earlier = [each for each in kept if each.line < made.line and promise(history, crash, each) is None]
    emptied = [each for each in earlier if is_same_file(each.change, change) and not each.change.data][-1:]
    later = [each for each in kept if each.line > made.line]
    renamed = [each for each in later if each.change.node == change.node and each.change.old_path][:1]
    did, fate = f"{server} {_done(made)}", _fate(crash, made)
    others: list[MadeChange] = []
    if made.line > crash.files.line:
        others = emptied or [each for each in earlier if destroys(each.change)][-1:] or earlier[-1:]
        name, step = "half_update", others[0]
        text = f"{server} {_done(step)}, and crashed before it could {change.operation} {change_text(_event(made))}"
        advice = f"a crash can come between any two calls: {_ATOMIC}, and remove old data last"
        if change.operation is FolderOperation.APPEND and step.change.operation is FolderOperation.APPEND:
            advice = (
                "after a restart, find an incomplete last record by its length and checksum, and cut it off"
            )
    elif made.sync_has_failed:
        name, text = "failed_sync", f"{did}, and the sync of {file} failed. {_went_on(history, sent)}{fate}"
        advice = (
            "after a failed sync, stop the server or write the data again: a second sync does not write it"
        )
    elif renamed and not change.names:
        name, others = "rename_before_sync", renamed
        text = f"{did}, and {_done(renamed[0], '')} without a sync of {file}. {fate}, but the rename survived"
        advice = f"sync {file} before the rename: flush(), then os.fsync"
    elif sent is not None:
        what = f"the folder of {file}" if change.names else file
        name, text = "unsynced_name" if change.names else "unsynced", f"{did}, and {_promised(history, sent)}"
        text += f" without a sync of {what}. {fate}"
        advice = f"sync {what} before the next message: {_how_to_sync(change)}"
        if history.restart(crash.server, history.events[made.line - 1], sent):
            text = f"{did}, restarted, and {_promised(history, sent)} without a sync of {what}. {fate}"
            advice = f"sync {what} after a restart, too: what a process reads may not be on the disk yet"
    elif emptied and destroys(emptied[0].change):
        name, others = "half_update", emptied
        text, advice = f"{server} {_done(emptied[0])}, and {_done(made, '')}. {fate}", _ATOMIC
    elif crash.left[made.line]:
        name, text = "torn", f"{did}. {fate}, and the restart did not recover from that"
        advice = "after a restart, find a torn last record by its checksum, and cut the file before it"
        advice = (
            advice
            if change.operation is FolderOperation.APPEND
            else f"do not overwrite saved data: {_ATOMIC}"
        )
    else:
        name, others = "wrong_order", later[:1] or earlier[-1:]
        first, second = sorted((made, others[0]), key=lambda each: each.line)
        text = f"{server} {_done(first)}, and {_done(second, '')}. {_fate(crash, made, first is made)}"
        advice = f"sync the first change before the second: {_how_to_sync(change)}" if later else _ATOMIC
    if sent is not None and not history.all(FileSynced):
        name, advice = (
            NEVER_SYNCS,
            f"no server has ever synced a file. Before each message, {_how_to_sync(change)}",
        )
    proof = "If this update has not begun" if is_undone else "With this change restored"
    text += f". {proof}, the failure is gone"
    advice += f". {ARCHIVE} in the results has the folder before and after"
    shown = [history.events[each.line - 1] for each in (made, *others) if each.line <= crash.files.line]
    shown += filter(None, (sent, _crash_event(history, crash)))
    marked = others[0] if name == "half_update" and not others[0].change.data else made
    code = _code(marked, [made, *others])
    return _explained(failure, history, crash.server, name, text, advice, shown, code)


def not_flushed(failure: Failure, history: RunHistory, server: int, made: MadeChange) -> Failure:
    """Return a failure whose cause is a write that stayed in a buffer of Python."""
    later = history.of(server, history.events[made.line - 1])
    sent = next((event for event in later if type(event) in (RpcSent, RpcReplied)), None)
    text = (
        f"S{server} wrote to {path_text(made.change.path)}, and {_promised(history, sent) if sent else 'went on'} "
        "while the bytes were still in Python's buffer, which a crash loses. With this write flushed, the test passes"
    )
    advice = "call flush() on the file before the next message, and before os.fsync"
    return _explained(
        failure, history, server, "not_flushed", text, advice, [sent] if sent else [], _code(made, [])
    )


def failed_write(
    failure: Failure, history: RunHistory, server: int, made: MadeChange, sent: Event
) -> Failure:
    """Return a failure whose cause is a write that has failed, and that the server took for done."""
    text = f"{_failed(server, made)}, and S{server} {_promised(history, sent)}. If no write fails, the failure is gone"
    advice = (
        "repeat the write until all bytes are written"
        if made.change.offset
        else "let this error stop the server"
    )
    return _explained(failure, history, server, "failed_write", text, advice, [sent], _code(made, []))


def half_written(
    failure: Failure, history: RunHistory, server: int, made: MadeChange, begun: Persisted
) -> Failure:
    """Return a failure whose cause is an update that a failed write has left incomplete."""
    text = (
        f"S{server} {change_done(begun)}. Then {_failed(server, made)}, and the restart did not recover from that. "
        "If this update has not begun, the failure is gone"
    )
    advice = f"a write can fail at any point: {_ATOMIC}, or cut an incomplete last record off after a restart"
    return _explained(failure, history, server, "half_written", text, advice, [begun], _code(made, []))


def unproved(failure: Failure) -> Failure:
    """Return a failure without the causes that take every save for durable."""
    if failure.explanation is None:
        return failure
    known = replace(failure.explanation, cause=f"{FILE_CAUSE}unproved", look="")
    if not has_trait(failure.kind, Trait.RAISED):
        known = replace(known, broken_by="", cause_line=0, bare_cause=None, copy_reply=None, servers=())
    advice = (
        "a power loss has lost changes that were not synced, but no single one is proved to be the cause. "
        "Try other seeds, and mend the failures of --disk kill first"
    )
    return replace(failure, advice=advice, explanation=known)


def _explained(
    failure: Failure,
    history: RunHistory,
    server: int,
    name: str,
    text: str,
    advice: str,
    shown: list[Event],
    code: Code | None,
) -> Failure:
    assert failure.explanation is not None
    lines = tuple(map(history.line, shown))
    steps = (
        ExplanationStep(text=_step(history, server, each), at_ns=each.at_ns, line=history.line(each))
        for each in shown
    )
    explanation = replace(
        failure.explanation,
        source=PERSISTENCE.source,
        rule=PERSISTENCE.text,
        broken_by=text,
        moments=tuple(sorted(steps, key=lambda step: step.line)),
        evidence=tuple(sorted({*failure.explanation.evidence, *lines})),
        look="",
        cause_line=lines[0] if lines else 0,
        key_lines=tuple(sorted(lines)),
        copy_reply=None,
        bare_cause=None,
        cause=name if name == NEVER_SYNCS else FILE_CAUSE + name,
        servers=(server,),
    )
    return replace(failure, advice=advice, explanation=explanation, code=code)


def _step(history: RunHistory, server: int, event: Event) -> str:
    if type(event) is Persisted:
        return f"S{server} {change_done(event)}"
    return (
        f"S{server} {'crashed' if type(event) is ServerCrashed else _promised(history, event, dated=False)}"
    )


def _code(marked: MadeChange, also: list[MadeChange]) -> Code | None:
    if (site := marked.change.site) is None:
        return None
    sites = (site, *(each.change.site for each in also), *site.callers)
    lines = dict.fromkeys(
        SourceLine(file=e.file, line=e.line, function=e.function, text=e.text) for e in sites if e
    )
    return Code(file=site.file, line=site.line, function=site.function, lines=tuple(lines))


def _crash_event(history: RunHistory, crash: CrashedFolder) -> Event | None:
    crashes = (each for each in history.all(ServerCrashed) if each.server == crash.server)
    return next((each for each in crashes if each.incarnation == crash.incarnation), None)


def _event(made: MadeChange) -> Persisted:
    change = made.change
    return Persisted(
        0, 0, 0, None, change.operation, change.path, change.old_path, change.offset, len(change.data)
    )


def _done(made: MadeChange, when: str | None = None) -> str:
    return change_done(_event(made)) + (f" at t={seconds(made.at_ns)}" if when is None else when)


def _failed(server: int, made: MadeChange) -> str:
    change = made.change
    how = f"wrote only {change.offset} B" if change.offset else "raised an OSError"
    size = change.offset + change.length
    return f"S{server}'s write of {size} B to {path_text(change.path)} {how} at t={seconds(made.at_ns)}"


def _fate(crash: CrashedFolder, made: MadeChange, is_first: bool | None = None) -> str:
    left, change = crash.left.get(made.line), made.change
    size = sum(len(each.data) for each in left or ())
    what = "this change" if is_first is None else f"only the {'first' if is_first else 'second'}"
    if crash.incarnation == COPY:
        return f"A power loss at the reply loses {what}"
    how = f"lost {what}" if not left else f"left only {size} B of it"
    if left and size == len(change.data):
        how = "left other bytes in place of some of these"
    return f"A power loss at t={seconds(crash.at_ns)} {how}"


def _promised(history: RunHistory, sent: Event, *, dated: bool = True) -> str:
    assert isinstance(sent, RpcSent | RpcReplied)
    when, handling = f" at {at(sent)}" * dated, history.handling_of(sent)
    if type(sent) is RpcSent:
        return f"sent {message_name(sent.method)} to S{sent.target}{when}"
    if handling is not None and handling.accepted and handling.call.is_vote:
        return f"granted its vote to S{sent.source}{when}"
    if handling is not None and handling.accepted and handling.call.last:
        return f"acknowledged index {handling.call.last} to S{sent.source}{when}"
    return f"answered {message_name(sent.method)} from S{sent.source}{when}"


def _went_on(history: RunHistory, sent: Event | None) -> str:
    return "" if sent is None else f"It {_promised(history, sent)}. "


def _how_to_sync(change: FileChange) -> str:
    if change.by == "sqlite":
        return "use PRAGMA synchronous=FULL"
    if change.names:
        return "call os.fsync on os.open(folder, os.O_RDONLY)"
    return "call flush() on the map" if change.by == "mmap" else "call flush(), then os.fsync"
