"""Turns what one server logs and prints into lines for the trace.

The fields of a line have two forms: plain data for programs, and text that reads as in the source.
"""

import dataclasses
import os
import sys
import traceback
from collections import deque
from collections.abc import Collection
from enum import Enum
from itertools import islice
from math import isfinite
from typing import TYPE_CHECKING, Any

import msgspec

from raftkit.model.log_topics import (
    LONGEST_LINE,
    LONGEST_VALUE,
    MOST_ITEMS,
    PRINTED,
    level_named,
    level_of_topic,
    take_topic,
)
from raftkit.simulator import LogRecord
from raftkit.support.own_errors import observer
from raftkit.support.paths import is_harness_frame
from raftkit.worlds.messages import LogLine
from raftkit.worlds.python._tracebacks import presentable, safe_repr, safe_str, type_name

if TYPE_CHECKING:
    from raftkit.worlds.python._server import Server

_encode = msgspec.msgpack.Encoder().encode
_LONGEST_UNFINISHED = 10_000
_DEEPEST = 6
_LONGEST = LONGEST_VALUE - 100
"""The note on a cut must fit, too."""
_MOST_ITEMS = MOST_ITEMS - 1
_MOST_FRAMES = 20
_BRACKETS: dict[type, str] = {list: "[{}]", tuple: "({})", set: "{{{}}}", deque: "deque([{}])"}


class ServerLog:
    """The log of one incarnation."""

    def __init__(self, server: "Server") -> None:
        self._server = server
        self._unfinished = ["", ""]  # of stdout and stderr

    def on_print(self, text: str, is_error: bool) -> None:
        """Take what is written to a stream."""
        *lines, rest = (self._unfinished[is_error] + text).split("\n")
        if len(rest) > _LONGEST_UNFINISHED:
            lines.append(rest)
            rest = ""
        self._unfinished[is_error] = rest
        for line in lines:
            self._write(PRINTED, line, {})
        if rest:
            self._server.world.unfinished_logs[self] = None

    def finish_lines(self) -> None:
        """End the lines that lack their newline. The server may never print again."""
        for line in filter(None, self._unfinished):
            self._write(PRINTED, line, {})
        self._unfinished = ["", ""]

    def on_topic(self, topic: str, text: str, fields: dict[str, Any]) -> None:
        """Take a line of the logger in ``raftkit.contract``."""
        level = level_of_topic(topic)
        if level is not None and "level" in fields:
            topic = take_topic(fields, level)
            self._write(topic, text, fields, own_level=level)
            return
        if level is not None and "topic" in fields:
            fields = {"level": level} | fields
            topic = take_topic(fields, level)
        self._write(topic, text, fields)

    def on_record(self, record: LogRecord) -> None:
        """Take a record of ``logging``, structlog or loguru."""
        level = level_named(record.level) or level_named(record.fields.get("level")) or "info"
        message = safe_str(record.message, LONGEST_LINE)
        # structlog's add_log_level only repeats the level, and that is no field of the user's.
        has_level_field = "level" in record.fields and level_named(record.fields["level"]) != level
        if has_level_field:
            fields = dict(record.fields)
            self._write(
                take_topic(fields, level), message, fields, own_level=level, level_number=record.level_number
            )
            return
        fields = {"level": level} | record.fields
        if level_named(fields["level"]):  # else the field is the user's, and means something else
            fields["level"] = level
        self._write(take_topic(fields, level), message, fields, level_number=record.level_number)

    def on_hidden_line(self, level_number: int) -> None:
        """Tell the harness that the default level of ``logging`` has dropped a line."""
        server = self._server
        if not server.cut:
            server.world.log(
                LogLine(server.number, server.incarnation, "", "", level_number=level_number, is_hidden=True)
            )

    def _write(
        self,
        topic: str,
        text: str,
        fields: dict[str, Any],
        own_level: str = "",
        level_number: int | None = None,
    ) -> None:
        server = self._server
        if server.cut:
            return
        error = exception_in(fields.pop("exc_info")) if "exc_info" in fields else None
        if server.world.debugger is not None:
            server.world.debugger.on_log(server.number, topic, fields)
        if error is not None:
            _add_exception(fields, error)
        plain, shown = plain_fields(fields)
        text = presentable(text, LONGEST_LINE)
        server.world.log(
            LogLine(
                server.number,
                server.incarnation,
                topic,
                text,
                _encode(plain),
                shown=shown,
                own_level=own_level,
                level_number=level_number,
            )
        )


def _add_exception(fields: dict[str, Any], error: BaseException) -> None:
    """Many write ``log.exception("failed", error=str(e))``. Both that field and the exception are kept."""
    for name, value in exception_fields(error).items():
        is_there = type(fields.get(name)) is str and fields[name] == value
        if not is_there:
            fields.setdefault(f"exception_{name}" if name in fields else name, value)


