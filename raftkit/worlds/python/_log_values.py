"""The fields of a log line in two forms: as plain data for programs, and as text that reads as in the source."""

import dataclasses
import os
import sys
import traceback
from collections import deque
from collections.abc import Collection
from enum import Enum
from itertools import islice
from math import isfinite
from typing import Any

import msgspec

from raftkit.model.log_topics import LONGEST_VALUE, MOST_ITEMS
from raftkit.support.own_errors import observer
from raftkit.support.paths import is_harness_frame
from raftkit.worlds.python._tracebacks import presentable, safe_repr, safe_str, type_name

_DEEPEST = 6
_LONGEST = LONGEST_VALUE - 100
"""The note on a cut must fit, too."""
_MOST_ITEMS = MOST_ITEMS - 1
_MOST_FRAMES = 20
_BRACKETS: dict[type, str] = {list: "[{}]", tuple: "({})", set: "{{{}}}", deque: "deque([{}])"}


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
