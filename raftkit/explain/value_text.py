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


def difference(one: Any, other: Any, name: str = "") -> str:
    """Return the first field in which two values differ, as ``seq is 4, then 5``."""
    if type(one) is dict and type(other) is dict:
        for key in [key for key in one if one[key] != other.get(key, one[key])]:
            return difference(one[key], other[key], format_value(key))
    if type(one) is list and type(other) is list and len(one) == len(other):
        for part, counterpart in (pair for pair in zip(one, other, strict=True) if pair[0] != pair[1]):
            return difference(part, counterpart, name)
    return f"{name + ' is ' if name else ''}{format_value(one)}, then {format_value(other)}"


def pairs(fields: dict[str, Any]) -> str:
    """Return fields as ``term=4 votes=2``."""
    return " ".join(f"{key}={_compact(part)}" for key, part in fields.items())


def _compact(value: Any) -> str:
    if type(value) is dict:
        return pairs(value)
    if type(value) is list:
        return "[" + " ".join(_compact(part) for part in value) + "]"
    return "" if value is None else without_padding(str(value))
