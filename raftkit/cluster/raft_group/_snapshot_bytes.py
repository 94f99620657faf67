"""The bytes of the snapshots that the tester's service makes.

A snapshot has its index and all commands up to it, so each is a little larger than the one before. A real service's
snapshots differ much more, and they also shrink. A test with ``largest_snapshot`` gets that from padding.
"""

from hashlib import shake_128
from random import Random
from typing import Any

import msgspec

EXACT_SHARE = 0.3
"""The share of sizes that are a power of two. The last piece of such a snapshot often fills its request exactly."""
_PADDING_HEADER_BYTES = 5
_BIN_32 = b"\xc6"
"""MessagePack's form of bytes with a length of four bytes. A header of fixed size lets padding reach an exact size."""


class _Snapshot(msgspec.Struct, array_like=True, forbid_unknown_fields=True):
    index: int
    commands: list[Any]
    padding: bytes = b""


_encode = msgspec.msgpack.Encoder().encode
_decode = msgspec.msgpack.Decoder(_Snapshot).decode


class SnapshotSizes:
    """Draws a size for the snapshot at each index. All services of a group share one of these."""

    def __init__(self, largest_bytes: int, random: Random) -> None:
        self._largest_bytes, self._random = largest_bytes, random
        self._sizes: dict[int, int] = {}

    def size_at(self, index: int, least_bytes: int) -> int:
        """Return the size of a snapshot whose contents need ``least_bytes``."""
        if index not in self._sizes:
            size = max(least_bytes, self._draw(least_bytes))
            # Explanations tell snapshots apart by their sizes.
            while size in self._sizes.values():
                size += 1
            self._sizes[index] = size
        return max(least_bytes, self._sizes[index])

    def _draw(self, least_bytes: int) -> int:
        """Each order of magnitude is equally likely: 1 to 2 kB as often as 64 to 128 kB."""
        highest = self._largest_bytes.bit_length()
        power = 1 << self._random.randint(min(least_bytes.bit_length(), highest), highest) - 1
        if self._random.random() < EXACT_SHARE:
            return power
        return self._random.randint(power, min(2 * power, self._largest_bytes))


def make_snapshot(index: int, commands: list[Any], sizes: SnapshotSizes | None) -> bytes:
    """Return the snapshot of the commands up to an index. ``commands[0]`` is a placeholder."""
    plain = _encode((index, commands))
    if sizes is None:
        return plain
    least_bytes = len(plain) + _PADDING_HEADER_BYTES
    padding = _padding(index, sizes.size_at(index, least_bytes) - least_bytes)
    return _encode((index, commands, msgspec.Raw(_BIN_32 + len(padding).to_bytes(4) + padding)))


def read_snapshot(snapshot: bytes) -> tuple[int, list[Any]] | None:
    """Return the index and the commands in a snapshot; None if no service has made these bytes."""
    try:
        found = _decode(snapshot)
    except (msgspec.DecodeError, UnicodeDecodeError):
        return None
    has_all_commands = found.index == len(found.commands) - 1
    is_intact = has_all_commands and found.padding == _padding(found.index, len(found.padding))
    return (found.index, found.commands) if is_intact else None


def _padding(index: int, size: int) -> bytes:
    """Bytes without a pattern, so that a piece in the wrong place, or from another snapshot, is noticed."""
    return shake_128(str(index).encode()).digest(size)
