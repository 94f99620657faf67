"""What ``raftkit why --field`` prints: the changes of one field, and since when it has been unchanged."""

from collections import Counter
from collections.abc import Iterator, Sequence

from raftkit.errors import NoSuchRun
from raftkit.explain.instrumented.field_changes import (
    MOST_CHANGES,
    MOST_FIELD_NAMES,
    MOST_SERVICE_PATHS,
    FieldChange,
    FieldChanges,
    FieldHistory,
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
