"""What ``raftkit why --field`` prints: the changes of one field of a Raft or a service.

For a service, it lists each command, and below it what the command did to the field.
"""

import re
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field

from raftkit.errors import NoSuchRun
from raftkit.explain.instrumented.field_changes import (
    MOST_CHANGES,
    MOST_FIELD_NAMES,
    MOST_SERVICE_PATHS,
    FieldChange,
    FieldChanges,
    FieldHistory,
    paths_meant,
    pattern_of,
)
from raftkit.model import SECOND, US, seconds
from raftkit.support.text import format_count, listed, pluralize

_WHAT_IS_RECORDED = (
    "raftkit records numbers, flags, strings, times, timers, short lists and maps of numbers, and the terms of a log; "
    "not commands, locks or channels"
)
_NONE = "The value none stands for None or nil, and also for a value that raftkit does not record."
_WIDEST_ALIGNED = 64
"""One long value must not push the source lines of all other changes off the screen."""
_RECEIVER = re.compile(r"^\w+\.")
"""People copy ``kv.values`` from their source, whatever its receiver is called."""


def field_lines(stored: FieldChanges, name: str, server: int | None = None) -> list[str]:
    """Return the listing of a field, on one server or on all, as lines that are safe to print.

    Raises:
        NoSuchRun: No such field was recorded, or none on that server.
    """
    name = _name_meant(stored, name)
    histories = on_server(
        [each for each in stored.histories if each.name == name and each.changes], name, server
    )
    heading = f"Changes of {name}" + ("" if server is None else f" on S{server}")
    lines = [heading, "", *_rows(stored, histories), ""]
    lines += [last_value(history, stored.cut_ns) for history in histories]
    if notes := notes_on(stored, histories):
        lines += ["", *notes]
    return [escaped(line) for line in lines]


def on_server(histories: list[FieldHistory], name: str, server: int | None) -> list[FieldHistory]:
    """Return the histories of one server, or all for None.

    Raises:
        NoSuchRun: It has none.
    """
    own = [each for each in histories if server in (None, each.server)]
    if server is not None and not own:
        servers = listed(
            [f"S{each}" for each in sorted({each.server for each in histories})] or ["no server"]
        )
        raise NoSuchRun(f"{escaped(name)} was not recorded on S{server}, only on {servers}")
    return own


def notes_on(stored: FieldChanges, histories: Sequence[FieldHistory]) -> list[str]:
    """Return a sentence for each limit that may hide changes of these histories."""
    dropped = Counter[int]()
    for each in histories:
        dropped[each.server] += each.dropped
    notes = [
        f"S{server}: {pluralize(count, 'earlier change')} omitted. raftkit stores at most "
        f"{format_count(MOST_CHANGES)} changes with a failure."
        for server, count in dropped.items()
        if count
    ]
    if any(each.dropped_idle for each in histories):
        notes.append("Some commands that changed nothing are omitted and not counted.")
    if stored.is_of_service and stored.dropped_names:
        notes.append(
            f"raftkit stores {format_count(MOST_SERVICE_PATHS)} paths. It omitted the "
            f"{format_count(stored.dropped_names)} oldest paths in the largest tables."
        )
    if stored.cut_ns is not None:
        notes.append(
            f"The recording ends at t={seconds(stored.cut_ns)}, before the end of the run. Later changes are unknown."
        )
    if any(change.new == "none" for each in histories for change in each.changes[-1:]):
        notes.append(_NONE)
    return notes


def change_text(change: FieldChange) -> str:
    """``2 → 3``, or ``first value 0``."""
    if change.old is None:
        return f"{'restarted, ' if change.is_after_restart else ''}first value {change.new}"
    return "replaced, still empty" if change.old == change.new == "empty" else f"{change.old} → {change.new}"


def place_text(stored: FieldChanges, change: FieldChange) -> str:
    """``raft.go:838 in commit``."""
    statement = stored.statement_of(change)
    return f"{statement.file}:{statement.line} in {statement.function}" if statement else "line not known"


def command_text(stored: FieldChanges, position: int | None) -> str:
    """``index 7: Kind=Put Key=x``; nothing if no command was being applied."""
    command = stored.command_at(position)
    return f"index {command.index}: {command.text}" if command else ""


def time_text(at_ns: int) -> str:
    """Return a time for the first column."""
    whole, rest = divmod(at_ns, SECOND)
    return f"{whole:>3}.{rest // US:06d}s"


def escaped(text: str) -> str:
    """Spell out what a terminal would obey or hide. To drop it would make two different values look alike."""
    if text.isprintable():
        return text
    return "".join(each if each.isprintable() else ascii(each)[1:-1] for each in text)


def _name_meant(stored: FieldChanges, asked: str) -> str:
    """``rf.commitIndex``, ``commit_index`` and, for ``log.base``, ``base`` will do, if only one field fits."""
    names = stored.names
    if asked in names:
        return asked
    wanted = _plain(asked.removeprefix("rf.").removeprefix("self."))
    fitting = [name for name in names if _plain(name) == wanted]
    fitting = fitting or [name for name in names if _plain(name).endswith(f".{wanted}")]
    if len(fitting) == 1:
        return fitting[0]
    problem = f"several fields are called {asked!r}" if fitting else f"no field {asked!r} was recorded"
    advice = f"one of {escaped(', '.join(fitting or names))}"
    if stored.dropped_names:
        advice += f" (raftkit stores {MOST_FIELD_NAMES} fields, and dropped {stored.dropped_names})"
    raise NoSuchRun(problem if fitting else f"{problem}. {_WHAT_IS_RECORDED}", advice=advice)


