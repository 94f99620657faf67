"""What the clients and the servers of grpcio share: status codes, and messages as fields for the trace."""

from collections.abc import Callable, Mapping
from functools import lru_cache
from typing import Any, NamedTuple

import grpc

from raftkit.trace.messages import key_of
from raftkit.worlds.app._network import AppReply, Served

CODES = {code.value[0]: code for code in grpc.StatusCode}
USUAL_RECEIVE_LIMIT = 4 * 1024 * 1024
"""Bytes. Without an option, gRPC sends a message of any size, but receives none that is larger."""
_SCALARS = frozenset({int, bool, float, str, bytes})


class Metadatum(NamedTuple):
    """One item of a call's metadata."""

    key: str
    value: Any


def status_reply(code: Any, details: str, metadata: Any = ()) -> Served:
    """Return the reply of a call that has failed."""
    return AppReply(code.value[0], [*metadata], details.encode(errors="replace")), {"error": code.name}


class SizeLimits:
    """The largest messages of a channel or a server, by its ``options``. A negative limit is none."""

    def __init__(self, options: Any) -> None:
        numbers = {name: value for name, value in options or () if isinstance(value, int)}
        self._sent = numbers.get("grpc.max_send_message_length", -1)
        self._received = numbers.get("grpc.max_receive_message_length", USUAL_RECEIVE_LIMIT)

    def refusal_to_send(self, body: bytes) -> Served | None:
        """Return the status with which the call ends, if this message is too large."""
        return _too_large("Sent", body, self._sent)

    def refusal_to_receive(self, body: bytes) -> Served | None:
        """The same for a message that has come."""
        return _too_large("Received", body, self._received)


def _too_large(verb: str, body: bytes, limit: int) -> Served | None:
    if not 0 <= limit < len(body):
        return None
    return status_reply(
        grpc.StatusCode.RESOURCE_EXHAUSTED, f"{verb} message larger than max ({len(body)} vs. {limit})"
    )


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


def request_fields(request: Any) -> Any:
    """Return a request as a dict. One that names no previous index does not say that its entries begin the log."""
    fields = fields_of(request)
    if hasattr(request, "DESCRIPTOR"):
        for name in filter(None, (key_of(fields, "prev_index"), key_of(fields, "prev_term"))):
            if request.DESCRIPTOR.fields_by_name[name].has_presence and not request.HasField(name):
                del fields[name]
    return fields


@lru_cache(maxsize=256)
def _layout(descriptor: Any) -> list[tuple[str, bool]]:
    """A field that is not set has its default for the app, too. But a message may contain one of its own type."""
    return [(each.name, each.has_presence and each.message_type is not None) for each in descriptor.fields]
