"""A report for programs and editors: what the screen says, and each place that it names, with a path that opens."""

from collections.abc import Iterator
from functools import cache, partial
from typing import Any, NamedTuple

import msgspec

from raftkit.report.failure.rows import own_frames, telling_facts
from raftkit.report.failure.short_failure import cause_of, headline, shown_finding
from raftkit.report.failure.source_listing import path_from_here
from raftkit.report.reported_result import ReportedResult
from raftkit.support.text import sanitize_line


class _NamedLine(NamedTuple):
    row: str
    file: str
    line: int
    text: str


def report_json(record: ReportedResult, severity: str) -> dict[str, Any]:
    """Return the fields that defects and findings share. The first place has the ``severity``, and the whole story."""
    label, text = cause_of(record.failure)
    story = ". ".join(filter(None, (f"{record.result.id}: {headline(record)}", text)))
    places: list[dict[str, Any]] = []
    for each in _named_lines(record):
        path = path_from_here(each.file, record.implementation)
        if all((path, each.line) != (known["path"], known["line"]) for known in places):
            message = f"info: {each.text}" if places else f"{severity}: {story}"
            problem = sanitize_line(f"{path}:{each.line}: {message}")
            places.append({"row": each.row, "path": path, "line": each.line, "problem": problem})
    return {
        "headline": headline(record),
        "cause": "" if label == "seen" else text,
        "cause_is_proved": label in ("cause", "mistake") and bool(text),
        "witness": record.failure.witness,
        "seen": text if label == "seen" else "",
        "advice": (shown_finding(record.failure) or record.failure).advice,
        "repeat": record.repeat,
        "places": places,
        "failure": failure_json(record),
    }


def _named_lines(record: ReportedResult) -> Iterator[_NamedLine]:
    failure, test = record.failure, record.result.id
    if code := failure.code:  # as in the list of defects, an accessor's caller is the main place
        if code.caller:
            yield _NamedLine("stack", code.caller.file, code.caller.line, "")
        yield _NamedLine("code", code.file, code.line, f"{test} crashed here")
    for frame in own_frames(failure):
        yield _NamedLine(
            "stack", frame.file, int(frame.line), f"in the stack of the {failure.kind} in {test}"
        )
    for thread in failure.explanation.waits if failure.explanation else ():
        yield _NamedLine("waits", thread.file, thread.line, f"{thread.owner} waits here in {test}")
        for link in thread.chain:
            yield _NamedLine("waits", link.file, link.line, f"{link.function} {link.text} this line")
    if failure.where:
        yield _NamedLine("test", failure.where.suite, failure.where.line, f"{test} reached this line")
    if finding := shown_finding(failure):
        yield _NamedLine("finding", finding.code.file, finding.code.line, finding.text)
    for fact in telling_facts(failure.fields, None):
        if fact.file:
            owner = "" if fact.server is None else f"S{fact.server} "
            yield _NamedLine("fields", fact.file, fact.line, f"{owner}{fact.name}: {fact.text} in {test}")


def failure_json(record: ReportedResult) -> Any:
    """Return all fields of a failure."""
    return with_json_paths(msgspec.to_builtins(record.failure), record.implementation)


def with_json_paths(data: Any, spec: str) -> Any:
    """Return plain data with a ``path`` beside each ``file``, which opens from the current folder."""
    path_of = cache(partial(path_from_here, spec=spec))

    def with_paths(value: Any) -> Any:
        if isinstance(value, dict):
            path = {"path": path_of(value["file"])} if value.get("file") else {}
            return {key: with_paths(each) for key, each in value.items()} | path
        return [*map(with_paths, value)] if isinstance(value, list | tuple) else value

    return with_paths(data)
