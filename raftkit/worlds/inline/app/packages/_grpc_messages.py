"""What the clients and the servers of grpcio share: status codes, and messages as fields for the trace."""

from collections.abc import Callable, Mapping
from functools import lru_cache
from typing import Any, NamedTuple

import grpc

from raftkit.worlds.inline.app._network import AppReply, Served

CODES = {code.value[0]: code for code in grpc.StatusCode}
_SCALARS = frozenset({int, bool, float, str, bytes})


class Metadatum(NamedTuple):
    """One item of a call's metadata."""

    key: str
    value: Any


def status_reply(code: Any, details: str, metadata: Any = ()) -> Served:
    """Return the reply of a call that has failed."""
    return AppReply(code.value[0], [*metadata], details.encode(errors="replace")), {"error": code.name}


def converted(convert: Callable[[Any], Any] | None, message: Any) -> Any:
    """Serialize or deserialize a message. Without a function for that, it is bytes already."""
    return message if convert is None else convert(message)


def fields_of(message: Any) -> Any:
    """Return a message as a dict. Unlike in ``MessageToDict``, 0 and False stay, and an int64 is a number."""
    if (descriptor := getattr(message, "DESCRIPTOR", None)) is None:
        return message if type(message) in (dict, *_SCALARS) else None
    fields: dict[str, Any] = {}
    for name, is_optional in _layout(descriptor):
        if is_optional and not message.HasField(name):
            continue
        value = getattr(message, name)
        if type(value) in _SCALARS:
            fields[name] = value
        elif hasattr(value, "DESCRIPTOR"):
            fields[name] = fields_of(value)
        elif isinstance(value, Mapping):
            fields[name] = {key: fields_of(value[key]) for key in sorted(value)}
        else:
            fields[name] = [fields_of(each) for each in value]
    return fields


@lru_cache(maxsize=256)
def _layout(descriptor: Any) -> list[tuple[str, bool]]:
    """A field that is not set has its default for the app, too. But a message may contain one of its own type."""
    return [(each.name, each.has_presence and each.message_type is not None) for each in descriptor.fields]
