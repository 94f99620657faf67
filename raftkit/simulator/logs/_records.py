"""Takes the records of ``logging`` and structlog in the place of the text that their handlers write.

The user's own set-up still decides which records count: its levels, filters and processors run as they are. A record is
taken once, when the first handler has accepted it, or when structlog prints it. Only ``--log-level`` adds others.
"""

import logging
import sys
from collections.abc import Callable, Iterable
from contextvars import ContextVar
from types import FrameType
from typing import Any
from weakref import WeakSet

import msgspec

from raftkit.model.log_topics import DEFAULT_LEVEL

_STANDARD_ATTRIBUTES = frozenset({*vars(logging.makeLogRecord({})), "message", "asctime"})


class LogRecord(msgspec.Struct):
    """A record of any library.

    Attributes:
        level: Its name in lower case.
        fields: With ``logger`` if that has a name, and ``exc_info`` as the libraries take it.
        level_number: Its exact level, if the library has numbers. A level of the user's own lies between two names.
    """

    level: str
    message: object
    fields: dict[str, Any]
    level_number: int | None = None


class LibraryCall(msgspec.Struct):
    """A call of a library that is under way. Once ``is_writing``, the text that it writes is only the record again."""

    record: LogRecord | None = None
    is_writing: bool = False
    is_taken: bool = False
    given: dict[str, Any] = {}
    """The message and the fields of a call of structlog, before its processors have seen them."""


_call: ContextVar[LibraryCall | None] = ContextVar("library call", default=None)


class RecordCatcher:
    """The output of one server."""

    def __init__(self, on_print: Callable[[str, bool], None], on_record: Callable[[LogRecord], None]) -> None:
        self._on_print = on_print
        self._on_record = on_record
        self._taken: WeakSet[logging.LogRecord] = WeakSet()

    def write(self, text: str, is_error: bool) -> None:
        """Take what is written to a stream or a log file."""
        call = _call.get()
        if call is None or not call.is_writing:
            self._on_print(text, is_error)
        else:
            self._take(call)

    def _take(self, call: LibraryCall) -> None:
        if call.record is not None and not call.is_taken:
            call.is_taken = True
            self._on_record(call.record)

    def handle(self, handle: Callable[[logging.LogRecord], Any], record: logging.LogRecord) -> Any:
        """Call the ``handle`` of a handler of ``logging``, which says whether its filters have let the record pass."""
        of_structlog = _call.get()
        token = _call.set(LibraryCall(is_writing=True))
        try:
            accepted = handle(record)
        finally:
            _call.reset(token)
        if not accepted or record in self._taken:
            return accepted
        self._taken.add(record)
        if of_structlog is not None and of_structlog.record is not None:
            of_structlog.record.fields.update(_logger_field(record))
            self._take(of_structlog)
        else:
            self._on_record(_from_logging(record if accepted is True else accepted))
        return accepted

    def capture(self, record: logging.LogRecord) -> None:
        """Take a record of ``logging``, unless a handler has accepted it already."""
        self.handle(lambda _: True, record)

    def write_record(self, call: LibraryCall, write: Callable[[], None]) -> None:
        """Call a function that may write a record as text. If it does, take the record instead of the text."""
        outer_call = _call.get()
        if outer_call is not None and outer_call.is_writing:
            write()  # a handler of another library passes its record on, and that one is taken
            return
        token = _call.set(call)
        try:
            write()
        finally:
            _call.reset(token)

    def call_structlog(self, call: Callable[[], Any]) -> Any:
        """Call a logger of structlog whose processors come from ``with_capture``."""
        token = _call.set(LibraryCall())
        try:
            return call()
        finally:
            _call.reset(token)


def note_given(event: object, fields: dict[str, Any]) -> None:
    """Remember the arguments of the call of structlog that is under way."""
    call = _call.get()
    if call is not None:
        call.given = fields | {"event": event}


def with_capture(processors: Iterable[Any]) -> list[Any]:
    """Return structlog's processors with one that notes the fields, before the last one turns them into text."""
    *earlier, renderer = list(processors) or [_unchanged]
    return [*earlier, _capture, renderer]


def _unchanged(logger: object, method: str, event: dict[str, Any]) -> dict[str, Any]:
    return event


def _capture(logger: object, method: str, event: Any) -> Any:
    call = _call.get()
    if call is not None and isinstance(event, dict):
        fields = dict(event)
        message = fields.pop(_message_key(fields, call.given), "")
        if "level" in call.given and "level" in fields and call.given["level"] is not fields["level"]:
            fields["level"] = call.given["level"]  # add_log_level has overwritten the user's field
        call.record = LogRecord(method, message, fields)
        call.is_writing = True
    return event


def _message_key(fields: dict[str, Any], given: dict[str, Any]) -> str:
    """structlog's EventRenamer may have moved the message, and a field of the user's may have another usual name."""
    message = given.get("event")
    if isinstance(message, str) and "event" not in fields:
        for key, value in fields.items():
            if value is message and given.get(key) is not message:
                return key
    keys = [key for key in ("event", "message", "msg") if key in fields]
    # A processor may have changed the message, too. Then it is under the name that the user has not given.
    unused_keys = [key for key in keys if key == "event" or key not in given]
    return next(iter(unused_keys or keys), "event")


def _logger_field(record: logging.LogRecord) -> dict[str, Any]:
    return {} if record.name == "root" else {"logger": record.name}


