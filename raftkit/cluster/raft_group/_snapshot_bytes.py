"""The bytes of the snapshots that the tester's service makes.

In most forms, a snapshot has its index and all commands up to it, so each is a little larger than the one before. A
real service's snapshots differ much more, and also shrink. A test with ``largest_snapshot`` gets that from padding.
"""

from hashlib import shake_128
from random import Random
from typing import Any
from zlib import crc32

import msgspec

from raftkit.cluster.raft_group import _gob
from raftkit.cluster.raft_group._applied_logs import AppliedLogs
from raftkit.course.testers import SnapshotForm

Contents = tuple[int, list[Any]]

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


class SnapshotBytes:
    """Makes and reads the snapshots of a group's services, in the form of the lab's tester.

    A snapshot's contents are its index and its commands, of which the first is a placeholder.
    """

    def __init__(self, form: SnapshotForm, logs: AppliedLogs, sizes: SnapshotSizes | None = None) -> None:
        self._form, self._logs, self._sizes = form, logs, sizes

    def make(self, index: int, commands: list[Any]) -> bytes:
        """Return the snapshot of the commands up to an index."""
        if self._form is SnapshotForm.MESSAGE_PACK:
            plain = _encode((index, commands))
            if self._sizes is None:
                return plain
            return _encode((index, commands, msgspec.Raw(self._padding_after(plain, index))))
        if self._form is SnapshotForm.GOB_LOG:
            plain = _gob.encode_log(index, commands)
            return plain + self._padding_after(plain, index)
        plain = _gob.encode_command(commands[-1])
        snapshot = plain + self._padding_after(plain, index)
        # These bytes do not have their index, so it must be remembered.
        self._logs.snapshot_indexes.setdefault(crc32(snapshot), set()).add(index)
        return snapshot

    def read(self, snapshot: bytes, likely_index: int) -> Contents | None:
        """Return a snapshot's contents; None if no service has made these bytes.

        Snapshots that have only their last command can be equal. Of these, the last up to ``likely_index`` is meant.
        """
        if self._form is SnapshotForm.MESSAGE_PACK:
            return _read_message_pack(snapshot)
        if self._form is SnapshotForm.GOB_LOG:
            return _read_gob_log(snapshot, checks_end=True)
        indexes = self._logs.snapshot_indexes.get(crc32(snapshot))
        if not indexes:
            return None
        return self._committed(max((each for each in indexes if each <= likely_index), default=min(indexes)))

    def read_as_course(self, snapshot: bytes, claimed_index: int) -> Contents | None:
        """Return what the course's tester takes a snapshot for. It ignores the bytes after those that it decodes."""
        if self._form is SnapshotForm.GOB_LOG:
            return _read_gob_log(snapshot, checks_end=False)
        return self._committed(claimed_index) if _gob.begins_with_int(snapshot) else None

    def _committed(self, index: int) -> Contents | None:
        committed = self._logs.committed_command
        if index not in committed:
            return None
        return index, [None, *(committed[each][1] for each in range(1, index + 1))]

    def _padding_after(self, plain: bytes, index: int) -> bytes:
        if self._sizes is None:
            return b""
        least_bytes = len(plain) + _PADDING_HEADER_BYTES
        return _with_header(_padding(index, self._sizes.size_at(index, least_bytes) - least_bytes))


def _read_message_pack(snapshot: bytes) -> Contents | None:
    try:
        found = _decode(snapshot)
    except (msgspec.DecodeError, UnicodeDecodeError):
        return None
    has_all_commands = found.index == len(found.commands) - 1
    is_intact = has_all_commands and found.padding == _padding(found.index, len(found.padding))
    return (found.index, found.commands) if is_intact else None


def _read_gob_log(snapshot: bytes, *, checks_end: bool) -> Contents | None:
    if (found := _gob.decode_log(snapshot)) is None:
        return None
    index, commands, rest = found
    if checks_end and rest and rest != _with_header(_padding(index, len(rest[_PADDING_HEADER_BYTES:]))):
        return None
    return (index, commands) if index == len(commands) - 1 else None


def _with_header(padding: bytes) -> bytes:
    return _BIN_32 + len(padding).to_bytes(4) + padding


def _padding(index: int, size: int) -> bytes:
    """Bytes without a pattern, so that a piece in the wrong place, or from another snapshot, is noticed."""
    return shake_128(str(index).encode()).digest(size)
