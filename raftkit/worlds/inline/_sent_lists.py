"""Lists in requests that are their sender's own, and no copies: they grow after the request has been sent.

What was sent does not change with them. But a sender that reads its request again when the reply comes, to see how many
entries that brought, finds more than it has sent.
"""

from typing import Any

import msgspec

from raftkit.worlds.messages import GrownList

MOST = 8
"""Requests of a server that are remembered, the last ones to which a reply came."""


class SentRequest(msgspec.Struct, frozen=True):
    """A request, and what was sent of it, as MessagePack."""

    target: int
    method: str
    request: Any
    sent: bytes

    def grown_lists(self, server: int) -> list[GrownList]:
        """Its lists that are longer now."""
        try:
            now = _fields(self.request)
        except Exception:  # its class does as it likes with its attributes
            return []
        sent = msgspec.msgpack.decode(self.sent)
        if type(sent) is list:
            sent = dict(zip(now, sent, strict=False))
        elif type(sent) is not dict:
            return []
        return [
            GrownList(server, self.target, self.method, len(before), len(value))
            for name, value in now.items()
            if type(value) is list and type(before := sent.get(name)) is list and len(value) > len(before)
        ]


def _fields(request: Any) -> dict[Any, Any]:
    """The values of its fields; whatever its class does when it is asked, it is not asked."""
    kind = type(request)
    if kind is dict:
        return request  # type: ignore[no-any-return]
    if issubclass(kind, list | tuple):
        values = list(kind.__iter__(request))
        names = getattr(kind, "_fields", ())
        return dict(zip(names if len(names) == len(values) else range(len(values)), values, strict=True))
    if type(held := getattr(request, "__dict__", None)) is dict:
        return held
    names = getattr(kind, "__struct_fields__", None) or getattr(kind, "__slots__", ())
    return {name: object.__getattribute__(request, name) for name in names} if type(names) is tuple else {}