def _from_logging(record: logging.LogRecord) -> LogRecord:
    fields = _logger_field(record)
    fields |= {name: value for name, value in vars(record).items() if name not in _STANDARD_ATTRIBUTES}
    if record.exc_info:
        fields["exc_info"] = record.exc_info
    if record.stack_info:
        fields["stack"] = record.stack_info
    try:
        message = record.getMessage()
    except Exception as error:  # logging reports that, and goes on
        message = str(record.msg)
        fields |= {"args": record.args, "logging_error": f"{type(error).__name__}: {error}"}
    return LogRecord(level_of_number(record.levelno), message, fields, record.levelno)


def level_of_number(number: int) -> str:
    """A formatter may have added colours to ``levelname``, and a level of the user's own has no known rank."""
    ranks = (logging.CRITICAL, logging.ERROR, logging.WARNING, logging.INFO)
    rank = next((rank for rank in ranks if number >= rank), logging.DEBUG)
    return logging.getLevelName(rank).lower()


# This part applies ``--log-level`` to a server's copy of ``logging``, or else notices the lines that the default level
# hides.
#
# The option works as in pytest: it lowers the level of the root logger, and captures every record that reaches a
# logger's handlers, whatever their levels are. A level that the code has given to a named logger stays.
#
# Unlike in pytest, the code's own handlers never get the additional records. One of them may write to an app's files or
# wake a thread, and the option must not change the run.

_FORWARDING_PACKAGES = ("logging", "structlog", "raftkit")
"""Their frames can lie between a call such as ``log.info(...)`` and the check of its level."""


def apply_log_level(logging: Any, level: int, records: RecordCatcher) -> None:
    """Capture the records from this level up."""
    own_level_of = logging.Logger.getEffectiveLevel
    call_own_handlers = logging.Logger.callHandlers

    def get_effective_level(logger: Any) -> int:
        own_level: int = own_level_of(logger)
        if _inherits_root_level(logger):
            return min(own_level, level)
        return own_level

    def call_handlers(logger: Any, record: Any) -> None:
        is_additional = get_effective_level(logger) <= record.levelno < own_level_of(logger)
        if not is_additional:
            call_own_handlers(logger, record)
        if record.levelno >= level:
            records.capture(record)

    logging.Logger.getEffectiveLevel = get_effective_level
    logging.Logger.callHandlers = call_handlers


class HiddenLineWatch:
    """Reports when ``logging`` drops a line of the implementation only because nobody has chosen a level.

    That happens in two places: the root logger starts at WARNING, and so does the handler of last resort, which serves
    the loggers that have no handler.

    Args:
        is_own_module: Says whether a module's name is one of the implementation's, and not of an installed package.
        on_hidden: Gets the level of a hidden line, if that is lower than any before.
    """

    def __init__(self, is_own_module: Callable[[str], bool], on_hidden: Callable[[int], None]) -> None:
        self._is_own_module = is_own_module
        self._on_hidden = on_hidden
        self._lowest_hidden = DEFAULT_LEVEL
        self._has_set_root_level = False

    def connect(self, logging: Any) -> None:
        """Watch a copy of ``logging`` that the server has just loaded."""
        is_enabled_for = logging.Logger.isEnabledFor
        call_handlers = logging.Logger.callHandlers

        def set_root_level(root: Any, level: int | str) -> None:
            self._has_set_root_level = True
            logging.Logger.setLevel(root, level)

        def watched_is_enabled_for(logger: Any, level: int) -> bool:
            if is_enabled_for(logger, level):
                return True
            if level < self._lowest_hidden and self._has_default_level(logger, level):
                caller = sys._getframe(1)
                # If the implementation itself asks, nothing says that it has a line to log.
                if _module_of(caller).partition(".")[0] in _FORWARDING_PACKAGES:
                    self._note_hidden(level, caller)
            return False

        def watched_call_handlers(logger: Any, record: Any) -> None:
            if record.levelno < self._lowest_hidden and not logger.hasHandlers():
                has_default_last_resort = getattr(logging.lastResort, "level", None) == DEFAULT_LEVEL
                if has_default_last_resort:
                    self._note_hidden(record.levelno, sys._getframe(1))
            call_handlers(logger, record)

        logging.RootLogger.setLevel = set_root_level
        logging.Logger.isEnabledFor = watched_is_enabled_for
        logging.Logger.callHandlers = watched_call_handlers

    def _has_default_level(self, logger: Any, level: int) -> bool:
        """Whether none of the implementation's own settings has turned off this level of the logger."""
        if self._has_set_root_level or logger.root.level != DEFAULT_LEVEL:
            return False
        if logger.disabled or logger.manager.disable >= level:
            return False
        return _inherits_root_level(logger)

    def _note_hidden(self, level: int, frame: FrameType | None) -> None:
        while frame is not None and _module_of(frame).partition(".")[0] in _FORWARDING_PACKAGES:
            frame = frame.f_back
        if frame is not None and self._is_own_module(_module_of(frame)):
            self._lowest_hidden = level
            self._on_hidden(level)


def _inherits_root_level(logger: Any) -> bool:
    """Whether it is the root logger, or neither it nor any logger between them has a level."""
    while logger.parent is not None and not logger.level:
        logger = logger.parent
    return logger is logger.root


def _module_of(frame: FrameType) -> str:
    return str(frame.f_globals.get("__name__"))
