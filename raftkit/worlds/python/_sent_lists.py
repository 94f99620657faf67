"""Lists that a sender put into a request without copying them, and that grew after it was sent.

The message on the network does not change. But a sender that reads its request again when the reply
arrives, to count the entries in it, finds more entries than it has sent.
"""

from typing import Any

import msgspec

from raftkit.worlds.messages import GrownList

MAX_REMEMBERED = 8
"""How many answered requests a server remembers; it keeps the latest."""


class SentRequest(msgspec.Struct, frozen=True):
    """A request object, and its content at the time of sending, as MessagePack."""

    target: int
    method: str
    request: Any
    sent: bytes

    def grown_lists(self, server: int) -> list[GrownList]:
        """Return the lists in the request that are longer now than when it was sent."""
        try:
            now = fields_of(self.request)
        except Exception:  # the implementation's class may raise anything on attribute access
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


def fields_of(request: Any) -> dict[Any, Any]:
    """Return the fields of a request by name, bypassing the accessors of its class."""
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
