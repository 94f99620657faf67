"""Applies ``--log-level`` to a server's copy of ``logging``, or else notices the lines that the default level hides.

The option works as in pytest: it lowers the level of the root logger, and captures every record that reaches a
logger's handlers, whatever their levels are. A level that the code has given to a named logger stays.

Unlike in pytest, the code's own handlers never get the additional records. One of them may write to an app's files or
wake a thread, and the option must not change the run.
"""

import sys
from collections.abc import Callable
from types import FrameType
from typing import Any

from raftkit.model.log_levels import DEFAULT_LEVEL
from raftkit.simulator.logs._records import RecordCatcher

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
