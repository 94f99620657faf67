"""The values that the servers' fields have had, as the implementation has them, and how people read them."""

from collections.abc import Iterable
from typing import NamedTuple

from raftkit.invariants.recording.log import Entries
from raftkit.invariants.recording.records import (
    Changed,
    EntriesChanged,
    Scalar,
    Site,
    TimeKind,
    TimeValue,
    Turn,
)
from raftkit.invariants.recording.replay import LivingRecord
from raftkit.model import MS, SECOND, US, seconds
from raftkit.support.text import shorten

LONGEST_TEXT = 160
"""Characters of a value or a name."""
_SHOWN_TERMS = 4
"""Of a log, the last terms are shown: that is where it changes."""

RecordedValue = Scalar | float | TimeValue | dict[int, int | bool] | Entries


class FieldWrite(NamedTuple):
    """A field gets a new value at a position of the recording."""

    position: int
    turn: Turn
    value: RecordedValue
    stack: tuple[int, ...]

    @property
    def text(self) -> str:
        """The value, with a moment as a time of the run: ``t=1.350s``."""
        if (ahead_ns := self.ahead_ns) is None:
            return field_text(self.value)
        at_ns = self.turn.at_ns + ahead_ns
        return f"t={'-' if at_ns < 0 else ''}{seconds(abs(at_ns))}"

    @property
    def ahead_ns(self) -> int | None:
        """For a moment, or for the end of a timer: how far it lies after the write."""
        if isinstance(self.value, TimeValue) and self.value.kind in (TimeKind.MOMENT, TimeKind.RUNNING_TIMER):
            return self.value.ns
        return None


def field_writes(records: Iterable[LivingRecord]) -> dict[tuple[str, int], list[FieldWrite]]:
    """Return the writes of all incarnations, by path and server."""
    writes: dict[tuple[str, int], list[FieldWrite]] = {}
    for position, turn, record in records:
        if isinstance(record, (Changed, EntriesChanged)):
            own = writes.setdefault((shorten(record.path, LONGEST_TEXT), turn.server), [])
            own.append(FieldWrite(position, turn, _value_after(record, turn, own), record.stack))
    return writes


def _value_after(record: Changed | EntriesChanged, turn: Turn, earlier: list[FieldWrite]) -> RecordedValue:
    if isinstance(record, Changed):
        return record.value
    old = earlier[-1].value if earlier and earlier[-1].turn.incarnation == turn.incarnation else None
    return (old if isinstance(old, Entries) else Entries()).changed(record)


def name_in_source(path: str) -> str:
    """Return how statements name a field: ``next`` for ``peers[].next``, and ``log`` for ``log[0]``."""
    return path.rpartition(".")[2].partition("[")[0]


def line_of_write(site: Site, path: str) -> int:
    """Return where a statement sets a field. One of many lines, such as ``&Raft{...}``, has a line for each."""
    name = name_in_source(path)
    return next((part.line for part in site.assigns if part.name == name), site.line)


def field_text(value: RecordedValue) -> str:
    """Return a value in words. A moment is told from its write: ``now + 350ms``."""
    if isinstance(value, Entries):
        text = _entries_text(value)
    elif isinstance(value, TimeValue):
        text = _time_text(value)
    elif isinstance(value, dict) and list(value) == [*range(len(value))]:
        text = "[" + " ".join(map(field_text, value.values())) + "]"
    elif isinstance(value, dict):
        text = "{" + " ".join(f"{key}:{field_text(each)}" for key, each in value.items()) + "}"
    elif isinstance(value, str):
        text = value or '""'
    elif isinstance(value, float):  # mostly seconds, which raftkit shows to the microsecond
        text = str(round(value, 6)) if abs(value) >= 1 else f"{value:g}"
    else:
        text = str(value).lower()
    return shorten(text, LONGEST_TEXT)


def _time_text(time: TimeValue) -> str:
    match time.kind:
        case TimeKind.DURATION:
            return _duration_text(time.ns)
        case TimeKind.STOPPED_TIMER:
            return "stopped"
        case TimeKind.ZERO_TIME:
            return "the zero time"
    return f"now {'+' if time.ns > 0 else '-'} {_duration_text(abs(time.ns))}" if time.ns else "now"


def _duration_text(ns: int) -> str:
    """``500ns`` or ``1.25s``, as Go prints a duration."""
    for unit, name in ((SECOND, "s"), (MS, "ms"), (US, "µs")):
        if abs(ns) >= unit:
            return f"{ns / unit:.3f}".rstrip("0").rstrip(".") + name
    return f"{ns}ns"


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
