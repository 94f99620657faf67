"""The topics, levels and sizes of log lines. An isolated world needs these, and must import nothing of the trace."""

import re
from typing import Any

from msgspec import UNSET, UnsetType

PRINTED = "PRNT"
"""The topic of text."""
WATCH_TOPIC = "WATCH"
"""That of the lines in which a watched app's world says what it sees."""
LONGEST_LINE = 16_000
"""Characters of a message or a printed line."""
LONGEST_VALUE = 8_000
MOST_ITEMS = 100
"""Of a list in a field."""
LONGEST_TOPIC = 40

_LEVELS = {
    **dict.fromkeys(("trace", "debug"), "debug"),
    **dict.fromkeys(("info", "msg", "notice"), "info"),
    **dict.fromkeys(("warn", "warning"), "warning"),
    **dict.fromkeys(("err", "error", "exception", "failure"), "error"),
    **dict.fromkeys(("critical", "fatal", "panic"), "critical"),
}
"""The names that the libraries use, and the one that raftkit gives."""
_TOPIC_OF_LEVEL = {"debug": "TRCE", "info": "INFO", "warning": "WARN", "error": "ERRO", "critical": "ERRO"}
_LEVEL_OF_TOPIC = {"TRCE": "debug", "INFO": "info", "WARN": "warning", "ERRO": "error"}
LogLevel = int | UnsetType
"""msgspec writes no key for ``UNSET``, so a run without a level is stored as it was before the option existed."""

DEFAULT_LEVEL = 30
"""WARNING. Python's ``logging`` drops the records below it, unless a program sets another level."""
HIGHEST_LEVEL = 1_000_000

# These are the numbers of `logging`, which most commands never import.
_LEVEL_NUMBERS = {"NOTSET": 0, "DEBUG": 10, "INFO": 20, "WARNING": 30, "ERROR": 40, "CRITICAL": 50}
_ALIASES = {"WARN": "WARNING", "FATAL": "CRITICAL"}


def level_named(name: object) -> str | None:
    """Return ``warning`` for ``WARN``, and for slog's ``WARN+2``; None for what is no level."""
    return _LEVELS.get(re.sub(r"[+-]\d+$", "", name).lower()) if isinstance(name, str) else None


def level_of_topic(topic: str) -> str | None:
    """Return ``warning`` for WARN; None for a topic such as VOTE."""
    return _LEVEL_OF_TOPIC.get(topic)


def take_topic(fields: dict[str, Any], level: str | None) -> str:
    """Return the topic of a record: that of its field ``topic``, which is then removed, or else that of its level."""
    named = fields.get("topic")
    if isinstance(named, str) and 0 < len(named) <= LONGEST_TOPIC and named.isprintable():
        del fields["topic"]
        return named.upper()
    return _TOPIC_OF_LEVEL.get(level or "", "INFO")


def names_of_level(level: str | None) -> frozenset[str]:
    """Return the words by which a filter may choose a level, in upper case."""
    if level is None:
        return frozenset()
    return frozenset({level.upper(), _TOPIC_OF_LEVEL[level]})


def parse_log_level(text: str) -> int:
    """Return the level with this name, in any case, or with this number. pytest accepts the same.

    Raises:
        ValueError: It is neither.
    """
    name = _ALIASES.get(text.upper(), text.upper())
    if name in _LEVEL_NUMBERS:
        return _LEVEL_NUMBERS[name]
    if text.isdecimal() and float(text) <= HIGHEST_LEVEL:
        return int(text)
    raise ValueError(
        f"{text!r} is not a log level: write DEBUG, INFO, WARNING, ERROR, CRITICAL, "
        f"or a number from 0 to {HIGHEST_LEVEL}"
    )


def log_level_text(level: int) -> str:
    """Return ``INFO`` for 20, and ``25`` for 25."""
    for name, number in _LEVEL_NUMBERS.items():
        if number == level:
            return name
    return str(level)


def is_below(line_level: str | int | None, chosen: LogLevel) -> bool:
    """Whether ``--log-level`` hides a line. Its level is a number or a name such as ``info``; text has none."""
    if line_level is None or chosen is UNSET:
        return False
    if isinstance(line_level, str):
        return _LEVEL_NUMBERS[line_level.upper()] < chosen
    return line_level < chosen