def _plain(name: str) -> str:
    return name.replace("_", "").lower()


def _rows(stored: FieldChanges, histories: Sequence[FieldHistory]) -> Iterator[str]:
    rows = [(history.server, change) for history in histories for change in history.changes]
    rows.sort(key=lambda row: (row[1].at_ns, row[1].line))
    texts = [escaped(change_text(change)) for _, change in rows]
    width = max((len(text) for text in texts if len(text) <= _WIDEST_ALIGNED), default=0)
    for (server, change), text in zip(rows, texts, strict=True):
        yield f"{time_text(change.at_ns)}  S{server}  {text:<{width}}  {place_text(stored, change)}"


def last_value(history: FieldHistory, cut_ns: int | None) -> str:
    """Say since when a field has had its last value."""
    last = history.changes[-1]
    text = f"{history.owner}: {last.new}, unchanged since t={seconds(last.at_ns)}"
    crashed_ns = history.crashed_ns
    if crashed_ns is not None and (cut_ns is None or crashed_ns <= cut_ns):
        return f"{text}, until the server crashed at t={seconds(crashed_ns)}"
    return text if cut_ns is None else f"{text}, until the end of the recording"


@dataclass(slots=True)
class _Paragraph:
    """What one server did for one command, or at one moment without a command.

    Attributes:
        repeats: The later commands of its kind, if it has changed nothing.
    """

    at_ns: int
    line: int
    history: FieldHistory
    command: int | None
    changes: list[str] = field(default_factory=list)
    repeats: list["_Paragraph"] = field(default_factory=list)


def service_field_lines(stored: FieldChanges, name: str, server: int | None = None) -> list[str]:
    """Return the listing of a field and all its parts, on one server or on all, as lines that are safe to print.

    Raises:
        NoSuchRun: No such field was recorded, or none on that server.
    """
    paths = set(paths_meant(stored.names, name) or paths_meant(stored.names, _RECEIVER.sub("", name)))
    if not paths:
        problem = (
            f"no field {name!r} of the service was recorded. Raft's fields are recorded only for Raft bugs."
        )
        raise NoSuchRun(
            " ".join([problem, *notes_on(stored, [])]).removesuffix("."),
            advice=f"one of {escaped(', '.join(dict.fromkeys(map(pattern_of, stored.names))))}",
        )
    histories = on_server(
        [each for each in stored.histories if each.name in paths and each.changes], name, server
    )
    lines = [f"Changes of {name}" + ("" if server is None else f" on S{server}"), ""]
    for paragraph in _without_repeats(stored, _paragraphs(stored, histories)):
        lines += _lines(stored, paragraph)
    if len(paths) == 1:
        lines += ["", *(last_value(history, stored.cut_ns) for history in histories)]
    if notes := notes_on(stored, histories):
        lines += ["", *notes]
    return [escaped(line) for line in lines]


def _paragraphs(stored: FieldChanges, histories: Sequence[FieldHistory]) -> list[_Paragraph]:
    found: dict[object, _Paragraph] = {}
    changes = [(history, change) for history in histories for change in history.changes]
    for history, change in sorted(changes, key=lambda each: (each[1].at_ns, each[1].line)):
        key = (history.server, change.at_ns) if change.command is None else change.command
        paragraph = found.setdefault(key, _Paragraph(change.at_ns, change.line, history, change.command))
        paragraph.changes.append(f"{history.name}  {change_text(change)}  {place_text(stored, change)}")
    # Before this, a command may have made a change that is not stored.
    complete_ns = max((each.changes[0].at_ns for each in histories if each.dropped), default=0)
    for history in histories:
        for idle in history.idle:
            if idle.at_ns >= complete_ns:
                found.setdefault(idle.command, _Paragraph(idle.at_ns, idle.line, history, idle.command))
    return sorted(found.values(), key=lambda each: (each.at_ns, each.line))


def _without_repeats(stored: FieldChanges, paragraphs: list[_Paragraph]) -> list[_Paragraph]:
    """Of the commands that change nothing, list one of each kind, until their server's next change."""
    kept = []
    firsts: dict[int, dict[int, _Paragraph]] = {}
    for paragraph in paragraphs:
        since_change = firsts.setdefault(paragraph.history.server, {})
        if paragraph.changes or (command := stored.command_at(paragraph.command)) is None:
            since_change.clear()
        elif (first := since_change.setdefault(command.kind, paragraph)) is not paragraph:
            first.repeats.append(paragraph)
            continue
        kept.append(paragraph)
    return kept


def _lines(stored: FieldChanges, paragraph: _Paragraph) -> Iterator[str]:
    yield f"{time_text(paragraph.at_ns)}  {paragraph.history.owner}  {command_text(stored, paragraph.command)}".rstrip()
    nothing = "no change"
    if paragraph.repeats and (last := stored.command_at(paragraph.repeats[-1].command)):
        nothing += f", nor in {pluralize(len(paragraph.repeats), 'similar command')} up to index {last.index}"
    yield from (f"      {each}" for each in paragraph.changes or [nothing])
