"""A value from a message or a clerk's call, in little space."""

from typing import Any

from raftkit.linearizability import excerpt, first_difference, without_padding
from raftkit.support.text import sanitize_line, shorten

_LONGEST_VALUE = 120
"""Characters: a request with a few entries fits, and a snapshot's bytes do not fill the screen."""
_AROUND_DIFFERENCE = _LONGEST_VALUE - len("……")
_LONGEST_READ = 4000
"""Characters that are cleaned before the cut. A hostile value may have megabytes."""


def format_value(value: Any) -> str:
    """Return any decoded view as one short line that is safe to print."""
    text = _compact(value)[:_LONGEST_READ]
    return shorten(text if text.isprintable() else sanitize_line(text), _LONGEST_VALUE)


def difference(one: Any, other: Any, name: str = "") -> str:
    """Return the first field in which two values differ, as ``seq is 4, then 5``. ``name`` is that of these values."""
    for part_name, part, counterpart in _corresponding_parts(one, other, name):
        if part != counterpart:
            return difference(part, counterpart, part_name)
    if type(one) is str and type(other) is str:
        place = first_difference(one, other)
        one, other = excerpt(one, _AROUND_DIFFERENCE, place), excerpt(other, _AROUND_DIFFERENCE, place)
    values = f"{format_value(one)}, then {format_value(other)}"
    return f"{name} is {values}" if name else values


def _corresponding_parts(one: Any, other: Any, name: str) -> list[tuple[str, Any, Any]]:
    """Return the fields that two structures have in common, or the elements of two lists of one length, with names."""
    if type(one) is dict and type(other) is dict:
        return [(format_value(key), one[key], other[key]) for key in one if key in other]
    if type(one) is list and type(other) is list and len(one) == len(other):
        return [(name, part, counterpart) for part, counterpart in zip(one, other, strict=True)]
    return []


def pairs(fields: dict[str, Any]) -> str:
    """Return fields as ``term=4 votes=2``."""
    return " ".join(f"{key}={_compact(part)}" for key, part in fields.items())


def _compact(value: Any) -> str:
    if type(value) is dict:
        return pairs(value)
    if type(value) is list:
        return "[" + " ".join(_compact(part) for part in value) + "]"
    return "" if value is None else without_padding(str(value))
