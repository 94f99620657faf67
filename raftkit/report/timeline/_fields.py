"""The changes of the servers' fields, worded for the page as ``raftkit why --field`` words them."""

from collections.abc import Sequence
from typing import Any, NamedTuple

from raftkit.explain.instrumented.field_changes import FieldChanges, FieldHistory
from raftkit.report.failure.field_listing import change_text, command_text, escaped, notes_on, place_text
from raftkit.trace import Event, ServerCrashed


class _Mark(NamedTuple):
    """A moment on a lane. ``value`` holds from then on; it is empty where the field has none, or none is known."""

    at_ns: int
    line: int
    value: str
    text: str


def fields_for_page(stored: FieldChanges, events: Sequence[Event]) -> list[dict[str, Any]]:
    """Return each field with its marks by server; ``fields.js`` describes the shape."""
    crashes = [(line, each) for line, each in enumerate(events, 1) if type(each) is ServerCrashed]
    fields = []
    by_name: dict[str, list[FieldHistory]] = {name: [] for name in stored.names}
    for history in stored.histories:
        by_name[history.name].append(history)
    for name, histories in by_name.items():
        lanes = [(each.server, _marks(stored, each, crashes)) for each in histories]
        fields.append({"name": escaped(name), "lanes": lanes, "notes": notes_on(stored, histories)})
    return fields


def _marks(
    stored: FieldChanges, history: FieldHistory, crashes: Sequence[tuple[int, ServerCrashed]]
) -> list[_Mark]:
    marks = []
    for change in history.changes:
        parts = change_text(change), place_text(stored, change), command_text(stored, change.command)
        text = ", ".join(filter(None, parts))
        marks.append(_Mark(change.at_ns, change.line, escaped(change.new), escaped(text)))
    marks += [_Mark(crash.at_ns, line, "", "") for line, crash in crashes if crash.server == history.server]
    # A server may restart at the moment of its crash. The crash, which has no value, is then the earlier one.
    marks.sort(key=lambda mark: (mark.at_ns, mark.line, bool(mark.value)))
    if stored.cut_ns is None:
        return marks
    return [*(mark for mark in marks if mark.at_ns <= stored.cut_ns), _Mark(stored.cut_ns, 0, "", "")]
