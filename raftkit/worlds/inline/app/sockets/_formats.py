r"""Finds a message of JSON or pickle in the bytes that an app has written, and returns it as plain data.

A length, a word or both may stand before it, and a short mark behind it: ``\0\0\0\x11VOTE {"term": 3}\n``.
A pickle is only read: nothing that it names is imported or called.
"""

import io
import json
import pickle
import re
import sys
from collections.abc import Iterator
from contextlib import suppress
from enum import EnumType
from typing import Any, ClassVar, NamedTuple

LARGEST_MESSAGE = 4 * 1024 * 1024
DEEPEST = 32
MOST_VALUES = 200_000
"""A small pickle can name one list a million times, so its size alone is no limit."""
LONGEST_MARK = 16
"""Bytes behind a message that still belong to it, such as ``<END>``."""
_SPACE = rb"[\s:|#;,]{0,64}+"
_PREFIX = re.compile(
    _SPACE + rb"\d{0,20}+" + _SPACE + rb"([A-Za-z][\w.-]{0,59}+)?" + _SPACE + rb"(?=[{\[]|\x80[\x02-\x05])"
)
_OPENING = re.compile(rb'[{\[]\s{0,64}"\w|\x80[\x02-\x05][\x95}\](c]')
_LENGTH_WIDTHS = (4, 8, 0, 2)
"""In this order, because the first two letters of a long text may look like a length."""
_LINE_END = re.compile(rb"\r?\n|")
_SCALARS = frozenset({int, float, bool, str, bytes, type(None)})
_read_json = json.JSONDecoder().raw_decode


class Decoded(NamedTuple):
    """A message of ``size`` bytes. Its ``label`` is the word before it, or the class of a pickled object."""

    size: int
    label: str
    value: Any


def decode_first(data: bytes) -> Decoded | None:
    """Return the message with which the bytes begin; None if it is not whole, too large, or of another format."""
    for start, end in _frames(data):
        if prefix := _PREFIX.match(data, start):
            with suppress(Exception):  # a damaged pickle can raise anything
                size, label, value = _read(data[prefix.end() : min(end, LARGEST_MESSAGE)])
                end = end if start else _end_of_mark(data, prefix.end() + size)
                return Decoded(end, (prefix[1] or b"").decode() or label, value)
    return None


def begins_message(data: bytes) -> bool:
    """Whether bytes begin as a message does, whole or not. A checksum hardly ever does."""
    prefixes = (_PREFIX.match(data, width) for width in _LENGTH_WIDTHS)
    has_opening = any(prefix and _OPENING.match(data, prefix.end()) for prefix in prefixes)
    return has_opening or decode_first(data) is not None


def _frames(data: bytes) -> Iterator[tuple[int, int]]:
    """Yield where a message may begin and end: behind a length that fits, or else at the first byte."""
    for width in _LENGTH_WIDTHS:
        if not width:
            yield 0, len(data)
        for length in sorted({int.from_bytes(data[:width], "big"), int.from_bytes(data[:width], "little")}):
            if 0 < length <= len(data) - width:
                yield width, width + length


def _end_of_mark(data: bytes, end: int) -> int:
    if len(data) - end <= LONGEST_MARK and not _PREFIX.match(data, end):
        return len(data)
    line_end = _LINE_END.match(data, end)
    return line_end.end() if line_end else end


def _read(data: bytes) -> Decoded:
    if data.startswith(pickle.PROTO):
        file = io.BytesIO(data)
        value = _InertUnpickler(file).load()
        return Decoded(file.tell(), value.name if type(value) is _Pickled else "", plain_data(value))
    text = data.decode(errors="surrogateescape")
    value, end = _read_json(text)
    may_be_too_much = text.count("{") + text.count("[") > DEEPEST or end > MOST_VALUES
    size = len(text[:end].encode(errors="surrogateescape"))
    return Decoded(size, "", plain_data(value) if may_be_too_much else value)


def plain_data(value: Any) -> Any:
    """Return a value as dicts, lists and scalars. Anything else becomes the name of its type.

    Raises:
        ValueError: It is nested too deeply, or has too many parts.
    """
    left = MOST_VALUES

    def convert(value: Any, depth: int) -> Any:
        nonlocal left
        if type(value) is _Pickled:
            value = value.content()
        if not isinstance(value, dict | list | tuple):
            return value if type(value) in _SCALARS else type(value).__name__
        left -= len(value)
        if depth >= DEEPEST or left < 0:
            raise ValueError(f"a message has more than {DEEPEST} levels or {MOST_VALUES:,} values")
        if isinstance(value, dict):
            return {
                key if type(key) is str else str(convert(key, depth + 1)): (
                    part if type(part) in _SCALARS else convert(part, depth + 1)
                )
                for key, part in value.items()
            }
        return [convert(part, depth + 1) for part in value]

    return convert(value, 0)


class _Pickled:
    """Stands for a class or a function that a pickle names, and for what calling that would return."""

    def __init__(self, module: str, name: str, args: tuple[Any, ...] = ()) -> None:
        self.module, self.name, self.args = module, name, args
        self.fields: dict[Any, Any] = {}
        self.items: list[Any] = []
        self.append = self.items.append

    def __call__(self, *args: Any) -> "_Pickled":
        return _Pickled(self.module, self.name, args)

    def __setitem__(self, key: Any, value: Any) -> None:
        self.fields[key] = value

    def __setstate__(self, state: Any) -> None:
        for part in state if type(state) is tuple else (state,):  # a pair has the dictionary and the slots
            if type(part) is dict:
                self.fields.update(part)
            elif type(part) is list:
                self.items += part

    def content(self) -> Any:
        """A pickle has only the number of an enum's member, and no names for a named tuple. The loaded class has."""
        if self.fields or self.items:
            return self.fields or self.items
        cls: Any = sys.modules.get(self.module)
        for name in self.name.split("."):
            cls = getattr(cls, "__dict__", {}).get(name)
        if isinstance(cls, EnumType) and self.args:
            return getattr(vars(cls)["_value2member_map_"].get(self.args[0]), "_name_", None)
        if isinstance(cls, type) and issubclass(cls, tuple) and "_fields" in vars(cls):
            return dict(zip(vars(cls)["_fields"], self.args, strict=False))
        is_member_by_name = cls is getattr  # as some releases of Python 3.11 pickle an enum
        return self.args[-1] if is_member_by_name or len(self.args) == 1 else self.args


_Unpickler: Any = pickle._Unpickler


class _InertUnpickler(_Unpickler):  # type: ignore[misc]
    """The unpickler in C would allocate as much memory as a few damaged bytes ask for."""

    dispatch: ClassVar = _Unpickler.dispatch | {
        pickle.NEWOBJ[0]: _Unpickler.load_reduce,
        pickle.BYTEARRAY8[0]: _Unpickler.load_binbytes8,
    }

    def find_class(self, module: str, name: str) -> _Pickled:
        return _Pickled(module, name)

    def get_extension(self, code: int) -> None:
        raise pickle.UnpicklingError("an extension code would give a real class")
