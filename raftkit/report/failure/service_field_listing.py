"""What ``raftkit why --field`` prints for a service: each command, and below it what it did to the field."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field

from raftkit.errors import NoSuchRun
from raftkit.explain.instrumented.field_changes import FieldChanges, FieldHistory
from raftkit.explain.instrumented.field_paths import paths_meant, pattern_of
from raftkit.report.failure.field_listing import (
    change_text,
    command_text,
    escaped,
    last_value,
    notes_on,
    on_server,
    place_text,
    time_text,
)
from raftkit.support.text import pluralize

_RECEIVER = re.compile(r"^\w+\.")
"""People copy ``kv.values`` from their source, whatever its receiver is called."""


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
