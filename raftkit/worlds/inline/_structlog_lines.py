"""Turns a line of a Raft's own structlog logger into a log line of the trace."""

import sys
from collections.abc import Callable
from typing import Any

from raftkit.contract import TOPICS

_TOPIC_OF_LEVEL = {
    "debug": "TRCE",
    **dict.fromkeys(("warn", "warning"), "WARN"),
    **dict.fromkeys(("err", "error", "exception", "critical", "fatal"), "ERRO"),
}


def log_from_structlog(
    say: Callable[[str, str, dict[str, Any]], None], level: str, line: dict[str, Any]
) -> None:
    """Pass on a line. ``log.warning("late", topic="vote")`` gets the topic VOTE, and without that field, WARN."""
    fields = {"level": level} | line
    text, named = fields.pop("event", ""), fields.get("topic")
    if isinstance(named, str) and named.upper() in TOPICS:
        topic = fields.pop("topic").upper()
    else:
        topic = _TOPIC_OF_LEVEL.get(level, "INFO")
    if error := _exception(fields.pop("exc_info", None)):
        fields.setdefault("error", f"{type(error).__name__}: {error}")
    say(topic, str(text), fields)


def _exception(exc_info: object) -> BaseException | None:
    """structlog takes an exception, the three parts of one, or True for the one that is being handled."""
    match exc_info:
        case BaseException() as error:
            return error
        case (_, BaseException() as error, _):
            return error
    return sys.exception() if exc_info else None
