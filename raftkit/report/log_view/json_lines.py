"""Lines of a log as JSON Lines, for ``raftkit logs --json``."""

import json
from collections.abc import Iterable, Iterator

from raftkit.model import SECOND
from raftkit.report.log_view.filter import LogFilter, filter_lines
from raftkit.report.log_view.line import Line
from raftkit.trace.log_lines import level_of


def json_lines(lines: Iterable[Line | None], wanted: LogFilter) -> Iterator[str | None]:
    """Yield the wanted lines, without the steps that a page adds to them. None says that no more come for now."""
    for line in filter_lines(lines, wanted):
        if line is None:
            yield None
        elif wanted.fits(line) and line.at_ns >= wanted.from_ns:
            yield json.dumps(
                _as_object(line)
            )  # in ASCII, so no character of a server's can act on a terminal


def _as_object(line: Line) -> dict[str, object]:
    logged = line.logged
    described: dict[str, object] = {
        "time": line.at_ns / SECOND,
        "at_ns": line.at_ns,
        "server": line.server,
        "target": line.target,
        "term": line.term,
        "topic": line.topic,
    }
    if logged is None:
        return described | {"level": None, "text": f"{line.text} {line.fate}".rstrip(), "fields": {}}
    level = level_of(logged)
    fields = dict(logged.fields)
    if not logged.own_level and ("level", level) in fields.items():
        del fields["level"]
    return described | {"level": level, "text": logged.text, "fields": fields}
