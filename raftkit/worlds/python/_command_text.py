"""The commands of a key/value service as JSON text, and back.

A Raft is tested with numbers and strings, and may save and send them in any format. So it gets each command of a
service as a string, and every server gets an equal copy back. People read that string in logs and on pages:

    {"@":"kv:Request","clerk":7,"kind":"append","key":"a","value":"x"}

A value that JSON lacks is a map whose key ``@`` names its class. Only what is no plain record is pickled.
"""

import base64
import dataclasses
import enum
import json
from functools import reduce
from typing import Any

import msgspec

from raftkit.simulator import ModuleSpace
from raftkit.worlds.python._rpc_codec import Codec, is_plain_record

_CLASS, _TUPLE, _PICKLE = "@", "tuple", "pickle"
_SCALARS = frozenset({int, str, float, bool, type(None)})
_dump = json.JSONEncoder(separators=(",", ":")).encode


class CommandText:
    """Converts commands for one server, with that server's own classes."""

    def __init__(self, space: ModuleSpace) -> None:
        self._space = space
        self._pickler = Codec(None, space)
        self._fields: dict[type, tuple[str, ...] | None] = {}
        self._load = json.JSONDecoder(object_hook=self._rebuild).decode

    def encode(self, command: Any) -> str:
        """Return a command as text.

        Raises:
            MarshalError: A part of it cannot be copied.
        """
        try:
            return _dump(self._plain(command, "command"))
        except RecursionError:  # it contains itself
            return _dump(self._pickled(command, "command"))

    def decode(self, text: Any) -> Any:
        """Return a copy of a command. A command that the Raft has made itself, as a no-op, stays as it is."""
        try:
            return self._load(text) if isinstance(text, str) else text
        except json.JSONDecodeError:
            return text

    def _plain(self, value: Any, path: str) -> Any:
        kind = type(value)
        if kind in _SCALARS:
            return value
        if kind is list or kind is tuple:
            items = [self._plain(item, f"{path}[{place}]") for place, item in enumerate(value)]
            return items if kind is list else {_CLASS: _TUPLE, "items": items}
        if kind is dict and _CLASS not in value and all(type(key) is str for key in value):
            return {key: self._plain(item, f"{path}[{key!r}]") for key, item in value.items()}
        if kind not in self._fields:
            self._fields[kind] = self._fields_of(kind)
        names = self._fields[kind]
        has_more = not isinstance(value, enum.Enum) and len(getattr(value, "__dict__", ())) > len(names or ())
        if names is None or has_more:
            return self._pickled(value, path)
        fields = {name: self._plain(getattr(value, name), f"{path}.{name}") for name in names}
        return {_CLASS: f"{kind.__module__}:{kind.__qualname__}", **fields}

    def _pickled(self, value: Any, path: str) -> dict[str, str]:
        return {_CLASS: _PICKLE, "data": base64.b64encode(self._pickler.encode(value, path)).decode()}

    def _fields_of(self, kind: Any) -> tuple[str, ...] | None:
        """Return the keywords from which a class makes an equal object; None if it is not that simple."""
        if not self._space.owns(kind) or "<locals>" in kind.__qualname__:
            return None
        if issubclass(kind, enum.Enum):
            return ("value",)
        if issubclass(kind, tuple):
            return getattr(kind, "_fields", None) if kind.__bases__ == (tuple,) else None
        if not is_plain_record(kind):
            return None
        if issubclass(kind, msgspec.Struct):
            return tuple(kind.__struct_fields__)
        return tuple(field.name for field in dataclasses.fields(kind))

    def _rebuild(self, fields: dict[str, Any]) -> Any:
        name = fields.pop(_CLASS, None)
        if name is None:
            return fields
        if name == _TUPLE:
            return tuple(fields["items"])
        if name == _PICKLE:
            return self._pickler.decode(base64.b64decode(fields["data"]))
        module, _, qualified = name.partition(":")
        kind: Any = reduce(getattr, qualified.split("."), self._space.import_module(module))
        if issubclass(kind, enum.Enum | msgspec.Struct | tuple):
            return kind(**fields)
        record = object.__new__(kind)  # as pickle does: a dataclass may have a constructor of its own
        for field, value in fields.items():
            object.__setattr__(record, field, value)
        return record
