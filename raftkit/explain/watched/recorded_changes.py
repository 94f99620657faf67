"""Collects the changes of every field from a recording, with the values as the implementation has them."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

from raftkit.explain.watched.field_changes import (
    MOST_CHANGES,
    MOST_FIELD_NAMES,
    ChangingStatement,
    FieldChange,
    FieldChanges,
    FieldHistory,
)
from raftkit.explain.watched.log import Entries
from raftkit.explain.watched.records import Changed, EntriesChanged, Recording, Scalar, Site, Turn
from raftkit.explain.watched.replay import living
from raftkit.support.text import shorten
from raftkit.trace import Event, ServerCrashed

LONGEST_TEXT = 160
"""Characters of a value or a name."""
_SHOWN_TERMS = 4
"""Of a log, the last terms are shown: that is where it changes."""

_Value = Scalar | dict[int, int | bool] | Entries


class _Write(NamedTuple):
    turn: Turn
    value: _Value
    stack: tuple[int, ...]


@dataclass
class _Collector:
    """Turns writes into changes, and numbers the lines of source that these name."""

    sites: Sequence[Site]
    first_incarnations: dict[int, int] = field(default_factory=dict)
    statements: dict[ChangingStatement, int] = field(default_factory=dict)

    def changes(self, name: str, writes: list[_Write], first: int) -> list[FieldChange]:
        """Return the changes from the write at position ``first`` on."""
        changes = []
        for position, (turn, value, stack) in enumerate(writes[first:], first):
            before = writes[position - 1] if position else None
            old = _text(before.value) if before and before.turn.incarnation == turn.incarnation else None
            numbers = tuple(self._number(self.sites[site], name) for site in stack[:2])
            is_after_restart = old is None and turn.incarnation != self.first_incarnations[turn.server]
            changes.append(FieldChange(turn.at_ns, turn.line, old, _text(value), numbers, is_after_restart))
        return changes

    def _number(self, site: Site, name: str) -> int:
        """A statement of many lines, such as ``&Raft{...}``, has a line for each field."""
        last_name = name.rpartition(".")[2]
        line = next((part.line for part in site.assigns if part.name == last_name), site.line)
        place = ChangingStatement(
            shorten(site.file, LONGEST_TEXT), line, shorten(site.function, LONGEST_TEXT)
        )
        return self.statements.setdefault(place, len(self.statements))


def changes_of(recording: Recording | None, events: Sequence[Event]) -> FieldChanges:
    """Return the changes that are stored with a failure."""
    if recording is None:
        return FieldChanges()
    collector = _Collector(recording.sites)
    writes: dict[tuple[str, int], list[_Write]] = {}
    last_ns = 0
    for position, turn, _ in living(recording, events):
        last_ns = turn.at_ns
        record = recording.records[position]  # as it was recorded: `living` renumbers TinyKV's servers
        if isinstance(record, Changed | EntriesChanged):
            collector.first_incarnations.setdefault(turn.server, turn.incarnation)
            _add(writes.setdefault((shorten(record.path, LONGEST_TEXT), turn.server), []), turn, record)

    names = list(dict.fromkeys(name for name, _ in writes))
    kept_names = set(names[:MOST_FIELD_NAMES])
    kept = {key: own for key, own in sorted(writes.items()) if key[0] in kept_names}
    share = _fair_share(map(len, kept.values()))
    crashes = {(each.server, each.incarnation): each.at_ns for each in events if type(each) is ServerCrashed}
    histories = []
    for (name, server), own in kept.items():
        dropped = max(len(own) - share, 0)
        crashed_ns = crashes.get((server, own[-1].turn.incarnation))
        histories.append(
            FieldHistory(name, server, collector.changes(name, own, dropped), dropped, crashed_ns)
        )
    cut_ns = None if recording.is_complete else last_ns
    return FieldChanges(histories, list(collector.statements), cut_ns, len(names) - len(kept_names))


def _add(writes: list[_Write], turn: Turn, record: Changed | EntriesChanged) -> None:
    """Add a record to the writes of its field."""
    old = writes[-1].value if writes and writes[-1].turn.incarnation == turn.incarnation else None
    if isinstance(record, EntriesChanged):
        value: _Value = (old if isinstance(old, Entries) else Entries()).changed(record)
    else:
        value = record.value
    writes.append(_Write(turn, value, record.stack))


def _fair_share(counts: Iterable[int]) -> int:
    """Return how many changes a history may keep, so that a busy counter does not push out a rare change."""
    ordered, room = sorted(counts), MOST_CHANGES
    for position, count in enumerate(ordered):
        share = room // (len(ordered) - position)
        if count > share:
            return max(share, 1)
        room -= count
    return MOST_CHANGES


def _text(value: _Value) -> str:
    if isinstance(value, Entries):
        text = _entries_text(value)
    elif isinstance(value, dict) and list(value) == [*range(len(value))]:
        text = "[" + " ".join(map(_text, value.values())) + "]"
    elif isinstance(value, dict):
        text = "{" + " ".join(f"{key}:{_text(each)}" for key, each in value.items()) + "}"
    elif isinstance(value, str):
        text = value or '""'
    else:
        text = str(value).lower()
    return shorten(text, LONGEST_TEXT)


def _entries_text(entries: Entries) -> str:
    """``5 entries (T1×3 T2×2)``."""
    if not entries.runs:
        return "[]"
    runs = entries.runs[-_SHOWN_TERMS - 1 :]
    ends = [-1, *(last for last, _ in runs)]
    terms = [f"T{term}×{last - end}" for end, (last, term) in zip(ends, runs, strict=False)]
    if len(terms) > _SHOWN_TERMS:
        terms[0] = "…"
    count = "1 entry" if len(entries) == 1 else f"{len(entries)} entries"
    start = f" from index {entries.first_index}" if entries.first_index else ""
    return f"{count}{start} ({' '.join(terms)})"
