"""Decodes requests for the trace and the oracles, each entry once.

A leader that gets no answer from a follower sends it the same entries again, with new ones behind them. The bytes of
that list begin with the bytes of the last one. So only the new entries are decoded, and all these messages share the
objects of the old ones. So do the messages to other followers that lag as far behind.
"""

from typing import Any

import msgspec

from raftkit.trace import decode_for_display

SHORTEST_BYTES = 512
"""A shorter request or list is decoded anew: that is faster than comparing it."""
KEY_BYTES = 128
"""By so many bytes at its beginning, a list finds the earlier one that it may continue: a few entries."""
MOST_LISTS = 64
"""A leader that backs up step by step, and has many calls under way, begins its lists at many places."""
_HEAD_BYTES = {0xDC: 3, 0xDD: 5}
"""MessagePack's arrays of 16 items or more: by the first byte, the size of the head that holds their length."""

_fields_of = msgspec.msgpack.Decoder(dict[str, msgspec.Raw]).decode
_decode = msgspec.msgpack.Decoder().decode


class RequestDecoder:
    """Gives the same values as ``decode_for_display``. Callers must not change them."""

    def __init__(self) -> None:
        self._lists: dict[bytes, tuple[bytes, list[Any]]] = {}
        """The last long lists by their first bytes, the oldest first: the bytes of all items, and the items."""

    def decode(self, data: bytes) -> Any:
        """Return a request's MessagePack as plain data."""
        if len(data) < SHORTEST_BYTES:
            return decode_for_display(data)
        try:
            return {name: self._field(bytes(raw)) for name, raw in _fields_of(data).items()}
        except (msgspec.DecodeError, UnicodeDecodeError, RecursionError):
            return decode_for_display(data)

    def _field(self, data: bytes) -> Any:
        head = _HEAD_BYTES.get(data[0])
        if head is None or len(data) < SHORTEST_BYTES:
            return _decode(data)
        return self._list(int.from_bytes(data[1:head]), data[head:])

    def _list(self, length: int, body: bytes) -> list[Any]:
        key = body[:KEY_BYTES]
        known_body, known = self._lists.pop(key, (b"", []))
        if not known_body.startswith(body):
            if not body.startswith(known_body):
                known_body, known = b"", []
            new = _decode(b"\xdd" + (length - len(known)).to_bytes(4) + body[len(known_body) :])
            known_body, known = body, known + new
        self._lists[key] = known_body, known
        if len(self._lists) > MOST_LISTS:
            del self._lists[next(iter(self._lists))]
        return known[:length]
