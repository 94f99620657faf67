"""Turns what one server logs and prints into lines for the trace."""

from typing import TYPE_CHECKING, Any

import msgspec

from raftkit.model.log_topics import LONGEST_LINE, PRINTED, level_named, level_of_topic, take_topic
from raftkit.simulator import LogRecord
from raftkit.worlds.messages import LogLine
from raftkit.worlds.python._log_values import exception_fields, exception_in, plain_fields
from raftkit.worlds.python._tracebacks import presentable, safe_str

if TYPE_CHECKING:
    from raftkit.worlds.python._server import Server

_encode = msgspec.msgpack.Encoder().encode
_LONGEST_UNFINISHED = 10_000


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
