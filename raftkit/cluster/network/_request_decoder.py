"""Decodes requests for the trace and the oracles, each entry once.

A leader that gets no answer from a follower sends it the same entries again, with new ones behind them. The bytes of
that list begin with the bytes of the last one. So only the new entries are decoded, and all these messages share the
objects of the old ones.
"""

from typing import Any

import msgspec

from raftkit.trace import decode_for_display

SHORTEST_BYTES = 512
"""A shorter request or list is decoded anew: that is faster than comparing it."""
_HEAD_BYTES = {0xDC: 3, 0xDD: 5}
"""MessagePack's arrays of 16 items or more: by the first byte, the size of the head that holds their length."""

_fields_of = msgspec.msgpack.Decoder(dict[str, msgspec.Raw]).decode
_decode = msgspec.msgpack.Decoder().decode


class RequestDecoder:
    """Gives the same values as ``decode_for_display``. Callers must not change them."""

    def __init__(self) -> None:
        self._lists: dict[tuple[int, int], tuple[bytes, list[Any]]] = {}
        """By source and target, the last long list: the bytes of its items, and the items."""

    def decode(self, source: int, target: int, data: bytes) -> Any:
        """Return a request's MessagePack as plain data."""
        if len(data) < SHORTEST_BYTES:
            return decode_for_display(data)
        try:
            return {name: self._field((source, target), bytes(raw)) for name, raw in _fields_of(data).items()}
        except (msgspec.DecodeError, UnicodeDecodeError, RecursionError):
            return decode_for_display(data)

    def _field(self, link: tuple[int, int], data: bytes) -> Any:
        head = _HEAD_BYTES.get(data[0])
        if head is None or len(data) < SHORTEST_BYTES:
            return _decode(data)
        body = data[head:]
        known_body, known = self._lists.get(link, (b"", []))
        if not body.startswith(known_body):
            known_body, known = b"", []
        new = int.from_bytes(data[1:head]) - len(known)
        items = known + _decode(b"\xdd" + new.to_bytes(4) + body[len(known_body) :])
        self._lists[link] = body, items
        return items
