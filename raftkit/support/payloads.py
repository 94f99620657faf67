"""Reads JSON and pickle as plain data: on an app's sockets, and as the *payload* of a lab's message.

A payload is text or bytes that are the whole message, or its only field. Nothing inside a payload is decoded further,
so a command that is JSON text stays text.

A pickle is only read: nothing that it names is imported or called. Even so, a hostile one can use up any time or stack.
So only a world reads pickles, and it passes their content on as ``{PICKLED: content}``. The harness reads JSON.
"""

import io
import json
import pickle
import sys
from contextlib import suppress
from enum import EnumType
from functools import lru_cache
from typing import Any, ClassVar, NamedTuple

import msgspec

LARGEST_MESSAGE = 4 * 1024 * 1024
DEEPEST = 32
MOST_VALUES = 200_000
"""A small pickle can name one list a million times, so its size alone is no limit."""
PICKLED = "(pickled)"
_SCALARS = frozenset({int, float, bool, str, bytes, bytearray, type(None)})
_decode_json = json.JSONDecoder().raw_decode


class Decoded(NamedTuple):
    """A message of ``size`` bytes. Its ``label`` is the word before it, or the class of a pickled object."""

    size: int
    label: str
    value: Any


def payload_of(message: Any) -> bytes:
    """Return the payload of a lab's message; empty if it has none, or one that is too large."""
    if type(message) is dict and len(message) == 1:
        (message,) = message.values()
    if type(message) is str:
        message = message.encode()
    return message if type(message) is bytes and len(message) <= LARGEST_MESSAGE else b""


def content_of(message: Any) -> Any:
    """Return the content of a message's payload; the message itself if it has none that can be read."""
    if type(message) is dict and len(message) > 1:
        return message  # nearly every message
    if type(message) is dict and PICKLED in message:
        return message[PICKLED]
    payload = payload_of(message).strip()
    if payload.startswith((b"{", b"[")):
        with suppress(ValueError, RecursionError, OverflowError):
            decoded = read_json(payload)
            # Traces and results cannot hold all that JSON can, such as a lone surrogate or a number of 100 bits.
            msgspec.msgpack.encode(decoded.value)
            if decoded.size == len(payload):
                return decoded.value
    return message


def read_json(data: bytes) -> Decoded:
    """Return the JSON value with which the bytes begin."""
    text = data.decode(errors="surrogateescape")
    value, end = _decode_json(text)
    may_be_too_much = text.count("{") + text.count("[") > DEEPEST or end > MOST_VALUES
    size = len(text[:end].encode(errors="surrogateescape"))
    return Decoded(size, "", plain_data(value) if may_be_too_much else value)


def read_pickle(data: bytes, *, may_be_cut: bool) -> Decoded:
    """Return the pickle with which the bytes begin. A damaged one can raise any exception.

    The unpickler in C would allocate as much memory as a few damaged bytes ask for, so it gets no bytes that
    ``may_be_cut`` out of a stream. But it is several times faster, and that time counts against a lab's CPU limit.
    """
    file = io.BytesIO(data)
    unpickler = _CarefulUnpickler if may_be_cut else _FastUnpickler
    value = unpickler(file).load()
    return Decoded(file.tell(), value.name if isinstance(value, _Pickled) else "", plain_data(value))


def plain_data(value: Any) -> Any:
    """Return a value as dicts, lists and scalars. Anything else becomes the name of its type.

    Raises:
        ValueError: It is nested too deeply, or has too many parts.
    """
    left = MOST_VALUES

    def convert(value: Any, depth: int) -> Any:
        nonlocal left
        if isinstance(value, _Pickled):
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
    """A subclass stands for a class or a function that a pickle names. An instance is what calling that returns."""

    module: str
    name: str
    args: tuple[Any, ...]
    fields: dict[Any, Any]
    items: list[Any]

    def __new__(cls, *args: Any) -> "_Pickled":
        self = object.__new__(cls)  # pickle makes most objects without __init__
        self.args = args
        self.fields = {}
        self.items = []
        return self

    def append(self, item: Any) -> None:
        self.items.append(item)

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
        match self.module, self.name, self.args:  # protocol 2 has no instruction for bytes
            case "_codecs", "encode", (str(text), "latin1"):
                return text.encode("latin1", "replace")
            case "__builtin__", "bytes", ():
                return b""
        cls: Any = sys.modules.get(self.module)
        for name in self.name.split("."):
            cls = getattr(cls, "__dict__", {}).get(name)
        if isinstance(cls, EnumType) and self.args:
            return getattr(vars(cls)["_value2member_map_"].get(self.args[0]), "_name_", None)
        if isinstance(cls, type) and issubclass(cls, tuple) and "_fields" in vars(cls):
            return dict(zip(vars(cls)["_fields"], self.args, strict=False))
        is_member_by_name = cls is getattr  # as some releases of Python 3.11 pickle an enum
        return self.args[-1] if is_member_by_name or len(self.args) == 1 else self.args


@lru_cache(maxsize=256)
def _stand_in(module: str, name: str) -> type[_Pickled]:
    return type("_Pickled", (_Pickled,), {"module": module, "name": name})


class _FastUnpickler(pickle.Unpickler):
    def find_class(self, module: str, name: str) -> type[_Pickled]:
        return _stand_in(module, name)


_Unpickler: Any = pickle._Unpickler


class _CarefulUnpickler(_Unpickler):  # type: ignore[misc]
    dispatch: ClassVar = _Unpickler.dispatch | {pickle.BYTEARRAY8[0]: _Unpickler.load_binbytes8}
    find_class = staticmethod(_stand_in)

    def get_extension(self, code: int) -> None:
        raise pickle.UnpicklingError("an extension code would give a real class")
