"""A value from a message or a clerk's call, in little space."""

from typing import Any

from raftkit.linearizability import without_padding
from raftkit.support.text import sanitize_line, shorten

_LONGEST_VALUE = 120
"""Characters: a request with a few entries fits, and a snapshot's bytes do not fill the screen."""
_LONGEST_READ = 4000
"""Characters that are cleaned before the cut. A hostile value may have megabytes."""


def format_value(value: Any) -> str:
    """Return any decoded view as one short line that is safe to print."""
    text = _compact(value)[:_LONGEST_READ]
    return shorten(text if text.isprintable() else sanitize_line(text), _LONGEST_VALUE)


def pairs(fields: dict[str, Any]) -> str:
    """Return fields as ``term=4 votes=2``."""
    return " ".join(f"{key}={_compact(part)}" for key, part in fields.items())


def _compact(value: Any) -> str:
    if type(value) is dict:
        return pairs(value)
    if type(value) is list:
        return "[" + " ".join(_compact(part) for part in value) + "]"
    return "" if value is None else without_padding(str(value))