@observer
def plain_fields(fields: dict[str, Any]) -> tuple[dict[str, Any], dict[str, str]]:
    """Return the fields as plain data, and the texts of those that are more than a number or a string."""
    plain, shown = {}, {}
    for key, value in fields.items():
        name = safe_str(key, 200)
        if _is_simple(value):
            plain[name] = value
        elif type(value) is str:
            plain[name] = presentable(value, _LONGEST)
        else:
            try:
                plain[name], shown[name] = _plain(value, 0), presentable(_text(value, 0), _LONGEST)
            except Exception:  # the implementation's own classes may raise anything
                plain[name] = shown[name] = safe_repr(value, _LONGEST)
    return plain, shown


def _is_simple(value: object) -> bool:
    if type(value) is int:
        return -(1 << 63) <= value < 1 << 63
    if type(value) is float:
        return isfinite(value)
    return value is None or type(value) is bool


def _plain(value: Any, depth: int) -> Any:
    if _is_simple(value):
        return value
    if isinstance(value, Enum):
        return safe_str(value.name)
    if isinstance(value, str):
        return safe_str(value, _LONGEST)
    if depth > _DEEPEST:
        return "…"
    parts = _named_parts(value)
    if parts is not None:
        kept = {_key(key): _plain(part, depth + 1) for key, part in islice(parts.items(), _MOST_ITEMS)}
        return kept | dict.fromkeys(_note_of_rest(parts), "…")
    if isinstance(value, list | tuple | set | frozenset | deque):
        return [*(_plain(item, depth + 1) for item in _first_items(value)), *_note_of_rest(value)]
    return safe_repr(value, _LONGEST)


def _named_parts(value: Any) -> dict[Any, Any] | None:
    if isinstance(value, dict):
        return value
    if isinstance(value, msgspec.Struct):
        return msgspec.structs.asdict(value)
    if dataclasses.is_dataclass(value) and not isinstance(value, type):
        return {field.name: getattr(value, field.name) for field in dataclasses.fields(value)}
    return None


def _key(key: object) -> str:
    return safe_str(key if isinstance(key, str) else _text(key, _DEEPEST), 200)


def _first_items(items: Collection[Any]) -> list[Any]:
    if isinstance(items, set | frozenset):  # their order may depend on addresses
        items = sorted(
            items, key=lambda item: (0, item, "") if type(item) is int else (1, 0, safe_repr(item))
        )
    return list(islice(items, _MOST_ITEMS))


def _note_of_rest(items: Collection[Any]) -> list[str]:
    return [f"… {len(items) - _MOST_ITEMS} more"] if len(items) > _MOST_ITEMS else []


def _text(value: Any, depth: int) -> str:
    """Like ``repr``, but a member of an enum is its name."""
    if isinstance(value, Enum):
        return safe_str(value.name)
    if depth > _DEEPEST:
        return "…"
    if type(value) is dict:
        first = islice(value.items(), _MOST_ITEMS)
        pairs = [f"{_text(key, depth + 1)}: {_text(part, depth + 1)}" for key, part in first]
        return "{" + ", ".join([*pairs, *_note_of_rest(value)]) + "}"
    if type(value) not in _BRACKETS or not value:
        return safe_repr(value, _LONGEST)
    items = [*(_text(item, depth + 1) for item in _first_items(value)), *_note_of_rest(value)]
    comma = "," if type(value) is tuple and len(value) == 1 else ""
    return _BRACKETS[type(value)].format(", ".join(items) + comma)


def exception_in(exc_info: object) -> BaseException | None:
    """The libraries take an exception, the three parts of one, or True for the one that is being handled."""
    match exc_info:
        case BaseException() as error:
            return error
        case (_, BaseException() as error, _):
            return error
    return sys.exception() if exc_info else None


def exception_fields(error: BaseException) -> dict[str, Any]:
    """Return ``error`` and ``traceback``. Files have no folder, so the trace is the same wherever the lab lies."""
    frames = [
        f"{os.path.basename(frame.f_code.co_filename)}:{line} in {frame.f_code.co_name}"
        for frame, line in traceback.walk_tb(error.__traceback__)
        if not is_harness_frame(frame.f_code.co_filename)
    ]
    if len(frames) > _MOST_FRAMES:
        frames[:-_MOST_FRAMES] = [f"… {len(frames) - _MOST_FRAMES} more"]
    fields: dict[str, Any] = {"error": _summary(error)}
    if frames:
        fields["traceback"] = frames
    if error.__cause__ is not None:
        fields["cause"] = _summary(error.__cause__)
    return fields


def _summary(error: BaseException) -> str:
    return f"{type_name(error)}: {safe_str(error, _LONGEST)}"
