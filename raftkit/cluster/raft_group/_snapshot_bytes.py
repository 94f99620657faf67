"""The bytes of the snapshots that the tester's service makes.

In most forms, a snapshot has its index and all commands up to it, so each is a little larger than the one before. A
real service's snapshots differ much more, and also shrink. A test with ``largest_snapshot`` gets that from padding.
"""

from hashlib import shake_128
from random import Random
from typing import Any
from zlib import crc32

import msgspec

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
            plain = encode_log(index, commands)
            return plain + self._padding_after(plain, index)
        plain = encode_command(commands[-1])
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
        return self._committed(claimed_index) if begins_with_int(snapshot) else None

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
    if (found := decode_log(snapshot)) is None:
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


# This part writes and reads the snapshots of the course's testers in Go's format gob, because some labs decode them.
#
# This is only as much of gob as those snapshots need: an int, a string, and a ``[]interface{}`` of them. The format
# is described in Go's ``encoding/gob/doc.go``. A stream is a series of messages, each with its length and the id of a
# type.

_INT, _STRING, _INTERFACE = 2, 6, 8
"""The ids of Go's own types."""
_SLICE = 65
"""Each stream numbers its other types itself."""
_PACKED = b"main.command"
"""The type of a command that is neither an int nor a string. It is a string of MessagePack; see ``commands.go``."""
_SINGLE = b"\x00"
"""Stands before a value that is no struct."""
_INT_RANGE = range(-(1 << 63), 1 << 63)


def encode_command(command: Any) -> bytes:
    """Return a stream with one command, in its own type."""
    _, type_id, value = _typed(command)
    return _counted(_signed(type_id) + _SINGLE + value)


def encode_log(index: int, commands: list[Any]) -> bytes:
    """Return a stream with an index, and then with all commands as a ``[]interface{}``."""
    # A negative id begins the description of a type: wireType{SliceT: {CommonType{Id: 65}, Elem: interface}}.
    # Each field of a struct follows the distance to the field before it, and a 0 ends the struct.
    slice_type = b"\x02\x01\x02" + _signed(_SLICE) + b"\x00\x01" + _signed(_INTERFACE) + b"\x00\x00"
    elements = b"".join(map(_as_interface, commands))
    return (
        encode_command(index)
        + _counted(_signed(-_SLICE) + slice_type)
        + _counted(_signed(_SLICE) + _SINGLE + _unsigned(len(commands)) + elements)
    )


def begins_with_int(data: bytes) -> bool:
    """Whether Go can decode an int from the beginning of a stream."""
    try:
        _Reader(data).index()
    except ValueError:
        return False
    return True


def decode_log(data: bytes) -> tuple[int, list[Any], bytes] | None:
    """Return the index and the commands of ``encode_log``, and the bytes after them; None if it has another form."""
    stream = _Reader(data)
    try:
        index = stream.index()
        stream.counted()  # the description of the slice; a lab that has encoded it anew has another id in it
        message = _Reader(stream.counted())
        message.signed()
        message.take(len(_SINGLE))
        commands = [message.interface() for _ in range(message.unsigned())]
    except (ValueError, RecursionError):  # the errors of UTF-8 and of MessagePack are among these
        return None
    return index, commands, stream.rest()


def _typed(command: Any) -> tuple[bytes, int, bytes]:
    """Return the name of a command's type in Go, the id of the underlying type, and the value."""
    if type(command) is int and command in _INT_RANGE:
        return b"int", _INT, _signed(command)
    if type(command) is str:
        return b"string", _STRING, _counted(command.encode())
    return _PACKED, _STRING, _counted(msgspec.msgpack.encode(command))


def _as_interface(command: Any) -> bytes:
    if command is None:
        return _counted(b"")  # nil has only an empty name
    name, type_id, value = _typed(command)
    return _counted(name) + _signed(type_id) + _counted(_SINGLE + value)


def _unsigned(number: int) -> bytes:
    """A small number is one byte. A larger one follows its negated length: 256 is FE 01 00."""
    if number < 128:
        return number.to_bytes()
    length = (number.bit_length() + 7) // 8
    return (256 - length).to_bytes() + number.to_bytes(length)


def _signed(number: int) -> bytes:
    """The lowest bit says whether the others are complemented."""
    return _unsigned(number << 1 if number >= 0 else (~number << 1) | 1)


def _counted(data: bytes) -> bytes:
    return _unsigned(len(data)) + data


class _Reader:
    """Reads values in order. Each method raises ValueError if the bytes are something else."""

    def __init__(self, data: bytes) -> None:
        self._data = data
        self._position = 0

    def rest(self) -> bytes:
        return self._data[self._position :]

    def take(self, length: int) -> bytes:
        start = self._position
        self._position += length
        if self._position > len(self._data):
            raise ValueError("the data ends too early")
        return self._data[start : self._position]

    def unsigned(self) -> int:
        (first,) = self.take(1)
        if first < 128:
            return first
        if first < 256 - 8:
            raise ValueError("a number has at most eight bytes")
        return int.from_bytes(self.take(256 - first))

    def signed(self) -> int:
        number = self.unsigned()
        return ~(number >> 1) if number & 1 else number >> 1

    def counted(self) -> bytes:
        return self.take(self.unsigned())

    def index(self) -> int:
        """Read a message with one int."""
        message = _Reader(self.counted())
        if message.signed() != _INT or message.take(len(_SINGLE)) != _SINGLE:
            raise ValueError("it is no int")
        return message.signed()

    def interface(self) -> Any:
        name = self.counted()
        if not name:
            return None
        self.signed()  # the id of its type, which the name tells as well
        self.unsigned()  # the length of its value
        self.take(len(_SINGLE))
        if name == b"int":
            return self.signed()
        if name == b"string":
            return self.counted().decode()
        if name == _PACKED:
            return msgspec.msgpack.decode(self.counted())
        raise ValueError("no service makes such a command")
