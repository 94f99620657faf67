"""What a log line means: its topic, its level, and how its fields read. Worlds and views agree through this file.

A *record* has a level or fields, and comes from a library or from a printed line of JSON. Any other line is text.
"""

import json
import re
from typing import Any

import msgspec

from raftkit.trace._events import Logged
from raftkit.trace._writer import TraceBounds, shorten

PRINTED = "PRNT"
"""The topic of text."""
LONGEST_LINE = 16_000
"""Characters of a message or a printed line."""
LOG_BOUNDS = TraceBounds(items=100, first_items=98, characters=8_000)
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
_MESSAGE_KEYS = ("msg", "message", "event")
_LEVEL_KEYS = ("level", "levelname", "severity")
_DATE_KEYS = ("timestamp", "time", "asctime")
_DATE = re.compile(r"'?\d{4}-\d\d-\d\d[T ]\d\d:")
_NEEDS_QUOTES = re.compile(r"[\s=\"']|^$")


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


def printed_line(at_ns: int, server: int, text: str) -> Logged:
    """Return the event for a printed line."""
    fields = _json_object(text)
    if not fields:
        return Logged(at_ns, server, PRINTED, text, {})
    message_key = next((key for key in _MESSAGE_KEYS if isinstance(fields.get(key), str)), None)
    message = "" if message_key is None else fields.pop(message_key)
    level_key = next((key for key in _LEVEL_KEYS if level_named(fields.get(key))), None)
    level = None if level_key is None else level_named(fields.pop(level_key))
    topic = take_topic(fields, level)
    if level is not None:
        fields = {"level": level} | fields
    fields = shorten(fields, bounds=LOG_BOUNDS)
    as_printed = {
        name: json.dumps(value, ensure_ascii=False)
        for name, value in fields.items()
        if not isinstance(value, str)
    }
    return record(at_ns, server, topic, message, fields, as_printed)


def _json_object(text: str) -> dict[str, Any]:
    if not text.lstrip().startswith("{"):
        return {}
    try:
        return msgspec.json.decode(text, type=dict[str, Any])
    except (msgspec.MsgspecError, RecursionError, UnicodeError):
        return {}


def record(
    at_ns: int, server: int, topic: str, text: str, fields: dict[str, Any], shown: dict[str, str]
) -> Logged:
    """Return the event for a record. Of ``shown``, it keeps the texts that the values alone do not give."""
    needed = {name: text for name, text in shown.items() if name in fields and text != _text_of(fields[name])}
    return Logged(at_ns, server, topic, text, fields, needed)


def topic_of(event: Logged) -> str:
    """Up to schedule 7, Go's prints had a topic of their own."""
    return PRINTED if event.topic == "print" else event.topic


def level_of(event: Logged) -> str | None:
    """Text has no level, nor has a line such as ``log.vote(...)``."""
    return level_named(event.fields.get("level")) or _LEVEL_OF_TOPIC.get(event.topic)


def names_of_level(level: str | None) -> frozenset[str]:
    """Return the words by which a filter may choose a level, in upper case."""
    if level is None:
        return frozenset()
    return frozenset({level.upper(), _TOPIC_OF_LEVEL[level]})


def field_texts(event: Logged) -> dict[str, str]:
    """Return each field as its author would write it, without a level and a date that the line tells already."""
    texts = {name: event.shown.get(name) or _text_of(value) for name, value in event.fields.items()}
    if "level" in texts and texts["level"] == _LEVEL_OF_TOPIC.get(event.topic):
        del texts["level"]
    for name in _DATE_KEYS:
        if _DATE.match(texts.get(name, "")):
            del texts[name]
    return texts


def line_text(event: Logged) -> str:
    """Return ``seen voted_for=None next={0: 1, 1: 2}``. The text is the implementation's, and not safe to print."""
    pairs = [f"{name}={text}" for name, text in field_texts(event).items()]
    return " ".join([event.text, *pairs] if event.text else pairs)


def _text_of(value: object) -> str:
    """As structlog's ConsoleRenderer does, this quotes a text only where its end would be unclear."""
    if isinstance(value, str) and not _NEEDS_QUOTES.search(value):
        return value
    return repr(value)
